//go:build !linux

package slipstream

import (
	"sync"
	"time"
)

var leaseTime struct {
	sync.Mutex
	readAt  time.Time
	elapsed time.Duration
}

// leaseClock returns the time since some fixed moment. Go's monotonic clock may stop while the
// machine is suspended, and the wall clock may be set back. So between two readings, the one that
// has gone further counts.
func leaseClock() time.Duration {
	leaseTime.Lock()
	defer leaseTime.Unlock()
	now := time.Now()
	if last := leaseTime.readAt; !last.IsZero() {
		step := now.Sub(last)
		// Round(0) leaves only the wall clock. It may be coarse, so a small lead means nothing.
		if wallStep := now.Round(0).Sub(last.Round(0)); wallStep > step+time.Millisecond {
			step = wallStep
		}
		leaseTime.elapsed += step
	}
	leaseTime.readAt = now
	return leaseTime.elapsed
}
