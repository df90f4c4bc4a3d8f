package slipstream

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"path/filepath"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
)

const (
	tlsCheckInterval = 2 * time.Second
	// renewalAgeMin keeps refusals from swamping a node with handshakes.
	renewalAgeMin = 200 * time.Millisecond
)

// A pool has a client's connections, one for each endpoint. It is safe for concurrent use.
type pool struct {
	endpoints []string
	tlsDir    string
	// lifetime is done when the client is closed.
	lifetime context.Context
	end      context.CancelFunc

	mutex sync.Mutex
	// present has nil for an endpoint whose connection was dropped, and no entry before the first.
	present map[int]*connection
	// open also has the dropped connections on which calls go on.
	open         map[*connection]bool
	tlsFiles     tlsFiles
	tlsConfig    *tls.Config
	tlsCheckedAt time.Time
}

func newPool(endpoints []string, tlsDir string) (*pool, *Error) {
	if len(endpoints) == 0 {
		return nil, argumentError("a client needs at least one endpoint")
	}
	for _, endpoint := range endpoints {
		if socketPath(endpoint) != "" {
			continue
		}
		if host, port, err := net.SplitHostPort(endpoint); err != nil || host == "" || port == "" {
			return nil, argumentError("an endpoint is HOST:PORT, not %q", endpoint)
		}
	}
	p := &pool{
		endpoints: append([]string(nil), endpoints...),
		present:   map[int]*connection{},
		open:      map[*connection]bool{},
	}
	if tlsDir != "" {
		var err error
		if p.tlsDir, err = filepath.Abs(tlsDir); err == nil {
			err = p.loadTLSLocked()
		}
		if err != nil {
			message := fmt.Sprintf("cannot use %s: %v", tlsDir, err)
			return nil, errorAt("", codes.FailedPrecondition, "TLS_FILES", message).causedBy(err)
		}
	}
	p.lifetime, p.end = context.WithCancel(context.Background())
	return p, nil
}

// hold returns the connection to an endpoint, which the caller must release.
func (p *pool) hold(index int) (*connection, *Error) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.isClosed() {
		return nil, closedError()
	}
	if p.tlsDir != "" && time.Since(p.tlsCheckedAt) > tlsCheckInterval {
		p.refreshTLSLocked()
	}
	conn, hadOne := p.present[index]
	if conn == nil {
		// The address that the resolver names first may be that of the node which has just failed.
		var err error
		if conn, err = newConnection(index, p.endpoints[index], p.tlsConfig, hadOne); err != nil {
			return nil, argumentError("cannot use the endpoint %q: %v", p.endpoints[index], err)
		}
		conn.userCount.Add(1)
		p.present[index], p.open[conn] = conn, true
	}
	conn.userCount.Add(1)
	return conn, nil
}

// share adds a user to a connection that the caller holds. It must be released once more.
func (p *pool) share(conn *connection) { conn.userCount.Add(1) }

func (p *pool) release(conn *connection) {
	if conn.userCount.Add(-1) == 0 {
		p.discard(conn)
	}
}

func (p *pool) discard(conn *connection) {
	p.mutex.Lock()
	delete(p.open, conn)
	p.mutex.Unlock()
	conn.channel.Close() // It fails only if the channel is closed already.
}

// drop has the next call connect anew, and so resolve the name again. Calls under way go on.
func (p *pool) drop(conn *connection) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.dropLocked(conn)
}

// renew drops a connection whose node has refused, as the endpoint may lead to other nodes too.
func (p *pool) renew(conn *connection) {
	if conn.age() >= renewalAgeMin {
		p.drop(conn)
	}
}

func (p *pool) dropLocked(conn *connection) {
	if conn == nil || p.present[conn.index] != conn {
		return
	}
	p.present[conn.index] = nil
	if conn.userCount.Add(-1) == 0 {
		go p.discard(conn)
	}
}

// refreshTLS takes up new certificates, and reports whether conn has been dropped by now.
func (p *pool) refreshTLS(conn *connection) bool {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.tlsDir != "" {
		p.refreshTLSLocked()
	}
	return p.present[conn.index] != conn
}

func (p *pool) refreshTLSLocked() {
	// Files are copied one by one. As a node does, the client keeps the old ones until all fit.
	_ = p.loadTLSLocked()
}

// loadTLSLocked reads the certificates, and drops all connections if they are new.
func (p *pool) loadTLSLocked() error {
	p.tlsCheckedAt = time.Now()
	files, err := readTLSFiles(p.tlsDir)
	if err != nil || p.tlsConfig != nil && files == p.tlsFiles {
		return err
	}
	config, err := files.config()
	if err != nil {
		return err
	}
	p.tlsFiles, p.tlsConfig = files, config
	for _, conn := range p.present {
		p.dropLocked(conn)
	}
	return nil
}

func (p *pool) isClosed() bool { return p.lifetime.Err() != nil }

// close cancels all calls.
func (p *pool) close() {
	p.mutex.Lock()
	p.end()
	open := p.open
	p.open = nil
	p.mutex.Unlock()
	for conn := range open {
		conn.channel.Close()
	}
}
