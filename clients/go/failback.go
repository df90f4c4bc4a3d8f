package slipstream

import (
	"context"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	pb "slipstream/v1"
)

const (
	failbackInterval = 2 * time.Second
	// checkTimeout is how long each call of a check may take.
	checkTimeout = 3 * time.Second
	// settlingTime lies between two looks at a node, since one that has only just met its peers
	// does not know yet that it is behind.
	settlingTime = time.Second
	// relapseTime is how soon after a return a failure suggests a fault that no check shows.
	relapseTime      = time.Minute
	holdOffFactor    = 4
	holdOffMax       = 5 * time.Minute
	diskFreeBytesMin = 64 << 20
)

// A failbackSchedule says when a client checks whether it can return to an earlier endpoint.
// Checks do not overlap.
type failbackSchedule struct {
	isChecking bool
	dueAt      time.Time
	holdOff    time.Duration
	// returnedAt is zero if the client has left a node since its last return.
	returnedAt time.Time
}

// beginCheck reports whether a check is due. If so, the caller makes it and then calls endCheck.
func (s *failbackSchedule) beginCheck(now time.Time) bool {
	if s.isChecking || now.Before(s.dueAt) {
		return false
	}
	s.isChecking = true
	return true
}

func (s *failbackSchedule) endCheck(now time.Time) {
	s.isChecking = false
	if next := now.Add(failbackInterval); next.After(s.dueAt) {
		s.dueAt = next
	}
}

func (s *failbackSchedule) noteReturn(now time.Time) { s.returnedAt = now }

func (s *failbackSchedule) noteDeparture(now time.Time) {
	hasReturned := !s.returnedAt.IsZero()
	if hasReturned && now.Sub(s.returnedAt) < relapseTime {
		s.holdOff = shorter(s.holdOff*holdOffFactor, holdOffMax)
	} else if hasReturned || s.holdOff == 0 {
		s.holdOff = failbackInterval
	}
	s.returnedAt = time.Time{}
	s.dueAt = now.Add(s.holdOff)
}

// failBack returns to the first of the endpoints before current that is ready.
func (f *failover) failBack(current int) {
	isReady := make([]chan bool, current)
	for index := range isReady {
		isReady[index] = make(chan bool)
		go func(index int) { isReady[index] <- f.check(index) }(index)
	}
	for index := range isReady {
		if <-isReady[index] {
			f.returnTo(index)
		}
	}
	f.mutex.Lock()
	defer f.mutex.Unlock()
	f.failback.endCheck(time.Now())
}

func (f *failover) returnTo(index int) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if index < f.current {
		f.current = index
		f.failback.noteReturn(time.Now())
	}
}

// check reports whether the node at an endpoint would serve the client's calls without delay.
func (f *failover) check(index int) bool {
	conn, err := f.pool.hold(index)
	if err != nil {
		return false
	}
	defer f.pool.release(conn)
	ctx := f.pool.lifetime
	isWell, err := askIfWell(ctx, conn)
	if isWell {
		sleep(ctx, f.pool, settlingTime)
		isWell, err = askIfWell(ctx, conn)
	}
	if isWell {
		err = conn.wait(ctx, f.token.get(), checkTimeout)
	}
	if err != nil {
		f.review(conn, err)
	} else if !isWell {
		f.pool.renew(conn)
	}
	return isWell && err == nil
}

func askIfWell(ctx context.Context, conn *connection) (bool, *Error) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	var trailer metadata.MD
	admin := pb.NewAdminServiceClient(conn.channel)
	status, err := admin.Status(ctx, &pb.StatusRequest{}, grpc.Trailer(&trailer))
	if err != nil {
		return false, errorOfRPC(conn.endpoint, err, trailer)
	}
	// A node names no phase before its first epoch, and a system may not tell the size of a disk.
	phase := status.GetEpoch().GetPhase()
	isInPhase := phase == pb.MemberPhase_MEMBER_PHASE_UNSPECIFIED ||
		phase == pb.MemberPhase_MEMBER_PHASE_READY
	hasRoom := status.DiskBytes == 0 || status.DiskFreeBytes >= diskFreeBytesMin
	replication := status.GetReplication()
	isBehind := replication.GetVoteProblem() != "" || replication.GetCatchingUp()
	return isInPhase && hasRoom && !isBehind && replication.GetQuorumProblem() == "", nil
}
