package slipstream

import (
	"time"

	"golang.org/x/sys/unix"
)

// leaseClock returns the time since some fixed moment. Unlike Go's monotonic clock, it goes on
// while the machine is suspended, as the clocks of the nodes do.
func leaseClock() time.Duration {
	var now unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &now); err != nil {
		panic("slipstream: every kernel that Go runs on has CLOCK_BOOTTIME, but: " + err.Error())
	}
	return time.Duration(now.Nano())
}
