package slipstream

import "context"

// A withdrawal frees the key of a lock in the background, where no caller's context ends it.
type withdrawal struct {
	done chan struct{}
	err  *Error // It is set before done is closed.
}

func (l *Lock) withdraw(free func() *Error) *withdrawal {
	w := &withdrawal{done: make(chan struct{})}
	l.client.withdrawals.Store(l, w.done)
	go func() {
		w.err = free()
		l.client.withdrawals.Delete(l)
		close(w.done)
	}()
	return w
}

// awaitWithdrawals waits until the withdrawals of some locks have ended, or ctx is done.
func (c *Client) awaitWithdrawals(ctx context.Context, isAwaited func(*Lock) bool) {
	c.withdrawals.Range(func(l, done any) bool {
		if isAwaited(l.(*Lock)) {
			select {
			case <-done.(chan struct{}):
			case <-ctx.Done():
			}
		}
		return ctx.Err() == nil
	})
}
