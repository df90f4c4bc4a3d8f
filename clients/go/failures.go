package slipstream

import (
	"context"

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

// isAnswer reports whether an error says what the store holds, however other attempts go.
func isAnswer(err *Error) bool {
	return err.Is(ErrNotFound) || err.Is(ErrConflict) || err.Reason == "TOKEN_TOO_OLD"
}

// failures is what the failed attempts of one call amount to.
type failures struct {
	// unknown is the error of a write that may have been done.
	unknown *Error
	// refusal is an error after which no further node is asked.
	refusal *Error
	// told is the last of the errors that say most.
	told *Error
}

func (f *failures) note(err *Error) {
	if f.told == nil || weightOf(err) >= weightOf(f.told) {
		f.told = err
	}
}

func weightOf(err *Error) int {
	switch {
	case err.Reason == "TOKEN_AHEAD":
		return 3 // Else a node that refuses all would keep the token from being dropped.
	case err.Reason == "SERVER_OLD":
		return 0 // It ends a watch or the wait for a lock, which a node that is away may yet serve.
	case verdicts[err.Reason].isSilence:
		return 1
	}
	return 2
}

func (f *failures) unavailable() *Error {
	err := *f.told
	err.kind = ErrUnavailable
	if verdicts[err.Reason].isSilence {
		err.Reason = "UNREACHABLE"
	}
	return &err
}

// outcomeOr returns err, unless an attempt may have written.
func (f *failures) outcomeOr(err *Error) *Error {
	if f.unknown == nil {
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
