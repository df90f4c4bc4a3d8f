package slipstream

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
)

const (
	defaultLockTTL = 10 * time.Second
	lockPauseMax   = 500 * time.Millisecond
	// leaseCheckInterval bounds each wait of a holder, as timers stop while a machine is suspended.
	leaseCheckInterval = 100 * time.Millisecond
)

// A Lock is a key whose value names its holder, and which expires unless the holder renews it. The
// library renews it until [Lock.Unlock]. It is safe for concurrent use.
type Lock struct {
	client       *Client
	name         string
	holder       []byte
	ttl          time.Duration
	clock        func() time.Duration
	fencingToken uint64
	lost         chan struct{}
	// holding is done when the lock is released or lost.
	holding     context.Context
	stopHolding context.CancelFunc

	mutex sync.Mutex
	// leaseEnd is a moment by clock. No node lets the key expire before it.
	leaseEnd   time.Duration
	obstacle   *Error // This is why the last renewal has failed.
	loss       *Error
	isReleased bool
	// unlocking is the release whose outcome no call of Unlock has returned yet. It may be nil.
	unlocking *withdrawal
}

// Lock takes the lock that is the key name, and waits for it until ctx is done. If somebody else
// has it then, the error is [ErrLockHeld]. Waiters are not served in order. Once Lock has returned,
// ctx has no effect on the lock.
//
// It takes [WithTTL], for how long the lock outlives a holder that has died. The default is 10 s.
func (c *Client) Lock(ctx context.Context, name string, opts ...Option) (*Lock, error) {
	return c.lock(ctx, name, opts, claim{waits: true}, leaseClock)
}

// TryLock is like [Client.Lock], but returns [ErrLockHeld] at once if somebody else has the lock.
func (c *Client) TryLock(ctx context.Context, name string, opts ...Option) (*Lock, error) {
	return c.lock(ctx, name, opts, claim{}, leaseClock)
}

func (c *Client) lock(
	ctx context.Context, name string, opts []Option, claim claim, clock func() time.Duration,
) (*Lock, error) {
	o, err := options{ttl: defaultLockTTL}.with(opts, ttlOption)
	if err != nil {
		return nil, err
	}
	if o.ttl == Forever {
		return nil, argumentError("a lock must expire")
	}
	holder, failure := newHolder()
	if failure != nil {
		return nil, errorAt("", codes.Internal, "", failure.Error()).causedBy(failure)
	}
	l := &Lock{
		client: c, name: name, holder: holder, ttl: o.ttl, clock: clock, lost: make(chan struct{}),
	}
	if err := claim.await(ctx, l); err != nil {
		return nil, err
	}
	l.holding, l.stopHolding = context.WithCancel(context.Background())
	go l.renew()
	go l.guard()
	return l, nil
}

// newHolder returns a name that tells people who has a lock, and that nobody else has.
func newHolder() ([]byte, error) {
	host, err := os.Hostname()
	if err != nil {
		return nil, err
	}
	var random [8]byte
	if _, err := rand.Read(random[:]); err != nil {
		return nil, err
	}
	return fmt.Appendf(nil, "%s:%d:%x", host, os.Getpid(), random), nil
}

// FencingToken returns a number that rises from grant to grant. Hand it to what the lock protects,
// so that a holder who was paused for too long can be refused there.
func (l *Lock) FencingToken() uint64 { return l.fencingToken }

// Lost returns a channel that is closed when the lock is lost. Work that needs the lock must stop
// then. Unlock does not close it.
func (l *Lock) Lost() <-chan struct{} { return l.lost }

// Held reports whether the lock is still held. It reads the clock, so it is right even after the
// process was paused or the machine suspended.
func (l *Lock) Held() bool {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.checkLocked()
}

