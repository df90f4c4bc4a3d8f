package slipstream

import (
	"context"
	"time"

	pb "slipstream/v1"
)

// A Condition is something that must be true of a key for a write to be made.
type Condition struct{ message *pb.Precondition }

// IfAbsent holds if the key was never put, is deleted, or has expired.
func IfAbsent(key string) Condition {
	absent := &pb.Precondition_Present{Present: false}
	return Condition{&pb.Precondition{Key: []byte(key), Condition: absent}}
}

// IfValue holds if the key is live and has the value.
func IfValue(key string, value []byte) Condition {
	equal := &pb.Precondition_Value{Value: value}
	return Condition{&pb.Precondition{Key: []byte(key), Condition: equal}}
}

// IfVersion holds if the last write of the key, a delete too, has the version.
func IfVersion(key string, version Version) Condition {
	equal := &pb.Precondition_Version{Version: &pb.Version{Hlc: version.HLC, Actor: version.Actor}}
	return Condition{&pb.Precondition{Key: []byte(key), Condition: equal}}
}

func (c Condition) key() string { return string(c.message.GetKey()) }

// An Op is one write of a transaction.
type Op struct {
	kind  pb.OperationKind
	key   string
	value []byte
}

// OpPut stores a value.
func OpPut(key string, value []byte) Op {
	return Op{pb.OperationKind_OPERATION_KIND_PUT, key, value}
}

// OpDelete deletes a key.
func OpDelete(key string) Op { return Op{pb.OperationKind_OPERATION_KIND_DELETE, key, nil} }

func (op Op) message(ttl time.Duration) *pb.Operation {
	message := &pb.Operation{Kind: op.kind, Key: []byte(op.key), Value: op.value}
	if op.kind == pb.OperationKind_OPERATION_KIND_PUT {
		message.Ttl = ttlMessage(ttl)
	}
	return message
}

// CompareAndSet stores a value under the key of the condition if that holds, and else returns
// [ErrConflict]. The call is never sent twice, and its level is [Serial] whatever the client's is.
// It takes [WithLevel], [WithAllowBehind] and [WithTTL].
func (c *Client) CompareAndSet(
	ctx context.Context, condition Condition, value []byte, opts ...Option,
) (Version, error) {
	o, err := c.updateDefaults().with(opts, levelOption|ttlOption|behindOption)
	if err != nil {
		return Version{}, err
	}
	version, err := c.swap(ctx, once, condition, OpPut(condition.key(), value), o)
	return version, orNil(err)
}

// CompareAndDelete is like [Client.CompareAndSet], but deletes the key. It takes [WithLevel] and
// [WithAllowBehind].
func (c *Client) CompareAndDelete(
	ctx context.Context, condition Condition, opts ...Option,
) (Version, error) {
	o, err := c.updateDefaults().with(opts, levelOption|behindOption)
	if err != nil {
		return Version{}, err
	}
	version, err := c.swap(ctx, once, condition, OpDelete(condition.key()), o)
	return version, orNil(err)
}

// Transact makes all writes if all conditions hold, and returns their versions in order. Else it
// makes none, and returns [ErrConflict]. It takes [WithLevel], [WithAllowBehind], and [WithTTL] for
// all its puts.
//
// Below the level [Serial], which is for one key at a time, it is atomic on one node only.
func (c *Client) Transact(
	ctx context.Context, conditions []Condition, ops []Op, opts ...Option,
) ([]Version, error) {
	o, err := c.defaults.with(opts, levelOption|ttlOption|behindOption)
	if err != nil {
		return nil, err
	}
	effect := writeAt(o.level)
	if len(ops) == 0 {
		effect = read
	} else if len(conditions) > 0 {
		effect = once
	}
	versions, err := c.transact(ctx, effect, conditions, ops, o)
	return versions, orNil(err)
}

// swap is a transaction with one condition and one write.
func (c *Client) swap(
	ctx context.Context, effect effect, condition Condition, op Op, o options,
) (Version, *Error) {
	versions, err := c.transact(ctx, effect, []Condition{condition}, []Op{op}, o)
	if err != nil {
		return Version{}, err
	}
	return versions[0], nil
}

func (c *Client) transact(
	ctx context.Context, effect effect, conditions []Condition, ops []Op, o options,
) ([]Version, *Error) {
	request := &pb.TransactRequest{Level: o.level, Token: c.Token(), AllowBehind: o.allowBehind}
	for _, condition := range conditions {
		if condition.message == nil {
			return nil, argumentError("a Condition comes from IfAbsent, IfValue or IfVersion")
		}
		request.Preconditions = append(request.Preconditions, condition.message)
	}
	for _, op := range ops {
		request.Operations = append(request.Operations, op.message(o.ttl))
	}
	response, err := unary(ctx, c, effect, pb.KvServiceClient.Transact, request)
	if err != nil {
		return nil, err
	}
	versions := make([]Version, len(response.Versions))
	for i, version := range response.Versions {
		versions[i] = versionOf(version)
	}
	return versions, nil
}
