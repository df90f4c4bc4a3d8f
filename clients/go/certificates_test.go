//go:build linux

package slipstream

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// An authority makes certificates in a folder of its own.
type authority struct {
	t      *testing.T
	folder string
}

// newAuthority makes the directories "n1" of a node and "app" of a client.
func newAuthority(t *testing.T) authority {
	a := authority{t, t.TempDir()}
	a.cert("init")
	a.cert("node", "n1", "--host=n1", "--out="+a.path("n1"))
	a.cert("client", "app", "--role=writer", "--out="+a.path("app"))
	return a
}

func (a authority) path(name string) string { return filepath.Join(a.folder, name) }

func (a authority) cert(arguments ...string) {
	arguments = append([]string{"cert"}, append(arguments, "--ca-dir="+a.path("ca"))...)
	if output, err := program("cli/slipctl", arguments...).CombinedOutput(); err != nil {
		a.t.Fatalf("%v: %s", err, output)
	}
}

func (a authority) read(name string) string {
	content, err := os.ReadFile(a.path(name))
	must(a.t, err)
	return string(content)
}

func (a authority) write(name, content string) {
	must(a.t, os.WriteFile(a.path(name), []byte(content), 0o600))
}

// start returns a client of a new node.
func (a authority) start(host string) *Client {
	node := startNode(a.t, host, "--tls-dir="+a.path("n1"))
	return newClient(a.t, Config{Endpoints: []string{node.endpoint}, TLSDir: a.path("app")})
}

func awaitDisbelief(t *testing.T, db *Client, why string) {
	t.Helper()
	await(t, "the node is refused because of "+why, func() bool {
		return strings.Contains(errorOf(db.Get(within(t, 3*moment), "k")).Error(), why)
	})
}

func TestANodeIsNotBelievedAtAnAddressThatItsCertificateLacks(t *testing.T) {
	awaitDisbelief(t, newAuthority(t).start("127.0.0.2"), "not 127.0.0.2")
}

func TestARunningClientLeavesANodeThatIsRevoked(t *testing.T) {
	a := newAuthority(t)
	a.cert("client", "other", "--role=writer", "--out="+a.path("other"))
	a.cert("revoke", "other")
	a.write("app/revoked.crl", a.read("ca/revoked.crl"))
	db := a.start("127.0.0.1")
	wantKinds(t, errorOf(db.Get(background, "k")), ErrNotFound)
	a.cert("revoke", "n1")
	a.write("app/revoked.crl", a.read("ca/revoked.crl"))
	awaitDisbelief(t, db, "certificate is revoked")
}

func TestAnAuthorityNeedsNoListBecauseAnotherHasOne(t *testing.T) {
	a, old := newAuthority(t), newAuthority(t)
	old.cert("revoke", "n1")
	a.write("app/revoked.crl", old.read("ca/revoked.crl"))
	a.write("app/ca.crt", a.read("app/ca.crt")+old.read("app/ca.crt"))
	wantKinds(t, errorOf(a.start("127.0.0.1").Get(background, "k")), ErrNotFound)
}

func TestFilesThatDoNotFitAreRefusedAtTheStartAndPassedOverLater(t *testing.T) {
	a := newAuthority(t)
	db := a.start("127.0.0.1")
	for name, content := range map[string]string{
		"app/ca.crt": "", "app/tls.key": a.read("n1/tls.key"), "app/revoked.crl": "no list",
	} {
		a.write("app/revoked.crl", "")
		good := a.read(name)
		a.write(name, content)
		_, err := New(Config{Endpoints: db.pool.endpoints, TLSDir: a.path("app")})
		wantReason(t, err, "TLS_FILES")

		conn, failure := db.pool.hold(0)
		must(t, orNil(failure))
		db.pool.drop(conn)
		db.pool.refreshTLS(conn)
		db.pool.release(conn)
		wantKinds(t, errorOf(db.Get(background, "k")), ErrNotFound)
		a.write(name, good)
	}
}
