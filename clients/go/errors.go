package slipstream

import (
	"errors"
	"fmt"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// These are the kinds of [Error], for [errors.Is]. An Error of none of them is a refusal that no
// other node would answer differently, such as "VALUE_SIZE" or "ACCESS_DENIED".
var (
	// ErrNotFound means that the key is absent, deleted or expired.
	ErrNotFound = errors.New("slipstream: key not found")
	// ErrConflict means that a condition does not hold. Nothing was written.
	ErrConflict = errors.New("slipstream: a condition does not hold")
	// ErrUnavailable means that no node could serve the call. Nothing was written.
	ErrUnavailable = errors.New("slipstream: no node could serve the call")
	// ErrOutcomeUnknown means that a write may have been done, or may yet be.
	ErrOutcomeUnknown = errors.New("slipstream: the outcome of the write is unknown")
	// ErrLockHeld means that somebody else still had the lock when the wait was over.
	ErrLockHeld = errors.New("slipstream: the lock is taken")
	// ErrLockLost means that the lock was lost, so somebody else may have had it meanwhile.
	ErrLockLost = errors.New("slipstream: the lock is lost")
	// ErrClosed means that the client is closed.
	ErrClosed = errors.New("slipstream: the client is closed")
)

// An Error says why a call has failed. Unless it is of the kind [ErrOutcomeUnknown], the call has
// written nothing; only PutMany and DeletePrefix may have done a part of their work.
//
// If the call was cancelled or has used up its time, the Error also wraps [context.Canceled] or
// [context.DeadlineExceeded].
type Error struct {
	// Reason is a word that never changes, such as "NOT_A_NUMBER". It is the name of the code if
	// the node gave none.
	Reason string
	// Code is the gRPC code.
	Code codes.Code
	// Message says what went wrong, for people.
	Message string
	// Endpoint is the node that the error comes from. It is empty if there is none.
	Endpoint string

	kind  error
	cause error
	// isUnsent is set if the attempt has provably not reached a node.
	isUnsent bool
}

// Error returns the reason, the node and the message in one line.
func (e *Error) Error() string {
	if e.Endpoint == "" {
		return fmt.Sprintf("slipstream: %s: %s", e.Reason, e.Message)
	}
	return fmt.Sprintf("slipstream: %s at %s: %s", e.Reason, e.Endpoint, e.Message)
}

// Is reports whether the error is of the kind target, such as [ErrNotFound].
func (e *Error) Is(target error) bool { return e.kind != nil && target == e.kind }

// Unwrap returns the error of the context or of the operating system that lies behind e, if any.
func (e *Error) Unwrap() error { return e.cause }

// causedBy returns a copy of the error that wraps cause.
func (e Error) causedBy(cause error) *Error {
	e.cause = cause
	return &e
}

// codeNames spells the codes as gRPC's specification and the other libraries do.
var codeNames = map[codes.Code]string{
	codes.Canceled:           "CANCELLED",
	codes.Unknown:            "UNKNOWN",
	codes.InvalidArgument:    "INVALID_ARGUMENT",
	codes.DeadlineExceeded:   "DEADLINE_EXCEEDED",
	codes.NotFound:           "NOT_FOUND",
	codes.AlreadyExists:      "ALREADY_EXISTS",
	codes.PermissionDenied:   "PERMISSION_DENIED",
	codes.ResourceExhausted:  "RESOURCE_EXHAUSTED",
	codes.FailedPrecondition: "FAILED_PRECONDITION",
	codes.Aborted:            "ABORTED",
	codes.OutOfRange:         "OUT_OF_RANGE",
	codes.Unimplemented:      "UNIMPLEMENTED",
	codes.Internal:           "INTERNAL",
	codes.Unavailable:        "UNAVAILABLE",
	codes.DataLoss:           "DATA_LOSS",
	codes.Unauthenticated:    "UNAUTHENTICATED",
}

// errorAt returns the error of one attempt at a node. The reason may be empty.
func errorAt(endpoint string, code codes.Code, reason, message string) *Error {
	if code == codes.Unimplemented {
		reason = "SERVER_OLD"
		message = "the node's version is too old for this call: " + message
	}
	err := &Error{Reason: reason, Code: code, Message: message, Endpoint: endpoint}
	switch reason {
	case "":
		err.Reason = codeNames[code]
	case "KEY_NOT_FOUND":
		err.kind = ErrNotFound
	case "TRANSACTION_CONFLICT":
		err.kind = ErrConflict
	}
	return err
}

// errorOfRPC translates the error with which a call of gRPC has ended.
func errorOfRPC(endpoint string, err error, trailer metadata.MD) *Error {
	ending := status.Convert(err)
	return errorAt(endpoint, ending.Code(), entryOf(trailer, "slipstream-reason"), ending.Message())
}

// isTurnedAway reports whether a call came too late for a connection that is being closed, so that
// the node has not begun it. If gRPC changes these words, the library is only more careful.
func isTurnedAway(err error) bool {
	if err == nil {
		return false
	}
	message := status.Convert(err).Message()
	return message == "the connection is draining" || strings.HasSuffix(message, "REFUSED_STREAM")
}

func entryOf(trailer metadata.MD, name string) string {
	if values := trailer[name]; len(values) > 0 {
		return values[0]
	}
	return ""
}

func closedError() *Error {
	return &Error{
		Reason: "CLOSED", Code: codes.Canceled, Message: "the client is closed", kind: ErrClosed,
	}
}

// argumentError tells of an argument that the library itself refuses.
func argumentError(format string, arguments ...any) *Error {
	return errorAt("", codes.InvalidArgument, "", fmt.Sprintf(format, arguments...))
}

// orNil keeps a nil *Error from becoming an error that is not nil.
func orNil(err *Error) error {
	if err == nil {
		return nil
	}
	return err
}
