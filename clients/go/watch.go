package slipstream

import (
	"context"

	pb "slipstream/v1"
)

// A Watcher delivers the changes of some keys. It is safe for concurrent use.
//
// It goes on at another node when its node fails, for as long as that takes. An event may then come
// again, or be older than an earlier one. A program that is slow to take events holds up nobody,
// and still gets the last state of each key.
//
// While its node may lack keys, it makes up no delete. Unless it allows that, it also gives no
// [EventCurrent], and looks for a node that lacks none.
type Watcher struct {
	events chan Event
	cancel context.CancelFunc
	ended  chan struct{}
	err    *Error // It is set before ended is closed.

	// The channel token holds the token, except while an event waits to be taken. Then tokenOffer
	// hands it out. So nobody sees the old token after the event is taken, or the new one before.
	token      chan string
	tokenOffer chan string
}

// Watch follows one key until ctx is done or the watcher is closed. It returns when the watch has
// begun, so it misses no later write; that may take the client's timeout.
// It takes [WithPresent], [WithExpiry], [WithProgress], [WithToken], [WithKnown],
// [WithAllowBehind] and [WithOnIncomplete].
func (c *Client) Watch(ctx context.Context, key string, opts ...Option) (*Watcher, error) {
	return c.watch(ctx, &pb.WatchRequest{Keys: &pb.WatchRequest_Key{Key: []byte(key)}}, opts)
}

// WatchPrefix is like [Client.Watch], but follows all keys with a prefix, which may be empty.
func (c *Client) WatchPrefix(ctx context.Context, prefix string, opts ...Option) (*Watcher, error) {
	keys := &pb.WatchRequest_Range{Range: &pb.KeyRange{Prefix: []byte(prefix)}}
	return c.watch(ctx, &pb.WatchRequest{Keys: keys}, opts)
}

func (c *Client) watch(
	ctx context.Context, request *pb.WatchRequest, opts []Option,
) (*Watcher, error) {
	o, err := c.defaults.with(opts, watchOption|behindOption|incompleteOption)
	if err != nil {
		return nil, err
	}
	request.Present, request.Expiry, request.Token = o.present, o.expiry, o.token
	request.AllowBehind = o.allowBehind
	ctx, cancel := context.WithCancel(ctx)
	w := &Watcher{
		events: make(chan Event), cancel: cancel, ended: make(chan struct{}),
		token: make(chan string, 1), tokenOffer: make(chan string),
	}
	f := &follower{client: c, watcher: w, request: request, maker: newEventMaker(o)}
	f.teller = teller{call: "watch", tell: o.onIncomplete}
	if o.present {
		f.deletesToken = o.token
	}
	stream, first, err := f.open(ctx, c.timeoutWithin(ctx))
	if err != nil {
		cancel()
		return nil, err
	}
	if o.token == "" && !o.present && len(first.Events) == 0 {
		o.token = first.Token
	}
	w.token <- o.token
	go func() {
		select {
		case <-c.pool.lifetime.Done():
			cancel()
		case <-ctx.Done():
		}
	}()
	go func() {
		w.err = f.follow(ctx, stream, first)
		cancel()
		close(w.ended)
		close(w.events)
	}()
	return w, nil
}

// Events returns the channel of the changes. It is closed when the watch ends: see [Watcher.Err].
func (w *Watcher) Events() <-chan Event { return w.events }

// Err returns the error that has ended the watch, such as "ACCESS_DENIED". It returns nil while the
// watch runs, and if the program has ended it through its context or a Close.
func (w *Watcher) Err() error {
	select {
	case <-w.ended:
		return orNil(w.err)
	default:
		return nil
	}
}

// Token returns a token with which a later watch of the same keys goes on behind the events that
// were taken from the channel: see [WithToken]. Store it after you have handled them.
func (w *Watcher) Token() string {
	select {
	case token := <-w.token:
		w.token <- token
		return token
	case token := <-w.tokenOffer:
		return token
	}
}

// Close ends the watch. No event comes after it has returned.
func (w *Watcher) Close() {
	w.cancel()
	<-w.ended
}

// keep replaces the token, unless the new one is empty.
func (w *Watcher) keep(token string) {
	if token != "" {
		<-w.token
		w.token <- token
	}
}

// deliver waits until the program takes the event, and at that moment keeps a token that is not
// empty. It returns false if ctx is done first.
func (w *Watcher) deliver(ctx context.Context, event Event, next string) bool {
	token := <-w.token
	defer func() { w.token <- token }()
	for ctx.Err() == nil {
		select {
		case w.events <- event:
			if next != "" {
				token = next
			}
			return true
		case w.tokenOffer <- token:
		case <-ctx.Done():
		}
	}
	return false
}
