package slipstream

import (
	"context"
	"sync"
	"time"

	"google.golang.org/grpc/codes"

	pb "slipstream/v1"
)

const (
	// surveyInterval is how often a watch at a node that is cut off or incomplete looks for a
	// better one.
	surveyInterval = 5 * time.Second
	surveyTimeout  = 2 * time.Second
	// incompletePatience is how long a watch that has caught up bears with an incomplete node.
	incompletePatience = time.Second
)

// A follower takes one watch from node to node, by the rules of docs/watch.md. It belongs to the
// watch's goroutine.
type follower struct {
	client  *Client
	watcher *Watcher
	// request is what the next call asks for.
	request *pb.WatchRequest
	// deletesToken is the token since which the present state lacks the deletes. It is empty once
	// they are known.
	deletesToken string
	maker        *eventMaker
	pauses       backoff
	teller       teller
	// incompleteSince is zero while the node lacks nothing.
	incompleteSince time.Time
}

// follow delivers events until ctx is done, or until an error that no node would mend.
func (f *follower) follow(
	ctx context.Context, stream *watchStream, first *pb.WatchResponse,
) *Error {
	f.pauses = backoff{limit: pauseMax}
	isOver := func() bool { return ctx.Err() != nil || f.client.pool.isClosed() }
	for {
		err := f.read(ctx, stream, first)
		stream.close()
		if isOver() {
			return nil
		}
		select {
		case index := <-stream.destination:
			f.client.failover.prefer(index)
			f.request.MayStartOver = true
		default:
			if err.Reason == "TOKEN_TOO_OLD" {
				break
			}
			if !f.client.failover.judge(stream.conn, err) {
				return err
			}
			f.client.failover.leave(stream.conn.index, err)
		}
		for stream = nil; stream == nil; {
			sleep(ctx, f.client.pool, f.pauses.next())
			stream, first, err = f.open(ctx, f.client.timeout)
			if err != nil && isOver() {
				return nil
			}
			if err != nil && (!err.Is(ErrUnavailable) || err.Reason == "SERVER_OLD") {
				return err
			}
		}
	}
}

// open begins a call at some node, and returns it with its first response.
func (f *follower) open(
	ctx context.Context, timeout time.Duration,
) (stream *watchStream, first *pb.WatchResponse, err *Error) {
	if f.request.Present {
		f.maker.beginAnew() // The program may have keys of an earlier call or watch.
	}
	for {
		stream, first, err = f.openAny(ctx, timeout)
		isRefused := err != nil && (err.Reason == "TOKEN_AHEAD" || err.Reason == "TOKEN_TOO_OLD")
		if !isRefused || f.request.MayStartOver {
			return stream, first, err
		}
		f.request.MayStartOver = true
	}
}

// openAny keeps the call that is answered first, and closes the others.
func (f *follower) openAny(
	ctx context.Context, timeout time.Duration,
) (*watchStream, *pb.WatchResponse, *Error) {
	var mutex sync.Mutex
	firsts := map[*watchStream]*pb.WatchResponse{}
	attempt := func(
		opening context.Context, conn *connection, limit time.Duration,
	) (*watchStream, *Error) {
		if f.request.Token != "" {
			// The node may wait some seconds for the writes of the token. So only a call that it
			// answers at once tells in time that it is frozen.
			if err := conn.wait(opening, "", limit); err != nil {
				return nil, err
			}
			limit = silenceMax
		}
		stream, first, err := openWatchStream(
			ctx, opening.Done(), f.client.pool, conn, f.request, limit)
		if err == nil {
			mutex.Lock()
			defer mutex.Unlock()
			firsts[stream] = first
		}
		return stream, err
	}
	kept, err := callAny(ctx, f.client.failover, read, timeout, attempt)
	for stream := range firsts {
		if stream != kept {
			stream.close()
		}
	}
	return kept, firsts[kept], err
}

