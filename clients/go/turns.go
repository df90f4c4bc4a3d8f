package slipstream

import "time"

// turns says which endpoint a call asks next, and when: docs/internals/clients.md.
type turns struct {
	// headStart is how long an endpoint has before the next is asked too. Even behind silent ones,
	// the last has a third of the timeout.
	headStart time.Duration
	// waiting has the endpoints that are to be asked, in the order of their turns.
	waiting   []turn
	latest    int
	heldUntil time.Time
}

type turn struct {
	index  int
	dueAt  time.Time
	pauses backoff
}

func newTurns(first, count int, timeout time.Duration) turns {
	t := turns{headStart: timeout / 2, waiting: make([]turn, count)}
	if count > 2 {
		t.headStart = timeout / 3 * 2 / time.Duration(count-1)
	}
	for i := range t.waiting {
		t.waiting[i] = turn{index: (first + i) % count, pauses: backoff{limit: pauseMax}}
	}
	return t
}

func (t *turns) isEmpty() bool { return len(t.waiting) == 0 }

// dueIn returns the time until the next turn. Like take, it needs an endpoint that waits.
func (t *turns) dueIn() time.Duration {
	return longer(time.Until(t.heldUntil), time.Until(t.waiting[0].dueAt))
}

func (t *turns) take() turn {
	next := t.waiting[0]
	t.waiting, t.latest, t.heldUntil = t.waiting[1:], next.index, time.Now().Add(t.headStart)
	return next
}

// end notes a failure. Unless that lasts, the endpoint gets another turn after a pause.
func (t *turns) end(ended turn, verdict verdict) {
	if ended.index == t.latest {
		t.heldUntil = time.Now()
	}
	if !verdict.isLasting {
		ended.dueAt = time.Now().Add(ended.pauses.next())
		t.waiting = append(t.waiting, ended)
	}
}
