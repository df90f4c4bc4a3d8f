package slipstream

import (
	"sync"
	"time"
)

// A failover decides which node a call goes to. It is safe for concurrent use.
type failover struct {
	pool  *pool
	token *sessionToken

	mutex sync.Mutex
	// current is the index of the endpoint that calls begin with.
	current  int
	failback failbackSchedule
	// Until then, writes need not arrive in time.
	unboundUntil time.Time
}

// begin returns the endpoint that a call asks first, and starts a check for failback if one is due.
func (f *failover) begin() int {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if f.current > 0 && f.failback.beginCheck(time.Now()) {
		go f.failBack(f.current)
	}
	return f.current
}

func (f *failover) unbind() {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	f.unboundUntil = time.Now().Add(unboundTime)
}

func (f *failover) isBound() bool {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	return !time.Now().Before(f.unboundUntil)
}

// prefer lets the next calls begin at an endpoint.
func (f *failover) prefer(index int) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	f.moveLocked(index)
}

func (f *failover) moveLocked(index int) {
	if index != f.current {
		f.current = index
		f.failback.noteDeparture(time.Now())
	}
}

// judge learns from a failure, and reports whether another attempt may do better.
func (f *failover) judge(conn *connection, err *Error) bool {
	if err.Reason == "ACCESS_DENIED" {
		// The certificate that was refused may be one that has been replaced.
		return f.pool.refreshTLS(conn)
	}
	if _, ok := verdicts[err.Reason]; !ok {
		return false
	}
	f.review(conn, err)
	return true
}

// leave has later calls begin behind an endpoint that has failed, if they would begin there.
func (f *failover) leave(index int, err *Error) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if _, isOfNode := verdicts[err.Reason]; isOfNode && f.current == index {
		f.moveLocked((index + 1) % len(f.pool.endpoints))
	}
}

// review drops a connection that has failed, if a new one may do better.
func (f *failover) review(conn *connection, err *Error) {
	switch {
	case err.Reason == "UNAVAILABLE":
		// gRPC would wait longer and longer before it tries again, and keep the old certificate.
		conn.noteDoubt()
		f.pool.drop(conn)
		f.pool.refreshTLS(conn)
	case verdicts[err.Reason].isSilence:
		conn.noteDoubt()
	case err.Reason != "TOO_BUSY": // A handshake would only add to the load of that node.
		f.pool.renew(conn)
	}
}
