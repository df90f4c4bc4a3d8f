package slipstream

import (
	"context"
	"crypto/tls"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	grpcbackoff "google.golang.org/grpc/backoff"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"

	pb "slipstream/v1"
)

const (
	// messageBytesMax is above the greatest value, 8 MiB, with its key.
	messageBytesMax = 16 << 20
	// keepaliveInterval is the shortest that gRPC for Go permits.
	keepaliveInterval = 10 * time.Second
	keepaliveTimeout  = 5 * time.Second
	connectTimeout    = 10 * time.Second
	// addressTimeout is how long one address of a name may keep the others waiting.
	addressTimeout = 2 * time.Second
	// freshness is how lately a node must have answered to get a write that cannot be repeated.
	freshness = time.Second
)

// A connection is a channel to the node behind one endpoint. It is safe for concurrent use.
type connection struct {
	index    int // This is the endpoint's place in the configuration.
	endpoint string
	channel  *grpc.ClientConn
	kv       pb.KvServiceClient
	madeAt   time.Time
	// answeredAt is the age of the connection at the node's last answer, or 0 while it is in doubt.
	answeredAt atomic.Int64
	// heardAt is the same, but no doubt resets it.
	heardAt atomic.Int64
	// userCount counts the calls under way, and the pool unless it has dropped the connection.
	userCount atomic.Int64
}

// newConnection does not wait for the node. A nil config means no TLS. With shuffles, the addresses
// of the endpoint's name are tried in random order.
func newConnection(
	index int, endpoint string, config *tls.Config, shuffles bool,
) (*connection, error) {
	// Debian's gRPC has neither NewClient nor the package insecure, and 1.x keeps the older names.
	security := grpc.WithInsecure()
	target := endpoint
	if socketPath(endpoint) != "" {
		target = "localhost"
	} else if config != nil {
		security = grpc.WithTransportCredentials(credentials.NewTLS(config))
	}
	// Without a resolver, no DNS record can bring a policy that repeats calls.
	channel, err := grpc.Dial("passthrough:///"+target, security,
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
			return dial(ctx, endpoint, shuffles)
		}),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff: grpcbackoff.DefaultConfig, MinConnectTimeout: connectTimeout,
		}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{
			Time: keepaliveInterval, Timeout: keepaliveTimeout, PermitWithoutStream: true,
		}),
		// gRPC sends a call again if the node has provably not begun it, as when it crosses the end
		// of a connection that has aged out. For that it must keep the request.
		grpc.WithDefaultCallOptions(
			grpc.MaxRetryRPCBufferSize(messageBytesMax), grpc.MaxCallRecvMsgSize(messageBytesMax)))
	if err != nil {
		return nil, err
	}
	return &connection{
		index: index, endpoint: endpoint, channel: channel, kv: pb.NewKvServiceClient(channel),
		madeAt: time.Now(),
	}, nil
}

// socketPath returns the PATH of the endpoint unix:PATH, and "" for HOST:PORT.
func socketPath(endpoint string) string {
	path := strings.TrimPrefix(endpoint, "unix:")
	if path == endpoint || strings.Trim(path, "0123456789") == "" {
		return ""
	}
	return path
}

// dial resolves the endpoint's name, and connects to the first of its addresses that answers.
func dial(ctx context.Context, endpoint string, shuffles bool) (net.Conn, error) {
	if path := socketPath(endpoint); path != "" {
		return new(net.Dialer).DialContext(ctx, "unix", path)
	}
	host, port, err := net.SplitHostPort(endpoint)
	if err != nil {
		return nil, err
	}
	addresses, err := net.DefaultResolver.LookupHost(ctx, host)
	if err != nil {
		return nil, err
	}
	for ; len(addresses) > 1; addresses = addresses[1:] {
		if shuffles {
			chosen := randomBelow(len(addresses))
			addresses[0], addresses[chosen] = addresses[chosen], addresses[0]
		}
		dialer := net.Dialer{Timeout: addressTimeout}
		socket, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(addresses[0], port))
		if err == nil {
			return socket, nil
		}
	}
	return new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(addresses[0], port))
}

func (c *connection) age() time.Duration { return time.Since(c.madeAt) }

func (c *connection) noteAnswer() {
	age := int64(c.age())
	c.answeredAt.Store(age)
	c.heardAt.Store(age)
}

// mayBeGivenUp reports whether keepalive can have ended the connection. gRPC does not tell that
// from a node that has closed it.
func (c *connection) mayBeGivenUp() bool {
	return c.age()-time.Duration(c.heardAt.Load()) > keepaliveInterval
}

func (c *connection) noteDoubt() { c.answeredAt.Store(0) }

// needsProbe reports whether it is in doubt that the node is there, and knows levels and tokens.
func (c *connection) needsProbe(effect effect) bool {
	answeredAt := time.Duration(c.answeredAt.Load())
	if answeredAt == 0 || effect == read {
		return answeredAt == 0
	}
	return c.channel.GetState() != connectivity.Ready ||
		effect == once && c.age()-answeredAt > freshness
}

// wait returns when the node has the writes of a token, so at once for an empty one.
func (c *connection) wait(ctx context.Context, token string, timeout time.Duration) *Error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var trailer metadata.MD
	if _, err := c.kv.Wait(ctx, &pb.WaitRequest{Token: token}, grpc.Trailer(&trailer)); err != nil {
		return errorOfRPC(c.endpoint, err, trailer)
	}
	c.noteAnswer()
	return nil
}
