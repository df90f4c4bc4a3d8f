//go:build linux

package slipstream

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"runtime"
	"testing"
	"time"

	"google.golang.org/grpc"

	pb "slipstream/v1"
)

func TestAWrongConfigIsRefused(t *testing.T) {
	endpoints := []string{"127.0.0.1:1"}
	for _, config := range []Config{
		{},
		{Endpoints: []string{"n1"}},
		{Endpoints: []string{"n1:7400,n2:7400"}},
		{Endpoints: []string{"http://n1:7400"}},
		{Endpoints: endpoints, Level: "two"},
		{Endpoints: endpoints, Timeout: -time.Second},
	} {
		_, err := New(config)
		wantReason(t, err, "INVALID_ARGUMENT")
	}
	_, err := New(Config{Endpoints: endpoints, TLSDir: t.TempDir()})
	if !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v for a directory without certificates", err)
	}
}

func errorOf[T any](_ T, err error) error { return err }

func TestAnArgumentThatACallCannotHeedIsRefused(t *testing.T) {
	db := startNode(t, "127.0.0.1").client()
	for _, err := range []error{
		errorOf(db.Get(background, "k", WithTTL(time.Hour))),
		errorOf(db.Put(background, "k", nil, WithMustExist())),
		errorOf(db.Put(background, "k", nil, Option{})),
		errorOf(db.Watch(background, "k", WithLevel(Quorum))),
		errorOf(db.Lock(background, "k", WithLevel(One))),
		errorOf(db.Lock(background, "k", WithTTL(Forever))),
		errorOf(db.CompareAndSet(background, Condition{}, nil)),
		db.Scan(background, "", WithLevel(Quorum)).Err(),
		db.Touch(background, "k", 0),
	} {
		wantReason(t, err, "INVALID_ARGUMENT")
	}
	wantKinds(t, errorOf(db.Get(background, "k")), ErrNotFound)
}

func TestAContextThatIsDoneSendsNothing(t *testing.T) {
	db := startNode(t, "127.0.0.1").client()
	cancelled, cancel := context.WithCancel(background)
	cancel()
	wantKinds(t, errorOf(db.Put(cancelled, "k", nil)), context.Canceled)
	wantKinds(t, errorOf(db.Lock(cancelled, "k")), context.Canceled)
	wantKinds(t, errorOf(db.Increment(within(t, 0), "k", 1)), context.DeadlineExceeded)
	wantKinds(t, errorOf(db.Get(background, "k")), ErrNotFound)
}

func TestACallThatIsCutShortSaysWhyAndWhetherItMayHaveWritten(t *testing.T) {
	node := startNode(t, "127.0.0.1")
	for cause, interrupt := range map[error]func(*Client, context.CancelFunc){
		context.Canceled: func(_ *Client, cancel context.CancelFunc) { cancel() },
		ErrClosed:        func(db *Client, _ context.CancelFunc) { db.Close() },
	} {
		db := node.client()
		ctx, cancel := context.WithCancel(background)
		conn := db.pool.present[0]
		channel := announcingChannel{conn.channel, make(chan bool, 2)}
		conn.kv = pb.NewKvServiceClient(channel)
		node.freeze()
		read, write := make(chan error), make(chan error)
		go func() { read <- errorOf(db.Get(ctx, "k")) }()
		go func() { write <- errorOf(db.Put(ctx, "k", nil)) }()
		receive(t, channel.sent)
		receive(t, channel.sent)
		interrupt(db, cancel)
		wantKinds(t, <-read, cause)
		wantKinds(t, <-write, cause, ErrOutcomeUnknown)
		cancel()
		node.thaw()
	}
}

// An announcingChannel tells when gRPC has sent a request. Only a stream shows that moment.
type announcingChannel struct {
	*grpc.ClientConn
	sent chan bool
}

func (c announcingChannel) Invoke(
	ctx context.Context, method string, request, response any, opts ...grpc.CallOption,
) error {
	stream, err := c.NewStream(ctx, &grpc.StreamDesc{}, method, opts...)
	if err == nil {
		err = stream.SendMsg(request)
	}
	c.sent <- true
	if err != nil {
		return err
	}
	return stream.RecvMsg(response)
}

func TestACallThatUsesUpItsTimeSaysSo(t *testing.T) {
	node := startNode(t, "127.0.0.1")
	reader, writer := node.client(), node.client()
	node.freeze()
	wantKinds(t, errorOf(writer.Put(within(t, moment), "k", nil)),
		ErrOutcomeUnknown, context.DeadlineExceeded)
	wantKinds(t, errorOf(reader.Get(within(t, moment), "k")),
		ErrUnavailable, context.DeadlineExceeded)
}

