package slipstream

import (
	"context"
	"time"

	"google.golang.org/grpc/codes"

	pb "slipstream/v1"
)

// A verdict says what a failed attempt means for its call.
type verdict struct {
	// isUnknown is set if a write may have been done.
	isUnknown bool
	// isLasting is set if it is no use to ask this node again within the call.
	isLasting bool
	// isSilence is set if no answer has come, or one without a reason.
	isSilence bool
}

// verdicts has the reasons after which another node is worth asking.
var verdicts = map[string]verdict{
	"DISK_HANGS":        {},
	"DRAINING":          {},
	"LEVEL_UNREACHABLE": {},
	"MIRROR_INCOMPLETE": {},
	"NODE_STALE":        {},
	"NOT_A_MEMBER":      {},
	"TOO_BUSY":          {},

	"CLOCK_WRONG":    {isLasting: true},
	"MEMBERS_DIFFER": {isLasting: true},
	"MEMBER_OLD":     {isLasting: true},
	"RECORD_DAMAGED": {isLasting: true},
	"SERVER_OLD":     {isLasting: true},
	"TOKEN_AHEAD":    {isLasting: true},

	"DISK_FULL":       {isUnknown: true, isLasting: true},
	"ENGINE_FAILED":   {isUnknown: true},
	"OUTCOME_UNKNOWN": {isUnknown: true},

	"CANCELLED":         {isUnknown: true, isSilence: true},
	"DEADLINE_EXCEEDED": {isUnknown: true, isSilence: true},
	"INTERNAL":          {isUnknown: true, isSilence: true},
	"UNAVAILABLE":       {isUnknown: true, isSilence: true},
	"UNKNOWN":           {isUnknown: true, isSilence: true},
}

// writeAt returns the effect of a plain write. Done twice, a serial one might undo another's write.
func writeAt(level pb.Level) effect {
	if level == pb.Level_LEVEL_SERIAL {
		return once
	}
	return repeatable
}

// failures keeps the failed attempts of one call. Its methods return the call's error when the call
// is over.
type failures struct {
	pool    *pool
	effect  effect
	beginBy time.Time // No attempt begins after this moment.
	pauses  backoff
	// hopeless has the endpoints that are not asked again, and asked those of the present round.
	hopeless, asked map[int]bool
	// told is the last error that had a reason, or else the last of all.
	told    *Error
	unknown *Error
}

func newFailures(pool *pool, effect effect, beginBy time.Time) *failures {
	return &failures{
		pool: pool, effect: effect, beginBy: beginBy, pauses: backoff{limit: pauseMax},
		hopeless: map[int]bool{}, asked: map[int]bool{},
	}
}

func (f *failures) note(ctx context.Context, index int, err *Error, goesOn bool) *Error {
	if err.Is(ErrNotFound) || err.Is(ErrConflict) {
		return err // It says what a key holds, however the earlier attempts went.
	}
	verdict := verdicts[err.Reason]
	if verdict.isUnknown && !err.isUnsent && f.effect != read {
		f.unknown = err
	}
	if interruption := f.interruption(ctx); interruption != nil {
		return f.outcomeOr(interruption)
	}
	if !goesOn || f.unknown != nil && f.effect == once {
		if err.Code == codes.DeadlineExceeded && f.isLate() {
			err = err.causedBy(context.DeadlineExceeded)
		}
		return f.outcomeOr(err)
	}
	if f.told == nil || !verdict.isSilence || verdicts[f.told.Reason].isSilence {
		f.told = err
	}
	f.asked[index] = true
	if verdict.isLasting {
		f.hopeless[index] = true
	}
	return nil
}

// awaitNext returns the endpoint to ask after index, with a pause between two rounds.
func (f *failures) awaitNext(ctx context.Context, index int) (int, *Error) {
	count := len(f.pool.endpoints)
	if len(f.hopeless) == count {
		return 0, f.outcomeOr(f.unavailable())
	}
	if len(f.asked) == count {
		sleep(ctx, f.pool, shorter(f.pauses.next(), time.Until(f.beginBy)))
		for other := range f.asked {
			if !f.hopeless[other] {
				delete(f.asked, other)
			}
		}
	}
	if interruption := f.interruption(ctx); interruption != nil {
		return 0, f.outcomeOr(interruption)
	}
	if ctx.Err() != nil || f.isLate() {
		return 0, f.timedOut()
	}
	for index = (index + 1) % count; f.asked[index]; {
		index = (index + 1) % count
	}
	return index, nil
}

// interruption returns an error if the program has cancelled the call or closed the client.
func (f *failures) interruption(ctx context.Context) *Error {
	if f.pool.isClosed() {
		return closedError()
	}
	if ctx.Err() == context.Canceled {
		return endedError(ctx)
	}
	return nil
}

func (f *failures) isLate() bool { return !time.Now().Before(f.beginBy) }

func (f *failures) timedOut() *Error {
	return f.outcomeOr(f.unavailable().causedBy(context.DeadlineExceeded))
}

func (f *failures) unavailable() *Error {
	err := *f.told
	err.kind = ErrUnavailable
	if verdicts[err.Reason].isSilence {
		err.Reason = "UNREACHABLE"
	}
	return &err
}

// outcomeOr returns err, unless an earlier attempt may have written. f is nil if none has failed.
func (f *failures) outcomeOr(err *Error) *Error {
	if f == nil || f.unknown == nil {
		return err
	}
	unknown := f.unknown.causedBy(err.cause)
	unknown.Reason, unknown.kind = "OUTCOME_UNKNOWN", ErrOutcomeUnknown
	if err.Is(ErrClosed) {
		unknown.cause = ErrClosed
	}
	return unknown
}

// endedError returns the error of a call whose context is cancelled or has passed its deadline.
func endedError(ctx context.Context) *Error {
	if ctx.Err() == context.Canceled {
		return errorAt("", codes.Canceled, "", "the call was cancelled").causedBy(context.Canceled)
	}
	err := errorAt("", codes.DeadlineExceeded, "", "the deadline has passed")
	return err.causedBy(context.DeadlineExceeded)
}
