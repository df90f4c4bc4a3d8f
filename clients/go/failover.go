package slipstream

import (
	"context"
	"sync"
	"time"
)

// shareCountMax is how many silent nodes use up the time of a call.
const shareCountMax = 3

// silenceMin is how long a node must have failed to answer before later calls leave it.
const silenceMin = 50 * time.Millisecond

// An effect says what a call does to the keys, and so whether it is sent again after an attempt of
// unknown outcome.
type effect int

const (
	read effect = iota
	// repeatable is a write that leaves the same state if it is done twice.
	repeatable
	once
)

// An attempt makes a call at one node. Its context ends when it returns.
type attempt func(context.Context, *connection) *Error

// A failover decides which node a call goes to. It is safe for concurrent use.
type failover struct {
	pool  *pool
	token *sessionToken

	mutex sync.Mutex
	// current is the index of the endpoint that calls begin with.
	current  int
	failback failbackSchedule
}

// call makes attempts at one node after the other, until one succeeds or none may.
func (f *failover) call(
	ctx context.Context, effect effect, timeout time.Duration, attempt attempt,
) *Error {
	if ctx.Err() != nil || timeout <= 0 {
		return endedError(ctx)
	}
	end := time.Now().Add(timeout)
	share := timeout / shareCountMax
	if count := len(f.pool.endpoints); count < shareCountMax {
		share = timeout / time.Duration(count)
	}
	var failed *failures
	isJudged := false
	for index := f.begin(); ; {
		conn, err := f.pool.hold(index)
		if err != nil {
			return failed.outcomeOr(err)
		}
		err = conn.probe(ctx, effect, shorter(share, time.Until(end)))
		if err == nil && failed != nil && failed.isLate() {
			f.pool.release(conn)
			return failed.timedOut() // To connect anew has used up the time.
		}
		if err == nil {
			err = attemptAt(ctx, conn, effect, share, end, attempt)
		}
		f.pool.release(conn)
		if err == nil {
			if isJudged {
				f.prefer(index)
			}
			return nil
		}
		if failed == nil {
			// An attempt in the last moments would only turn a refusal into an unknown outcome.
			failed = newFailures(f.pool, effect, end.Add(-timeout/10))
		}
		// That the program has given up, or has hardly any time, says nothing about the node.
		isRushed := err.Reason == "DEADLINE_EXCEEDED" && share < silenceMin
		isJudged = isJudged || !isRushed
		goesOn := ctx.Err() != context.Canceled && !f.pool.isClosed() &&
			(isRushed || f.judge(conn, err))
		if err := failed.note(ctx, index, err, goesOn); err != nil {
			return err
		}
		if index, err = failed.awaitNext(ctx, index); err != nil {
			return err
		}
	}
}

// attemptAt gives a node its share of the time, or all of it if no other may be asked after it.
func attemptAt(
	ctx context.Context, conn *connection, effect effect, share time.Duration, end time.Time,
	attempt attempt,
) *Error {
	limit := time.Until(end)
	if effect != once {
		limit = shorter(limit, share)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err := attempt(ctx, conn)
	if err == nil || !verdicts[err.Reason].isSilence {
		conn.noteAnswer()
	}
	return err
}

// begin returns the endpoint that a call asks first, and starts a check for failback if one is due.
func (f *failover) begin() int {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if f.current > 0 && f.failback.beginCheck(time.Now()) {
		go f.failBack(f.current)
	}
	return f.current
}

// prefer lets the next calls begin at an endpoint.
func (f *failover) prefer(index int) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	f.moveLocked(index)
}

func (f *failover) moveLocked(index int) {
	if index != f.current {
		f.current = index
		f.failback.noteDeparture(time.Now())
	}
}

// judge learns from a failure, and reports whether another attempt may do better.
func (f *failover) judge(conn *connection, err *Error) bool {
	if err.Reason == "ACCESS_DENIED" {
		// The certificate that was refused may be one that has been replaced.
		return f.pool.refreshTLS(conn)
	}
	if _, ok := verdicts[err.Reason]; !ok {
		return false
	}
	f.review(conn, err)
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if f.current == conn.index {
		f.moveLocked((f.current + 1) % len(f.pool.endpoints))
	}
	return true
}

// review drops a connection that has failed, if a new one may do better.
func (f *failover) review(conn *connection, err *Error) {
	switch {
	case err.Reason == "UNAVAILABLE":
		// gRPC would wait longer and longer before it tries again, and keep the old certificate.
		conn.noteDoubt()
		f.pool.drop(conn)
		f.pool.refreshTLS(conn)
	case verdicts[err.Reason].isSilence:
		conn.noteDoubt()
	case err.Reason != "TOO_BUSY": // A handshake would only add to the load of that node.
		f.pool.renew(conn)
	}
}
