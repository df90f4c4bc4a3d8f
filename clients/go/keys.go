package slipstream

import (
	"context"
	"time"

	pb "slipstream/v1"
)

// Get reads a key. It returns [ErrNotFound] if the key is absent, deleted or expired.
// It takes [WithLevel] and [WithAllowBehind].
func (c *Client) Get(ctx context.Context, key string, opts ...Option) (Item, error) {
	o, err := c.defaults.with(opts, levelOption|behindOption)
	if err != nil {
		return Item{}, err
	}
	request := &pb.GetRequest{
		Key: []byte(key), Level: o.level, Token: c.Token(), AllowBehind: o.allowBehind,
	}
	response, err := unary(ctx, c, read, pb.KvServiceClient.Get, request)
	if err != nil {
		return Item{}, err
	}
	return itemOf(key, response), nil
}

// Put stores a value, and returns the version of the write. It takes [WithLevel] and [WithTTL].
func (c *Client) Put(
	ctx context.Context, key string, value []byte, opts ...Option,
) (Version, error) {
	o, err := c.defaults.with(opts, levelOption|ttlOption)
	if err != nil {
		return Version{}, err
	}
	request := &pb.PutRequest{
		Key: []byte(key), Value: value, Ttl: ttlMessage(o.ttl), Level: o.level, Token: c.Token(),
	}
	response, err := unary(ctx, c, writeAt(o.level), pb.KvServiceClient.Put, request)
	return versionOf(response.GetVersion()), orNil(err)
}

// Delete deletes a key, whether or not it exists, and returns the version of the write.
// It takes [WithLevel].
func (c *Client) Delete(ctx context.Context, key string, opts ...Option) (Version, error) {
	o, err := c.defaults.with(opts, levelOption)
	if err != nil {
		return Version{}, err
	}
	request := &pb.DeleteRequest{Key: []byte(key), Level: o.level, Token: c.Token()}
	response, err := unary(ctx, c, writeAt(o.level), pb.KvServiceClient.Delete, request)
	return versionOf(response.GetVersion()), orNil(err)
}

// Touch gives a key a new time to live, which may be [Forever]. It returns [ErrNotFound] if the key
// is absent. It takes [WithLevel] and [WithAllowBehind].
//
// The node writes the value again. Below the level [Serial], that may undo a write which another
// node has just taken.
func (c *Client) Touch(ctx context.Context, key string, ttl time.Duration, opts ...Option) error {
	if err := checkTTL(ttl); err != nil {
		return err
	}
	o, err := c.defaults.with(opts, levelOption|behindOption)
	if err != nil {
		return err
	}
	request := &pb.TouchRequest{
		Key: []byte(key), Ttl: ttlMessage(ttl), Level: o.level, Token: c.Token(),
		AllowBehind: o.allowBehind,
	}
	_, err = unary(ctx, c, writeAt(o.level), pb.KvServiceClient.Touch, request)
	return orNil(err)
}

// Increment adds to a value that is a decimal number, and returns the sum. An absent key counts as
// 0. The call is never sent twice, and its level is [Serial] whatever the client's is.
// It takes [WithLevel], [WithAllowBehind], [WithMustExist], and [WithTTL] for a key that it
// creates.
func (c *Client) Increment(
	ctx context.Context, key string, by int64, opts ...Option,
) (int64, error) {
	o, err := c.updateDefaults().with(opts, levelOption|ttlOption|incrementOption|behindOption)
	if err != nil {
		return 0, err
	}
	request := &pb.IncrementRequest{
		Key: []byte(key), By: &by, Ttl: ttlMessage(o.ttl), MustExist: o.mustExist,
		Level: o.level, Token: c.Token(), AllowBehind: o.allowBehind,
	}
	response, err := unary(ctx, c, once, pb.KvServiceClient.Increment, request)
	return response.GetValue(), orNil(err)
}
