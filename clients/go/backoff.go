package slipstream

import (
	"context"
	"hash/maphash"
	"time"
)

const (
	pauseMin = 50 * time.Millisecond
	pauseMax = time.Second
)

// A backoff gives ever longer pauses, up to limit.
type backoff struct{ last, limit time.Duration }

// next returns a pause with jitter, so that clients do not return all at once.
func (b *backoff) next() time.Duration {
	b.last = shorter(longer(2*b.last, pauseMin), b.limit)
	return b.last - time.Duration(randomBelow(int(b.last/2)))
}

// randomBelow uses that a new Hash has a random seed. Before Go 1.20, math/rand gives every process
// the same numbers.
func randomBelow(limit int) int { return int(new(maphash.Hash).Sum64() % uint64(limit)) }

// sleep waits for so long, but no longer than until ctx is done or the client is closed.
func sleep(ctx context.Context, pool *pool, duration time.Duration) {
	timer := time.NewTimer(duration)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	case <-pool.lifetime.Done():
	}
}

func shorter(a, b time.Duration) time.Duration {
	if a < b {
		return a
	}
	return b
}

func longer(a, b time.Duration) time.Duration {
	if a > b {
		return a
	}
	return b
}
