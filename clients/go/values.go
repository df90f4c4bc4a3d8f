package slipstream

import (
	"fmt"
	"math"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	pb "slipstream/v1"
)

// A Level is a consistency level: it says how many nodes take part in a call.
type Level string

const (
	// One involves only the node that answers.
	One Level = "one"
	// Quorum involves a majority of the voters.
	Quorum Level = "quorum"
	// All involves every voter.
	All Level = "all"
	// Serial makes a call on one key linearizable.
	Serial Level = "serial"
)

func (l Level) message() (pb.Level, *Error) {
	switch l {
	case "":
		return pb.Level_LEVEL_UNSPECIFIED, nil
	case One:
		return pb.Level_LEVEL_ONE, nil
	case Quorum:
		return pb.Level_LEVEL_QUORUM, nil
	case All:
		return pb.Level_LEVEL_ALL, nil
	case Serial:
		return pb.Level_LEVEL_SERIAL, nil
	}
	return 0, argumentError("a level is one, quorum, all or serial, not %q", string(l))
}

// Forever is the time to live of a key that never expires.
const Forever time.Duration = math.MaxInt64

// checkTTL refuses zero too, so that a lifetime which has run out does not become an endless one.
func checkTTL(ttl time.Duration) *Error {
	if ttl <= 0 {
		return argumentError("a time to live is above 0, not %v", ttl)
	}
	return nil
}

func ttlMessage(ttl time.Duration) *durationpb.Duration {
	if ttl == Forever {
		return nil
	}
	return durationpb.New(ttl)
}

// A Version says when a write was made, and by whom.
type Version struct {
	// HLC is the time by the hybrid logical clock of the node that took the write.
	HLC uint64
	// Actor is the id with which that node signs its writes.
	Actor uint64
}

// Less reports whether v loses against other. Of two writes of a key, the greater version wins.
func (v Version) Less(other Version) bool {
	return v.HLC < other.HLC || v.HLC == other.HLC && v.Actor < other.Actor
}

// String returns the two numbers, joined by a colon.
func (v Version) String() string { return fmt.Sprintf("%d:%d", v.HLC, v.Actor) }

func versionOf(message *pb.Version) Version {
	return Version{HLC: message.GetHlc(), Actor: message.GetActor()}
}

// An Item is a live key.
type Item struct {
	Key     string
	Value   []byte
	Version Version
	// ExpiresAt is the zero time if the key never expires.
	ExpiresAt time.Time
}

// itemMessage is any message that has a value with its version and its time of expiry.
type itemMessage interface {
	GetValue() []byte
	GetVersion() *pb.Version
	GetExpiresAtMs() uint64
}

func itemOf(key string, message itemMessage) Item {
	item := Item{Key: key, Value: message.GetValue(), Version: versionOf(message.GetVersion())}
	if ms := message.GetExpiresAtMs(); ms != 0 {
		item.ExpiresAt = time.UnixMilli(int64(ms))
	}
	return item
}
