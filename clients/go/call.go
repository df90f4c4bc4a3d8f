package slipstream

import (
	"context"
	"strconv"
	"time"

	"google.golang.org/grpc/metadata"
)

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

// An attempt makes a call at one node within a time limit. Its context ends with the call. Unless
// its effect is once, it may run at several nodes at a time.
type attempt[T any] func(context.Context, *connection, time.Duration) (T, *Error)

// A visit is one turn of an endpoint in a call: a probe if that is needed, and then an attempt.
type visit[T any] struct {
	turn
	conn    *connection
	isFirst bool
	// isHedge is set if it has begun while another was under way.
	isHedge bool
	sentAt  time.Time // It is zero until the attempt.
	// The node drops the attempt after arriveBy, unless that is zero.
	arriveBy time.Time
	result   T
	err      *Error
}

// A node may hold a write until shortly before its deadline, and then refuse it. A second refusal
// would hardly be back in time, and the outcome would then be unknown.
const lastRefusalTime = 500 * time.Millisecond

const (
	// A write that may be repeated must arrive within its head start, and within this time.
	arrivalTimeMax = 5 * time.Second
	// After a write has come late, clocks or the link make such a bound useless for this time.
	unboundTime = 10 * time.Second
)

// A call gives each node that it asks until its end, as if that were the only one. It belongs to
// the caller's goroutine.
type call[T any] struct {
	*failover
	ctx      context.Context
	effect   effect
	attempt  attempt[T]
	end      time.Time
	beginBy  time.Time // No further attempt begins after this moment.
	repeatBy time.Time // A node that refuses a write after this moment is not asked again.
	turns    turns
	failures failures
	// A silent link may deliver a copy of the write until this moment.
	strayUntil time.Time
	// pending has the visits that a goroutine works on, which hands them to ended.
	pending map[*visit[T]]bool
	ended   chan *visit[T]
}

// callAny returns the result of the first attempt that succeeds. No attempt outlasts it.
func callAny[T any](
	ctx context.Context, f *failover, effect effect, timeout time.Duration, attempt attempt[T],
) (result T, err *Error) {
	if ctx.Err() != nil || timeout <= 0 {
		return result, endedError(ctx)
	}
	ctx, cancel := context.WithCancel(ctx)
	end := time.Now().Add(timeout)
	c := &call[T]{
		failover: f, ctx: ctx, effect: effect, attempt: attempt, end: end,
		// An attempt in the last moments would only turn a refusal into an unknown outcome.
		beginBy:  end.Add(-timeout / 10),
		repeatBy: end.Add(-shorter(timeout/4, lastRefusalTime)),
		turns:    newTurns(f.begin(), len(f.pool.endpoints), timeout),
		pending:  map[*visit[T]]bool{}, ended: make(chan *visit[T]),
	}
	if winner := c.run(); winner != nil {
		c.settle(winner)
		result, err = winner.result, winner.err
	} else {
		err = c.failure()
	}
	cancel()
	for range c.pending {
		overtaken := <-c.ended
		overtaken.conn.noteDoubt()
		f.pool.release(overtaken.conn)
	}
	return result, err
}

// run returns the visit that has the call's answer, or nil.
func (c *call[T]) run() *visit[T] {
	for v := c.open(&visit[T]{isFirst: true}); ; {
		switch {
		case v == nil && len(c.pending) == 0 && !c.hasTurn():
			return nil
		case v == nil:
			v = c.wait()
		case v.err != nil && v.err.Reason == "CALL_LATE": // This call still waits for that write.
			c.unbind()
			c.failures.note(v.err)
			v.err, v.sentAt, v.arriveBy = nil, time.Time{}, time.Time{}
		case v.err == nil && v.sentAt.IsZero():
			v = c.send(v)
		default:
			c.pool.release(v.conn)
			if v.err == nil || c.note(v) {
				return v
			}
			if c.effect == once && c.failures.unknown != nil {
				return nil
			}
			v = nil
		}
	}
}

func (c *call[T]) isLate() bool { return !time.Now().Before(c.beginBy) }

func (c *call[T]) hasTurn() bool {
	return !c.turns.isEmpty() && c.failures.refusal == nil && !c.isLate() &&
		c.ctx.Err() == nil && !c.pool.isClosed()
}

// wait waits until a step has ended or a turn is due. Like open, send and start, it returns a visit
// that is ready for its next step, or nil.
func (c *call[T]) wait() *visit[T] {
	limit := pauseMax
	if c.hasTurn() {
		if limit = c.turns.dueIn(); limit <= 0 {
			return c.open(&visit[T]{isHedge: len(c.pending) > 0})
		}
	}
	if len(c.pending) > 0 {
		return c.nextEnded(limit)
	}
	sleep(c.ctx, c.pool, shorter(limit, time.Until(c.beginBy)))
	return nil
}