// Unlock gives the lock back. It returns [ErrLockLost] if the lock was lost before.
//
// If ctx is done, only the wait ends: the release goes on, and a second call waits for it. After
// any other error the lock is not renewed any more, and expires, and a second call does nothing.
func (l *Lock) Unlock(ctx context.Context) error {
	l.mutex.Lock()
	if l.checkLocked() {
		l.stopHolding()
		timeout := l.client.timeout
		if deadline, ok := ctx.Deadline(); ok {
			timeout = longer(timeout, time.Until(deadline))
		}
		l.unlocking = l.withdraw(func() *Error { return l.release(timeout) })
	}
	unlocking, loss := l.unlocking, l.loss
	l.isReleased, l.loss = true, nil
	l.mutex.Unlock()
	if unlocking == nil {
		return orNil(loss)
	}
	select {
	case <-unlocking.done:
	case <-ctx.Done():
		unfinished := failures{unknown: endedError(ctx)}
		return unfinished.outcomeOr(unfinished.unknown)
	}
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.unlocking = nil
	return orNil(unlocking.err)
}

func (l *Lock) release(timeout time.Duration) *Error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	_, err := l.client.swap(ctx, repeatable, l.isOurs(), OpDelete(l.name), serialDefaults())
	if err != nil && err.Is(ErrConflict) {
		return nil // An earlier attempt has deleted the key.
	}
	return err
}

func (l *Lock) isOurs() Condition { return IfValue(l.name, l.holder) }

// write begins a new lease, and returns the HLC of that write and the end of the lease.
func (l *Lock) write(
	ctx context.Context, effect effect, condition Condition,
) (hlc uint64, leaseEnd time.Duration, err *Error) {
	o := serialDefaults()
	o.ttl = l.ttl
	begin := l.clock()
	version, err := l.client.swap(ctx, effect, condition, OpPut(l.name, l.holder), o)
	return version.HLC, begin + l.ttl, err
}

// left returns how long the lease still lasts.
func (l *Lock) left() time.Duration {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.leaseEnd - l.clock()
}

// renew begins a new lease whenever a third of the present one is used.
func (l *Lock) renew() {
	for l.Held() {
		left := l.left()
		if dueIn := left - l.ttl*2/3; dueIn > 0 {
			sleep(l.holding, l.client.pool, shorter(dueIn, leaseCheckInterval))
			continue
		}
		ctx, cancel := context.WithTimeout(l.holding, shorter(left, l.client.timeout))
		// As nobody else writes the holder's name, a renewal may be done twice.
		_, leaseEnd, err := l.write(ctx, repeatable, l.isOurs())
		cancel()
		l.noteRenewal(leaseEnd, err)
		if err != nil {
			sleep(l.holding, l.client.pool, pauseMin)
		}
	}
}

func (l *Lock) noteRenewal(leaseEnd time.Duration, err *Error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	switch {
	case !l.checkLocked():
	case err == nil:
		l.leaseEnd, l.obstacle = leaseEnd, nil
	case err.Is(ErrConflict):
		l.loseLocked("its key has another value, or none")
	default:
		l.obstacle = err
	}
}

// guard tells of the end of the lease even while a renewal waits for its answer.
func (l *Lock) guard() {
	for l.Held() {
		sleep(l.holding, l.client.pool, shorter(l.left(), leaseCheckInterval))
	}
}

// checkLocked reports whether the lock is held, and notes its loss if that is new.
func (l *Lock) checkLocked() bool {
	switch {
	case l.isReleased || l.loss != nil:
	case l.client.pool.isClosed():
		l.loseLocked("the client was closed")
	case l.clock() < l.leaseEnd:
		return true
	case l.obstacle != nil:
		l.loseLocked("it could not be renewed: " + l.obstacle.Error())
	default:
		l.loseLocked("it was not renewed in time")
	}
	return false
}

func (l *Lock) loseLocked(why string) {
	message := fmt.Sprintf("the lock %q is lost: %s", l.name, why)
	l.loss = &Error{Reason: "LOCK_LOST", Code: codes.Aborted, Message: message, kind: ErrLockLost}
	close(l.lost)
	l.stopHolding()
}
