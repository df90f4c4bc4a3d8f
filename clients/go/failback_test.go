package slipstream

import (
	"testing"
	"time"
)

func TestANodeThatFailsAfterEachReturnIsCheckedEverMoreRarely(t *testing.T) {
	var schedule failbackSchedule
	now := time.Now()
	for _, step := range []struct{ served, holdOff time.Duration }{
		{0, 2 * time.Second},
		{time.Second, 8 * time.Second},
		{time.Second, 32 * time.Second},
		{time.Second, 128 * time.Second},
		{time.Second, 5 * time.Minute},
		{time.Minute, 2 * time.Second},
	} {
		now = now.Add(step.served)
		schedule.noteDeparture(now)
		now = now.Add(step.holdOff)
		if schedule.beginCheck(now.Add(-time.Millisecond)) || !schedule.beginCheck(now) {
			t.Fatalf("the check is not due after just %v", step.holdOff)
		}
		if schedule.beginCheck(now) {
			t.Fatal("two checks overlap")
		}
		schedule.noteReturn(now)
		schedule.endCheck(now)
	}
}
