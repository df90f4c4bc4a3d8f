package slipstream

import (
	"context"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"

	pb "slipstream/v1"
)

const (
	defaultTimeout = 10 * time.Second
	// withdrawalWaitMax is how long Close waits for locks that are being given back.
	withdrawalWaitMax = time.Second
)

// Config holds the settings of a [Client]. Only Endpoints is needed.
type Config struct {
	// Endpoints has HOST:PORT or unix:PATH of some nodes, the nearest one first.
	Endpoints []string
	// TLSDir is the directory with ca.crt, tls.crt, tls.key and perhaps revoked.crl. The client
	// takes up new files by itself. If TLSDir is empty, the client speaks no TLS.
	TLSDir string
	// Level is the consistency level of calls that have none of their own. If it is empty, the
	// node chooses.
	Level Level
	// Timeout is how long a call may take if its context has no deadline. Zero means 10 s.
	Timeout time.Duration
	// NoSessionToken is for programs that would rather read an old value than wait for a node to
	// have their own writes.
	NoSessionToken bool
	// AllowBehind is as [WithAllowBehind], for all calls that take that option.
	AllowBehind bool
}

// A Client calls the nodes of one cluster. It is safe for concurrent use, so a program needs one.
//
// Keys are strings and values are byte slices. Both may hold any bytes.
type Client struct {
	defaults options
	timeout  time.Duration
	token    *sessionToken
	pool     *pool
	failover *failover
	// withdrawals has a channel for each *Lock whose key is being freed.
	withdrawals sync.Map
}

// New returns a client, which connects at its first call. The caller must close it.
func New(config Config) (*Client, error) {
	level, err := config.Level.message()
	if err != nil {
		return nil, err
	}
	if config.Timeout < 0 {
		return nil, argumentError("a timeout is above 0, not %v", config.Timeout)
	}
	if config.Timeout == 0 {
		config.Timeout = defaultTimeout
	}
	pool, err := newPool(config.Endpoints, config.TLSDir)
	if err != nil {
		return nil, err
	}
	token := &sessionToken{isOff: config.NoSessionToken}
	return &Client{
		defaults: options{level: level, ttl: Forever, allowBehind: config.AllowBehind},
		timeout:  config.Timeout,
		token:    token,
		pool:     pool,
		failover: &failover{pool: pool, token: token},
	}, nil
}

// Close cancels all calls and ends all watches. Locks are lost, and their keys expire. It first
// waits up to a second for locks that are being given back. The result is always nil.
func (c *Client) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), withdrawalWaitMax)
	defer cancel()
	c.awaitWithdrawals(ctx, func(*Lock) bool { return true })
	c.pool.close()
	return nil
}

// Token returns the session token. A client that is given it with [Client.SetToken] reads all that
// this one has written or read.
func (c *Client) Token() string { return c.token.get() }

// SetToken replaces the session token.
func (c *Client) SetToken(token string) { c.token.set(token) }

// serialDefaults is for calls that would be atomic on one node only at a lower level.
func serialDefaults() options { return options{level: pb.Level_LEVEL_SERIAL, ttl: Forever} }

// updateDefaults is the same for such calls of the program. A lock never accepts a node that is
// behind.
func (c *Client) updateDefaults() options {
	o := serialDefaults()
	o.allowBehind = c.defaults.allowBehind
	return o
}

// invoke makes attempts until one succeeds, by the deadline of ctx or else the client's timeout.
// The context of an attempt ends when it returns.
func invoke[T any](
	ctx context.Context, c *Client, effect effect,
	attempt func(context.Context, *connection) (T, *Error),
) (T, *Error) {
	timeout := c.timeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = time.Until(deadline)
	}
	limited := func(ctx context.Context, conn *connection, limit time.Duration) (T, *Error) {
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		return attempt(ctx, conn)
	}
	result, err := callAny(ctx, c.failover, effect, timeout, limited)
	// The writes may be lost for good, and then the token would have every later call refused.
	if err != nil && err.Reason == "TOKEN_AHEAD" && ctx.Err() != context.Canceled {
		c.token.set("")
	}
	return result, err
}

// timeoutWithin returns the client's timeout, or what is left of ctx if that is less.
func (c *Client) timeoutWithin(ctx context.Context) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		return shorter(c.timeout, time.Until(deadline))
	}
	return c.timeout
}

// tokenMessage is a request or a response that carries a session token.
type tokenMessage interface{ GetToken() string }

// unary calls a method that has one request and one response, and keeps the token of the answer.
func unary[Request, Response tokenMessage](
	ctx context.Context, c *Client, effect effect,
	method func(pb.KvServiceClient, context.Context, Request, ...grpc.CallOption) (Response, error),
	request Request,
) (Response, *Error) {
	return invoke(ctx, c, effect, func(ctx context.Context, conn *connection) (Response, *Error) {
		var trailer metadata.MD
		var reached peer.Peer
		opts := []grpc.CallOption{grpc.Trailer(&trailer), grpc.Peer(&reached)}
		// gRPC itself sends a call that was turned away again, but only once.
		response, err := method(conn.kv, ctx, request, opts...)
		if isTurnedAway(err) {
			response, err = method(conn.kv, ctx, request, opts...)
		}
		if err == nil {
			c.token.advance(request.GetToken(), response.GetToken())
			return response, nil
		}
		c.token.advance(request.GetToken(), entryOf(trailer, "slipstream-token"))
		failure := errorOfRPC(conn.endpoint, err, trailer)
		failure.isUnsent = reached.Addr == nil || isTurnedAway(err)
		return response, failure
	})
}
