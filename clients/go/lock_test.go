//go:build linux

package slipstream

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"sync/atomic"
	"testing"
	"time"
)

func TestALockIsLostWhenItsMachineWasSuspendedForTooLong(t *testing.T) {
	db := startNode(t, "127.0.0.1").client()
	var suspended atomic.Int64
	clock := func() time.Duration { return leaseClock() + time.Duration(suspended.Load()) }
	lock, err := db.lock(background, "job", []Option{WithTTL(time.Hour)}, claim{}, clock)
	must(t, err)
	granted, err := db.Get(background, "job")
	must(t, err)

	suspended.Add(int64(time.Hour / 2))
	await(t, "the lock is renewed", func() bool { return lock.left() > time.Hour*3/4 })
	renewed, err := db.Get(background, "job")
	if err != nil || !granted.Version.Less(renewed.Version) {
		t.Errorf("got %+v, %v after %+v", renewed, err, granted)
	}
	suspended.Add(int64(time.Hour))
	receive(t, lock.Lost())
	wantKinds(t, lock.Unlock(background), ErrLockLost)
	must(t, lock.Unlock(background))
}

// In a time namespace, the kernel behaves as if the machine had been suspended for so long.
func TestTheClockOfLeasesCountsTheTimeOfASuspension(t *testing.T) {
	const suspension = 1000 * time.Hour
	if os.Getenv("PRINTS_CLOCK") != "" {
		fmt.Println(int64(leaseClock()))
		return
	}
	before := leaseClock()
	child := exec.Command("unshare", "--map-root-user", "--time", "--fork",
		fmt.Sprint("--boottime=", int(suspension.Seconds())), os.Args[0], "-test.run="+t.Name())
	child.Env, child.Stderr = append(os.Environ(), "PRINTS_CLOCK=1"), os.Stderr
	output, err := child.Output()
	must(t, err)
	var after time.Duration
	must(t, errorOf(fmt.Sscan(string(output), &after)))
	if after-before < suspension {
		t.Errorf("the clock has gone on by %v only", after-before)
	}
}

func TestAWaitForALockEndsWithItsContextAndTheLockDoesNot(t *testing.T) {
	db := startNode(t, "127.0.0.1").client()
	ctx, cancel := context.WithCancel(background)
	lock, err := db.Lock(ctx, "job", WithTTL(time.Hour))
	must(t, err)
	cancel()
	wantKinds(t, errorOf(db.TryLock(background, "job")), ErrLockHeld)
	_, err = db.Lock(within(t, 5*moment), "job")
	wantKinds(t, err, ErrLockHeld, context.DeadlineExceeded)
	must(t, lock.Unlock(background))
	select {
	case <-lock.Lost():
		t.Error("a lock that was released counts as lost")
	default:
	}
}

func TestAGrantThatComesAfterItsCallerHasLeftIsGivenBack(t *testing.T) {
	node := startNode(t, "127.0.0.1")
	db := node.client()
	watcher, err := node.client().Watch(background, "job")
	must(t, err)
	node.freeze()
	_, err = db.Lock(within(t, moment), "job", WithTTL(time.Hour))
	wantKinds(t, err, ErrUnavailable, context.DeadlineExceeded)
	node.thaw()
	await(t, "the key is deleted", func() bool {
		event, _ := receive(t, watcher.Events())
		return event.Deleted()
	})
	must(t, errorOf(db.TryLock(background, "job")))
}

func TestAnUnlockGoesOnAfterItsContextAndLaterCallsWaitForIt(t *testing.T) {
	node := startNode(t, "127.0.0.1")
	db := node.client()
	cancelled, cancel := context.WithCancel(background)
	cancel()
	unlockAtFrozenNode := func() *Lock {
		lock, err := db.TryLock(background, "job", WithTTL(time.Hour))
		must(t, err)
		node.freeze()
		wantKinds(t, lock.Unlock(cancelled), ErrOutcomeUnknown, context.Canceled)
		return lock
	}
	lock := unlockAtFrozenNode()
	node.thaw()
	must(t, lock.Unlock(background))
	wantKinds(t, errorOf(db.Get(background, "job")), ErrNotFound)

	unlockAtFrozenNode()
	begin := time.Now()
	must(t, db.Close())
	if waited := time.Since(begin); waited < time.Second {
		t.Errorf("Close has waited for %v only", waited)
	}
}

func TestATryIsNotRefusedForAGrantThatItsOwnClientIsGivingBack(t *testing.T) {
	node := startNode(t, "127.0.0.1")
	db := node.client()
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		node.freeze()
		_, err := db.Lock(within(t, moment), name)
		wantKinds(t, err, ErrUnavailable, context.DeadlineExceeded)
		node.thaw()
		must(t, errorOf(db.TryLock(background, name)))
	}
}