// read delivers the events of one call, and returns why that has ended.
func (f *follower) read(ctx context.Context, stream *watchStream, first *pb.WatchResponse) *Error {
	// The channel is full while the next survey has to wait.
	surveying := make(chan struct{}, 1)
	for response := first; ; {
		f.teller.note(incompleteOf(response.Incomplete, stream.conn.endpoint))
		if f.findsUnfit(response) && len(surveying) == 0 {
			surveying <- struct{}{}
			// A node tells of damaged keys only a watch that reads them.
			request := &pb.WatchRequest{
				Keys: f.request.Keys, Present: response.Incomplete != nil, KeysOnly: true,
			}
			// The other nodes may be silent, and this one still takes writes, so events go on.
			go func(rank uint32) {
				survey(f.client.pool, stream, request, rank)
				sleep(stream.ctx, f.client.pool, surveyInterval)
				<-surveying
			}(rankOf(response))
		}
		var deletedKeys []string
		var err *Error
		if isWhole(response) && f.deletesToken != "" {
			if deletedKeys, err = f.deletedKeys(stream); err != nil {
				return err
			}
			f.deletesToken = ""
		}
		if !f.take(ctx, response, deletedKeys) {
			return errorAt("", codes.Canceled, "", "the watch is closed")
		}
		if response, err = stream.next(silenceMax); err != nil {
			return err
		}
	}
}

// findsUnfit reports whether the watch should look for a better node than the one that has said
// this.
func (f *follower) findsUnfit(response *pb.WatchResponse) bool {
	if response.Incomplete == nil || f.request.AllowBehind {
		f.incompleteSince = time.Time{}
		return response.CutOff
	}
	if f.incompleteSince.IsZero() {
		f.incompleteSince = time.Now()
	}
	hasLasted := time.Since(f.incompleteSince) >= incompletePatience
	return response.CutOff || f.maker.isCatchingUp || hasLasted
}

// deletedKeys asks the watch's node, in a side call, which keys were deleted since the program's
// token.
func (f *follower) deletedKeys(beside *watchStream) (keys []string, _ *Error) {
	request := &pb.WatchRequest{
		Keys: f.request.Keys, Expiry: f.request.Expiry,
		Token: f.deletesToken, MayStartOver: true, KeysOnly: true,
	}
	side, response, err := openWatchStream(
		beside.ctx, nil, f.client.pool, beside.conn, request, silenceMax)
	if err == nil {
		defer side.close()
	}
	for ; err == nil; response, err = side.next(silenceMax) {
		if response.Incomplete != nil {
			return nil, incompleteOf(response.Incomplete, side.conn.endpoint).refusal()
		}
		for _, event := range response.Events {
			if event.Deleted {
				keys = append(keys, string(event.Key))
			}
		}
		if response.Current {
			return keys, nil
		}
	}
	return nil, err
}

// take delivers the events of one response. It returns false if ctx is done first.
func (f *follower) take(
	ctx context.Context, response *pb.WatchResponse, deletedKeys []string,
) bool {
	if response.Token != "" {
		f.request.Token, f.request.Present = response.Token, false
	}
	if response.Current {
		f.request.MayStartOver, f.pauses.last = false, 0
	}
	events := f.maker.eventsOf(response, deletedKeys)
	next := response.Token
	if f.deletesToken != "" || len(f.maker.doubted) > 0 && !response.StartsOver {
		next = "" // A later watch would not know of the deletes that this one still owes.
	}
	// The token of an unfinished start-over makes a later watch start over too, so it may go first.
	if len(events) == 0 || response.StartsOver && !isWhole(response) {
		f.watcher.keep(next)
	}
	for i, event := range events {
		token := ""
		if i == len(events)-1 {
			token = next
		}
		if !f.watcher.deliver(ctx, event, token) {
			return false
		}
	}
	return true
}

// rankOf is higher for a node that reaches more voters, up to a majority, and then for one that
// lacks nothing. It is 0 without a response.
func rankOf(response *pb.WatchResponse) uint32 {
	reach := response.GetReachableCount()
	if majority := response.GetMemberCount()/2 + 1; reach > majority {
		reach = majority
	}
	if response == nil || response.Incomplete != nil {
		return 2 * reach
	}
	return 2*reach + 1
}

// survey ends a call if another node has a higher rank than its own, and names the destination.
func survey(pool *pool, from *watchStream, request *pb.WatchRequest, rank uint32) {
	// The watch's own endpoint is asked too, as its name may lead to other nodes.
	pool.renew(from.conn)
	for index := range pool.endpoints {
		conn, err := pool.hold(index)
		if err != nil {
			return
		}
		// A node that fails is no better.
		stream, first, err := openWatchStream(from.ctx, nil, pool, conn, request, surveyTimeout)
		pool.release(conn)
		if err == nil {
			stream.close()
		}
		if from.ctx.Err() != nil {
			return
		}
		if rankOf(first) > rank {
			from.destination <- index
			from.cancel()
			return
		}
		pool.renew(conn)
	}
}
