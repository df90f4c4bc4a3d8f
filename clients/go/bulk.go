package slipstream

import (
	"context"
	"io"
	"sync/atomic"

	"google.golang.org/grpc/codes"

	pb "slipstream/v1"
)

const (
	// keyCountMax is how many keys a node takes in one request.
	keyCountMax   = 1000
	groupBytesMax = 1 << 20
	// windowGroupCountMax is how many groups of a pipeline are under way together.
	windowGroupCountMax = 4
)

// GetMany reads any number of keys, and returns their items in the same order, with nil for a key
// that is absent. It takes [WithLevel] and [WithAllowBehind].
func (c *Client) GetMany(ctx context.Context, keys []string, opts ...Option) ([]*Item, error) {
	o, err := c.defaults.with(opts, levelOption|behindOption)
	if err != nil {
		return nil, err
	}
	items := make([]*Item, 0, len(keys))
	// A node answers for fewer keys than it was asked for if their values fill a message.
	for len(items) < len(keys) {
		request := &pb.MultiGetRequest{Level: o.level, Token: c.Token(), AllowBehind: o.allowBehind}
		for i := len(items); i < len(keys) && len(request.Keys) < keyCountMax; i++ {
			request.Keys = append(request.Keys, []byte(keys[i]))
		}
		response, err := unary(ctx, c, read, pb.KvServiceClient.MultiGet, request)
		if err != nil {
			return nil, err
		}
		for _, message := range response.Items {
			var found *Item
			if message.Found {
				item := itemOf(keys[len(items)], message)
				found = &item
			}
			items = append(items, found)
		}
	}
	return items, nil
}

// A Pair is a key with its value.
type Pair struct {
	Key   string
	Value []byte
}

// PutMany stores any number of pairs through the pipeline. If a key occurs twice, its last value
// counts. The call is not atomic: after an error, some pairs may be stored.
// It takes [WithLevel] and [WithTTL].
func (c *Client) PutMany(ctx context.Context, pairs []Pair, opts ...Option) error {
	o, err := c.defaults.with(opts, levelOption|ttlOption)
	if err != nil {
		return err
	}
	for pairs = withoutOverwritten(pairs); len(pairs) > 0; {
		var window []*pb.PipelineRequest
		for len(pairs) > 0 && len(window) < windowGroupCountMax {
			group := &pb.PipelineRequest{Level: o.level, Token: c.Token()}
			for _, pair := range pairs[:groupLength(pairs)] {
				op := OpPut(pair.Key, pair.Value)
				group.Operations = append(group.Operations, op.message(o.ttl))
			}
			window, pairs = append(window, group), pairs[len(group.Operations):]
		}
		attempt := func(ctx context.Context, conn *connection) (struct{}, *Error) {
			return struct{}{}, c.pipe(ctx, conn, window)
		}
		if _, err := invoke(ctx, c, repeatable, attempt); err != nil {
			return err
		}
	}
	return nil
}

// withoutOverwritten keeps the last pair of each key, as groups do not wait for each other.
func withoutOverwritten(pairs []Pair) []Pair {
	lastIndex := make(map[string]int, len(pairs))
	for i, pair := range pairs {
		lastIndex[pair.Key] = i
	}
	kept := make([]Pair, 0, len(lastIndex))
	for i, pair := range pairs {
		if lastIndex[pair.Key] == i {
			kept = append(kept, pair)
		}
	}
	return kept
}

// groupLength returns how many of the first pairs go into one group, which takes at least one.
func groupLength(pairs []Pair) int {
	groupBytes := 0
	for i, pair := range pairs {
		groupBytes += len(pair.Key) + len(pair.Value)
		if i == keyCountMax || i > 0 && groupBytes > groupBytesMax {
			return i
		}
	}
	return len(pairs)
}

// pipe sends groups through one pipeline, and succeeds if each of their operations has.
func (c *Client) pipe(ctx context.Context, conn *connection, groups []*pb.PipelineRequest) *Error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := conn.kv.Pipeline(ctx)
	if err != nil {
		return errorOfRPC(conn.endpoint, err, nil)
	}
	// The node may stop reading until its answers are taken, so both must go on at once.
	sent := make(chan struct{})
	go func() {
		defer close(sent)
		for _, group := range groups {
			if stream.Send(group) != nil {
				return // Recv tells why.
			}
		}
		stream.CloseSend() // It never fails.
	}()
	// The groups hold the caller's values, which are the caller's again after the return.
	defer func() {
		cancel()
		<-sent
	}()
	for _, group := range groups {
		response, err := stream.Recv()
		if err != nil {
			return errorOfRPC(conn.endpoint, err, stream.Trailer())
		}
		for _, result := range response.Results {
			if code := codes.Code(result.Code); code != codes.OK {
				return errorAt(conn.endpoint, code, result.Reason, result.Message)
			}
		}
		c.token.advance(group.Token, response.Token)
	}
	return nil
}

// DeletePrefix deletes the keys with a prefix, and returns how many deletes the nodes have
// confirmed. The call is not atomic: after an error, some keys may be deleted. If every node may
// lack keys, it returns [ErrOutcomeUnknown], unless it allows that.
// It takes [WithLevel], [WithAllowBehind] and [WithOnIncomplete].
func (c *Client) DeletePrefix(ctx context.Context, prefix string, opts ...Option) (int64, error) {
	o, err := c.defaults.with(opts, levelOption|behindOption|incompleteOption)
	if err != nil {
		return 0, err
	}
	request := &pb.DeleteRangeRequest{
		Range: &pb.KeyRange{Prefix: []byte(prefix)}, Level: o.level, Token: c.Token(),
		AllowBehind: o.allowBehind,
	}
	var count atomic.Int64
	attempt := func(ctx context.Context, conn *connection) (*Incomplete, *Error) {
		incomplete, err := c.deleteRange(ctx, conn, request, &count)
		if incomplete == nil || o.allowBehind {
			return incomplete, err
		}
		const reason = "OUTCOME_UNKNOWN"
		return nil, errorAt(conn.endpoint, codes.DeadlineExceeded, reason, incomplete.Message)
	}
	incomplete, err := invoke(ctx, c, repeatable, attempt)
	(&teller{call: "delete of a prefix", tell: o.onIncomplete}).note(incomplete)
	return count.Load(), orNil(err)
}

// deleteRange raises count by the deletes that a node confirms. Attempts that run at the same time
// may find the same keys, so of them the greatest number counts.
func (c *Client) deleteRange(
	ctx context.Context, conn *connection, request *pb.DeleteRangeRequest, count *atomic.Int64,
) (*Incomplete, *Error) {
	earlierCount := count.Load()
	stream, err := conn.kv.DeleteRange(ctx, request)
	if err != nil {
		return nil, errorOfRPC(conn.endpoint, err, nil)
	}
	var incomplete *Incomplete
	for {
		response, err := stream.Recv()
		if err == io.EOF {
			return incomplete, nil
		}
		if err != nil {
			return nil, errorOfRPC(conn.endpoint, err, stream.Trailer())
		}
		sum := earlierCount + int64(response.DeletedCount)
		for seen := count.Load(); seen < sum; seen = count.Load() {
			count.CompareAndSwap(seen, sum)
		}
		c.token.advance(request.Token, response.Token)
		incomplete = incompleteOf(response.Incomplete, conn.endpoint)
	}
}
