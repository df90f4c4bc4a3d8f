package slipstream

import (
	"sort"

	pb "slipstream/v1"
)

// An EventKind says what an [Event] tells of.
type EventKind string

const (
	// EventPut means that the key has a new value.
	EventPut EventKind = "put"
	// EventDelete means that the key is deleted.
	EventDelete EventKind = "delete"
	// EventExpire means that the key has expired. Only a watch with [WithExpiry] gives it.
	EventExpire EventKind = "expire"
	// EventReset means that changes were lost: forget all keys, as the live ones come again. A
	// watch with [WithPresent] or [WithKnown] gives an EventDelete for each key that is gone
	// instead.
	EventReset EventKind = "reset"
	// EventCurrent means that the watch has caught up, at its start or after changes were lost.
	// Only a watch with [WithProgress] gives it.
	EventCurrent EventKind = "current"
)

// An Event is the new state of a key. Its Item is empty for [EventReset] and [EventCurrent].
type Event struct {
	Kind EventKind
	Item
}

// Deleted reports whether the key is gone, by a delete or by expiry.
func (e Event) Deleted() bool { return e.Kind == EventDelete || e.Kind == EventExpire }

// An eventMaker turns the responses of one watch into events, across all its calls.
type eventMaker struct {
	wantsProgress bool
	allowsBehind  bool
	isCatchingUp  bool
	// shown has the live keys that the program has. It is nil if they are not known.
	shown map[string]bool
	// doubted has those of them that have yet to come anew.
	doubted map[string]bool
}

func newEventMaker(o options) *eventMaker {
	maker := &eventMaker{wantsProgress: o.progress, allowsBehind: o.allowBehind, isCatchingUp: true}
	if o.present || o.known != nil {
		maker.shown = map[string]bool{}
	}
	for _, key := range o.known {
		maker.shown[key] = true
	}
	return maker
}

// beginAnew notes that all live keys are about to come again.
func (m *eventMaker) beginAnew() {
	m.isCatchingUp = true
	m.doubted = make(map[string]bool, len(m.shown))
	for key := range m.shown {
		m.doubted[key] = true
	}
}

// isWhole reports whether a key that has not come by this response is gone.
func isWhole(response *pb.WatchResponse) bool {
	return response.Current && response.Incomplete == nil
}

// eventsOf returns the events of a response. If that is the first whole one, those of
// deletedKeys that have not come are gone too.
func (m *eventMaker) eventsOf(response *pb.WatchResponse, deletedKeys []string) []Event {
	var events []Event
	if response.StartsOver {
		m.beginAnew()
		if m.shown == nil {
			events = append(events, Event{Kind: EventReset})
		}
	}
	for _, message := range response.Events {
		event := Event{EventPut, itemOf(string(message.Key), message)}
		if message.Expired {
			event.Kind = EventExpire
		} else if message.Deleted {
			event.Kind = EventDelete
		}
		events = append(events, m.show(event))
	}
	if isWhole(response) {
		for _, key := range deletedKeys {
			if !m.shown[key] {
				m.doubted[key] = true
			}
		}
		for _, key := range sortedKeys(m.doubted) {
			events = append(events, m.show(Event{EventDelete, Item{Key: key}}))
		}
	}
	if m.isCatchingUp && (isWhole(response) || response.Current && m.allowsBehind) {
		m.isCatchingUp = false
		if m.wantsProgress {
			events = append(events, Event{Kind: EventCurrent})
		}
	}
	return events
}

func (m *eventMaker) show(event Event) Event {
	delete(m.doubted, event.Key)
	if event.Deleted() {
		delete(m.shown, event.Key)
	} else if m.shown != nil {
		m.shown[event.Key] = true
	}
	return event
}

func sortedKeys(set map[string]bool) []string {
	keys := make([]string, 0, len(set))
	for key := range set {
		keys = append(keys, key)
	}
	sort.Strings(keys)
	return keys
}