func TestACancelledCallDoesNotMakeTheClientLeaveItsNode(t *testing.T) {
	near, far := startNode(t, "127.0.0.1"), startNode(t, "127.0.0.1")
	endpoints := []string{near.endpoint, far.endpoint}
	db := newClient(t, Config{Endpoints: endpoints, NoSessionToken: true})
	must(t, errorOf(db.Put(background, "near", nil)))
	near.freeze()
	ctx, cancel := context.WithCancel(background)
	time.AfterFunc(moment, cancel)
	wantKinds(t, errorOf(db.Get(ctx, "near")), context.Canceled)
	near.thaw()
	must(t, errorOf(db.Get(background, "near")))
}

func TestACallWithHardlyAnyTimeDoesNotMakeTheClientLeaveItsNode(t *testing.T) {
	near, far := startNode(t, "127.0.0.1"), startNode(t, "127.0.0.1")
	endpoints := []string{near.endpoint, far.endpoint}
	db := newClient(t, Config{Endpoints: endpoints, NoSessionToken: true})
	must(t, errorOf(db.Put(background, "near", nil)))
	near.freeze()
	ctx, cancel := context.WithTimeout(background, 40*time.Millisecond)
	defer cancel()
	if errorOf(db.Get(ctx, "near")) == nil {
		t.Fatal("a frozen node has answered")
	}
	near.thaw()
	must(t, errorOf(db.Get(background, "near")))
}

func TestALockAndAWatchLeaveASilentNodeWithinTheirContext(t *testing.T) {
	silent, sound := startNode(t, "127.0.0.1"), startNode(t, "127.0.0.1")
	must(t, errorOf(sound.client().TryLock(background, "it leads")))
	silent.freeze()
	config := Config{Endpoints: []string{silent.endpoint, sound.endpoint}}
	// The client's own timeout would give the silent node half of the patience.
	lock, watch := within(t, patience/6), within(t, patience/6)
	locked := make(chan error)
	go func(db *Client) { locked <- errorOf(db.TryLock(lock, "job")) }(newClient(t, config))
	must(t, errorOf(newClient(t, config).Watch(watch, "key")))
	must(t, <-locked)
}

func TestKeysAndValuesMayHoldAnyBytes(t *testing.T) {
	const bytes = "\x00\xff\xc3"
	db := startNode(t, "127.0.0.1").client()
	must(t, db.PutMany(background, []Pair{{bytes, []byte(bytes)}}))
	scanner := db.Scan(background, bytes[:2])
	if !scanner.Next() || scanner.Item().Key != bytes || string(scanner.Item().Value) != bytes {
		t.Errorf("got %+v, %v", scanner.Item(), scanner.Err())
	}
}

func TestAWatchEndsWithItsContextAndKeepsTheTokenOfWhatWasTaken(t *testing.T) {
	db := startNode(t, "127.0.0.1").client()
	ctx, cancel := context.WithCancel(background)
	watcher, err := db.WatchPrefix(ctx, "")
	must(t, err)
	must(t, errorOf(db.Put(background, "taken", nil)))
	receive(t, watcher.Events())
	must(t, errorOf(db.Put(background, "left", nil)))
	cancel()
	receive(t, watcher.ended)
	if event, isOpen := receive(t, watcher.Events()); isOpen || watcher.Err() != nil {
		t.Errorf("got %+v, %v", event, watcher.Err())
	}
	watcher, err = db.WatchPrefix(background, "", WithToken(watcher.Token()), WithProgress())
	must(t, err)
	for _, want := range []string{"put left", "current "} {
		event, _ := receive(t, watcher.Events())
		if fmt.Sprint(event.Kind, " ", event.Key) != want {
			t.Errorf("got %+v, want %s", event, want)
		}
	}
}

func TestCloseLosesLocksAndLeavesNoGoroutine(t *testing.T) {
	node := startNode(t, "127.0.0.1")
	before := runtime.NumGoroutine()
	db := node.client()
	must(t, errorOf(db.WatchPrefix(background, "")))
	lock, err := db.Lock(background, "job", WithTTL(time.Hour))
	must(t, err)
	waiter := make(chan error)
	go func() { waiter <- errorOf(db.Lock(background, "job")) }()
	must(t, db.Close())
	if err, _ := receive(t, waiter); !errors.Is(err, ErrClosed) {
		t.Errorf("the waiter got %v", err)
	}
	receive(t, lock.Lost())
	wantKinds(t, lock.Unlock(background), ErrLockLost)
	await(t, "no goroutine is left", func() bool { return runtime.NumGoroutine() <= before })
}
