package slipstream

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/grpc/codes"
)

// A claim is the effort to get a lock. It belongs to one call of Lock or TryLock.
type claim struct {
	// waits is false if the first answer counts.
	waits bool
	// mayBeOurs is set once a grant may have been made. That may still happen long after it was
	// asked for.
	mayBeOurs bool
	// unfinished gives the outcome of a try that the caller has not waited for. It may be nil.
	unfinished <-chan *Error
}

// await returns nil when l is granted, and has set its lease and its fencing token then.
func (c *claim) await(ctx context.Context, l *Lock) *Error {
	if ctx.Err() != nil {
		return endedError(ctx)
	}
	if !c.waits {
		// Else it might be told that the lock is taken, although by its own client.
		l.client.awaitWithdrawals(ctx, func(earlier *Lock) bool { return earlier.name == l.name })
	}
	leaveSilentNodes(ctx, l.client)
	pauses := backoff{limit: lockPauseMax}
	var obstacle *Error
	for ctx.Err() == nil {
		wasSettled := !c.mayBeOurs
		err, isOver := c.tryBeside(ctx, l)
		if !isOver {
			break
		}
		if err == nil {
			return nil
		}
		obstacle = err
		// Even without a wait, an unknown outcome gets one more try that settles it.
		if !mayPassWhileWaiting(err) || !c.waits && !(wasSettled && c.mayBeOurs) {
			c.withdraw(l)
			return err
		}
		sleep(ctx, l.client.pool, pauses.next())
	}
	c.withdraw(l)
	return abandoned(ctx, l, obstacle)
}

// leaveSilentNodes has the next call begin at a node that answers, if ctx has less time than the
// client's timeout. A try does not know ctx, and could spend all that time at a silent node.
func leaveSilentNodes(ctx context.Context, client *Client) {
	if timeout := client.timeoutWithin(ctx); timeout < client.timeout {
		// Only the probes are wanted. If these fail, the try meets the same error and returns it.
		callAny(ctx, client.failover, once, timeout,
			func(context.Context, *connection, time.Duration) (any, *Error) { return nil, nil })
	}
}

// tryBeside makes a try, and waits for it until ctx is done. The try is not cancelled then, since
// the lock might be granted unseen and keep others out. It runs to its end, and is withdrawn.
func (c *claim) tryBeside(ctx context.Context, l *Lock) (err *Error, isOver bool) {
	outcome := make(chan *Error, 1)
	go func() { outcome <- c.try(l) }()
	select {
	case err := <-outcome:
		return err, true
	case <-ctx.Done():
		c.unfinished = outcome
		return nil, false
	}
}

func (c *claim) try(l *Lock) *Error {
	ctx := context.Background()
	effect := once
	if c.mayBeOurs {
		effect = repeatable // After one unknown outcome a second does no harm.
	}
	hlc, leaseEnd, err := l.write(ctx, effect, IfAbsent(l.name))
	needsRenewal := err != nil && err.Is(ErrConflict) && c.mayBeOurs
	if err == nil || err.Is(ErrOutcomeUnknown) {
		c.mayBeOurs = true
	}
	isShort := func() bool { return leaseEnd-l.clock() < l.ttl/3 }
	// A renewal adopts a grant whose answer was lost, and lengthens one whose answer came late.
	if needsRenewal || err == nil && isShort() {
		hlc, leaseEnd, err = l.write(ctx, repeatable, l.isOurs())
	}
	switch {
	case err == nil && isShort():
		message := fmt.Sprintf("the nodes answer too slowly for a time to live of %v", l.ttl)
		return &Error{
			Reason: "UNREACHABLE", Code: codes.DeadlineExceeded, Message: message,
			kind: ErrUnavailable,
		}
	case err == nil:
		l.fencingToken, l.leaseEnd = hlc, leaseEnd
	case err.Is(ErrConflict):
		return &Error{
			Reason: "LOCK_HELD", Code: codes.Aborted, Endpoint: err.Endpoint, kind: ErrLockHeld,
			Message: fmt.Sprintf("the lock %q is taken", l.name),
		}
	}
	return err
}

// withdraw frees the lock in the background, if it may be granted to a caller who has given up.
func (c *claim) withdraw(l *Lock) {
	// Nobody is left to be told of an error, and the key expires anyway.
	l.withdraw(func() *Error {
		if c.unfinished != nil {
			<-c.unfinished
		}
		if !c.mayBeOurs {
			return nil
		}
		return l.release(l.client.timeout)
	})
}

func mayPassWhileWaiting(err *Error) bool {
	if err.Is(ErrUnavailable) {
		return err.Reason != "SERVER_OLD" && err.Reason != "MEMBER_OLD"
	}
	return err.Is(ErrLockHeld) || err.Is(ErrOutcomeUnknown)
}

// abandoned returns the error of a wait whose context is done. The obstacle may be nil.
func abandoned(ctx context.Context, l *Lock, obstacle *Error) *Error {
	if obstacle == nil {
		obstacle = &Error{
			Reason: "UNREACHABLE", Code: codes.Unavailable, kind: ErrUnavailable,
			Message: fmt.Sprintf("no node has answered for the lock %q yet", l.name),
		}
	}
	return obstacle.causedBy(ctx.Err())
}
