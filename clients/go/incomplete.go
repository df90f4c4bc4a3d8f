package slipstream

import (
	"log"
	"strings"

	"google.golang.org/grpc/codes"

	pb "slipstream/v1"
)

// Incomplete says why a node's answer may lack keys: see [WithOnIncomplete].
type Incomplete struct {
	// Cause is "held_back", "catching_up", "mirror" or "damage".
	Cause string
	// KeysMissing is set if the node knows of keys that it cannot give. Otherwise it may only lack
	// recent writes.
	KeysMissing bool
	// Message is the cause, for people.
	Message string
	// Endpoint is the node.
	Endpoint string
}

// incompleteOf returns nil for an answer that lacks nothing.
func incompleteOf(told *pb.Incomplete, endpoint string) *Incomplete {
	if told == nil {
		return nil
	}
	cause := strings.ToLower(strings.TrimPrefix(told.Cause.String(), "CAUSE_"))
	return &Incomplete{cause, told.KeysMissing, told.Message, endpoint}
}

// refusal returns the failure of an attempt that cannot use such an answer.
func (i *Incomplete) refusal() *Error {
	if i.Cause == "damage" {
		return errorAt(i.Endpoint, codes.DataLoss, "RECORD_DAMAGED", i.Message)
	}
	return errorAt(i.Endpoint, codes.Unavailable, "NODE_STALE", i.Message)
}

// A teller tells the program when the answers of one call become incomplete, or the cause changes.
type teller struct {
	call string
	tell func(Incomplete) // If it is nil, the standard logger is told.
	last *Incomplete
}

func (t *teller) note(now *Incomplete) {
	last := t.last
	t.last = now
	switch {
	case now == nil, last != nil && last.Cause == now.Cause && last.Endpoint == now.Endpoint:
	case t.tell != nil:
		t.tell(*now)
	default:
		log.Printf("slipstream: a %s is incomplete at %s: %s", t.call, now.Endpoint, now.Message)
	}
}