func (c *call[T]) open(v *visit[T]) *visit[T] {
	v.turn = c.turns.take()
	if v.conn, c.failures.refusal = c.pool.hold(v.index); v.conn == nil {
		return nil
	}
	// If a probe fails, the call is not even sent, so no write is put at stake.
	if v.conn.needsProbe(c.effect) || v.isHedge && c.effect != read {
		return c.start(v)
	}
	return v
}

func (c *call[T]) send(v *visit[T]) *visit[T] {
	if c.isLate() && !v.isFirst {
		c.pool.release(v.conn)
		return nil
	}
	v.sentAt = time.Now()
	if c.effect == once {
		return c.step(v) // So nothing else is sent until the outcome is known.
	}
	return c.start(v)
}

func (c *call[T]) start(v *visit[T]) *visit[T] {
	if len(c.pool.endpoints) == 1 {
		return c.step(v)
	}
	c.pending[v] = true
	go func() { c.ended <- c.step(v) }()
	return nil
}

// step makes the probe or the attempt. It may run on another goroutine.
func (c *call[T]) step(v *visit[T]) *visit[T] {
	if v.sentAt.IsZero() {
		v.err = v.conn.wait(c.ctx, "", time.Until(c.end))
		return v
	}
	ctx := c.ctx
	if c.effect == repeatable && c.isBound() {
		bound := shorter(c.turns.headStart, arrivalTimeMax)
		v.arriveBy = v.sentAt.Add(shorter(bound, c.end.Sub(v.sentAt)))
		ctx = metadata.AppendToOutgoingContext(
			ctx, "slipstream-arrive-by", strconv.FormatInt(v.arriveBy.UnixMilli(), 10))
	}
	v.result, v.err = c.attempt(ctx, v.conn, time.Until(c.end))
	if v.err == nil || !verdicts[v.err.Reason].isSilence {
		v.conn.noteAnswer()
	}
	return v
}

func (c *call[T]) nextEnded(limit time.Duration) *visit[T] {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case v := <-c.ended:
		delete(c.pending, v)
		return v
	case <-timer.C:
		return nil
	}
}

// note learns from a visit that has failed, and reports whether its error is the call's answer.
func (c *call[T]) note(v *visit[T]) bool {
	if isAnswer(v.err) {
		return true
	}
	verdict := verdicts[v.err.Reason]
	isSent := !v.sentAt.IsZero() && !v.err.isUnsent
	if verdict.isUnknown && isSent && c.effect != read {
		c.failures.unknown = v.err
	}
	if verdict.isSilence && isSent && v.conn.mayBeGivenUp() && v.arriveBy.After(c.strayUntil) {
		c.strayUntil = v.arriveBy
	}
	switch {
	case c.interruption() != nil, v.err.Reason == "DEADLINE_EXCEEDED" && c.isRushed():
		// That the program has given up, or has hardly any time, says nothing about the node.
	case !c.judge(v.conn, v.err):
		c.failures.refusal = v.err
		return isSent && c.effect == once
	case !v.isHedge: // A hedge has had only a part of the time.
		c.leave(v.index, v.err)
	}
	c.failures.note(v.err)
	if isSent && c.effect != read && time.Now().After(c.repeatBy) {
		verdict.isLasting = true
	}
	c.turns.end(v.turn, verdict)
	return false
}

func (c *call[T]) isRushed() bool { return c.turns.headStart < silenceMin }

// settle prepares for later calls, once a node has answered this one.
func (c *call[T]) settle(winner *visit[T]) {
	if !winner.isFirst && !(winner.isHedge && c.isRushed()) {
		c.prefer(winner.index)
	}
	// A copy of a write that has only just been sent could land after the program's next write.
	for c.effect == repeatable {
		var left time.Duration
		for v := range c.pending {
			if !v.sentAt.IsZero() {
				left = longer(left, c.turns.headStart-time.Since(v.sentAt))
			}
		}
		if left = shorter(left, time.Until(c.beginBy)); left <= 0 {
			break
		}
		if v := c.nextEnded(left); v != nil {
			c.pool.release(v.conn)
		}
	}
	if !c.strayUntil.IsZero() {
		sleep(c.ctx, c.pool, shorter(time.Until(c.strayUntil), time.Until(c.beginBy)))
	}
}

// interruption returns an error if the program has cancelled the call or closed the client.
func (c *call[T]) interruption() *Error {
	if c.pool.isClosed() {
		return closedError()
	}
	if c.ctx.Err() == context.Canceled {
		return endedError(c.ctx)
	}
	return nil
}

// failure returns the error of a call that has no answer.
func (c *call[T]) failure() *Error {
	err := c.interruption()
	switch {
	case err != nil:
	case c.failures.refusal != nil:
		err = c.failures.refusal
	case c.ctx.Err() != nil || c.isLate():
		err = c.failures.unavailable().causedBy(context.DeadlineExceeded)
	default:
		err = c.failures.unavailable()
	}
	return c.failures.outcomeOr(err)
}
