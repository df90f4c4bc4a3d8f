//go:build linux

package slipstream

import (
	"bufio"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// These tests have what holds for Go alone. The scenarios of all libraries are in tests/clients.

const (
	// patience is generous, as the machine may be busy.
	patience = time.Minute
	// moment is for calls that have to use up their time.
	moment = time.Second
)

var background = context.Background()

// program returns a command for a program in the folder $SLIPSTREAM_BINARIES, such as bazel-bin.
func program(name string, arguments ...string) *exec.Cmd {
	return exec.Command(filepath.Join(os.Getenv("SLIPSTREAM_BINARIES"), name), arguments...)
}

// A node is a daemon that runs alone until the end of a test.
type node struct {
	t        *testing.T
	process  *os.Process
	endpoint string
}

func startNode(t *testing.T, host string, flags ...string) *node {
	t.Helper()
	flags = append(flags, "--node-name=n1", "--listen="+host+":0", "--data-dir="+t.TempDir())
	daemon := program("node/slipstreamd", flags...)
	output, err := daemon.StdoutPipe()
	must(t, err)
	must(t, daemon.Start())
	t.Cleanup(func() {
		must(t, daemon.Process.Kill())
		_ = daemon.Wait() // It tells of the kill.
	})
	line, err := bufio.NewReader(output).ReadString('\n')
	must(t, err)
	endpoint := strings.Fields(strings.TrimPrefix(line, "slipstreamd listening on "))[0]
	return &node{t, daemon.Process, strings.TrimSuffix(endpoint, ",")}
}

// freeze returns when all threads of the daemon have stopped.
func (n *node) freeze() {
	must(n.t, n.process.Signal(syscall.SIGSTOP))
	_, err := syscall.Wait4(n.process.Pid, nil, syscall.WUNTRACED, nil)
	must(n.t, err)
}

func (n *node) thaw() { must(n.t, n.process.Signal(syscall.SIGCONT)) }

// client returns a client that is connected to the node.
func (n *node) client() *Client {
	db := newClient(n.t, Config{Endpoints: []string{n.endpoint}})
	_, err := db.Get(background, "absent")
	wantKinds(n.t, err, ErrNotFound)
	return db
}

func newClient(t *testing.T, config Config) *Client {
	t.Helper()
	config.Timeout = patience
	db, err := New(config)
	must(t, err)
	t.Cleanup(func() { must(t, db.Close()) })
	return db
}

func within(t *testing.T, timeout time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(background, timeout)
	t.Cleanup(cancel)
	return ctx
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wantKinds checks that err is of these kinds, and of no other.
func wantKinds(t *testing.T, err error, kinds ...error) {
	t.Helper()
	isWanted := map[error]bool{}
	for _, kind := range kinds {
		isWanted[kind] = true
	}
	for _, kind := range []error{
		ErrNotFound, ErrConflict, ErrUnavailable, ErrOutcomeUnknown, ErrLockHeld, ErrLockLost,
		ErrClosed, context.Canceled, context.DeadlineExceeded,
	} {
		if errors.Is(err, kind) != isWanted[kind] {
			t.Errorf("errors.Is(%q, %q) = %t", err, kind, !isWanted[kind])
		}
	}
}

func wantReason(t *testing.T, err error, reason string) {
	t.Helper()
	var failure *Error
	if !errors.As(err, &failure) || failure.Reason != reason {
		t.Errorf("got %v, want the reason %s", err, reason)
	}
}

func receive[T any](t *testing.T, channel <-chan T) (received T, isOpen bool) {
	t.Helper()
	select {
	case received, isOpen = <-channel:
	case <-time.After(patience):
		t.Fatal("nothing has come through the channel")
	}
	return received, isOpen
}

func await(t *testing.T, what string, condition func() bool) {
	t.Helper()
	ticker := time.NewTicker(10 * time.Millisecond)
	defer ticker.Stop()
	for end := time.Now().Add(patience); !condition(); <-ticker.C {
		if time.Now().After(end) {
			t.Fatalf("not within %v: %s", patience, what)
		}
	}
}
