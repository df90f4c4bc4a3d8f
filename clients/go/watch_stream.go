package slipstream

import (
	"context"
	"io"
	"time"

	"google.golang.org/grpc/codes"

	pb "slipstream/v1"
)

// silenceMax is when a watch gives up on its node, which sends a response at least every 5 s.
const silenceMax = 12 * time.Second

// A watchStream is one call of KvService.Watch. Whoever has one must close it.
type watchStream struct {
	pool   *pool
	conn   *connection
	ctx    context.Context
	cancel context.CancelFunc
	call   pb.KvService_WatchClient
	// destination has the index of a better endpoint if the call was cancelled for its sake.
	destination chan int
}

// openWatchStream begins a call on a connection that the caller holds, and waits up to limit for
// its first response. If abandoned is closed during that wait, the call is cancelled.
func openWatchStream(
	ctx context.Context, abandoned <-chan struct{}, pool *pool, conn *connection,
	request *pb.WatchRequest, limit time.Duration,
) (*watchStream, *pb.WatchResponse, *Error) {
	pool.share(conn)
	s := &watchStream{pool: pool, conn: conn, destination: make(chan int, 1)}
	s.ctx, s.cancel = context.WithCancel(ctx)
	waited := make(chan struct{})
	defer func() { waited <- struct{}{} }() // Unlike a close, this rules out a later cancel.
	go func() {
		select {
		case <-abandoned:
			s.cancel()
			<-waited
		case <-waited:
		}
	}()
	first, err := s.await(limit, func() (_ *pb.WatchResponse, err error) {
		if s.call, err = conn.kv.Watch(s.ctx, request); err != nil {
			return nil, err
		}
		return s.call.Recv()
	})
	if err != nil {
		s.close()
		return nil, nil, err
	}
	return s, first, nil
}

// next returns the next response. A node that is silent for longer than limit fails the call.
func (s *watchStream) next(limit time.Duration) (*pb.WatchResponse, *Error) {
	return s.await(limit, s.call.Recv)
}

func (s *watchStream) await(
	limit time.Duration, receive func() (*pb.WatchResponse, error),
) (*pb.WatchResponse, *Error) {
	watchdog := time.AfterFunc(limit, s.cancel)
	response, err := receive()
	switch isSilent := !watchdog.Stop(); {
	case isSilent:
		return nil, errorAt(s.conn.endpoint, codes.DeadlineExceeded, "", "the node is silent")
	case err == nil:
		return response, nil
	case err == io.EOF:
		return nil, errorAt(s.conn.endpoint, codes.Unavailable, "", "the node has ended the watch")
	case s.call == nil:
		return nil, errorOfRPC(s.conn.endpoint, err, nil)
	}
	return nil, errorOfRPC(s.conn.endpoint, err, s.call.Trailer())
}

func (s *watchStream) close() {
	s.cancel()
	s.pool.release(s.conn)
}
