package access

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

const hostedApp = fixture.GuestHost + "/app:1"

// newHost returns Alice's host, its image hostedApp, and a node that has never met either.
func newHost(t *sim.T) (world.GuestHost, *world.Image, *world.Member) {
	w := world.New(t)
	host := w.AddGuestHost(fixture.GuestHost, "203.0.113.2")
	return host, host.Author.Publish("app:1", 5000), w.Stranger()
}

func hasPath(part string) func(*http.Request) bool {
	return func(req *http.Request) bool { return strings.Contains(req.URL.Path, part) }
}

func fetch(t *sim.T, m *world.Member, target string) (api.Fetched, error) {
	return m.API().Fetch(t.Context(), api.FetchRequest{Target: target, Timeout: time.Minute}, nil)
}

func wantError(t *sim.T, what string, err, want error, words ...string) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Fatalf("%s: got %v, want %v", what, err, want)
	}
	fixture.WantWords(t, what, err.Error(), words...)
}

// A host that names an author is no plain registry while its proof fails, not even after a restart in an outage.
func TestUnknownHostGivesNoImage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		host, app, bob := newHost(t)
		mend := host.Refuse("its proof", http.StatusBadGateway, hasPath("/.well-known/"))
		_, err := fetch(t, bob, hostedApp)
		wantError(t, "fetch", err, api.ErrUnchecked, "/.well-known/dockchain answers 502")
		_, err = bob.API().Pin(t.Context(), api.PinRequest{Target: hostedApp}, nil)
		wantError(t, "pin", err, api.ErrUnchecked)
		bob.Pull(hostedApp).WantStatus(http.StatusBadGateway)
		mend()

		mend = host.Fail(http.StatusServiceUnavailable)
		bob.Restart()
		bob.Skopeo().Resolve(fixture.GuestHost + "/app@" + app.Root.Digest.String()).WantStatus(http.StatusBadGateway)
		mend()
		if got, err := fetch(t, bob, hostedApp); err != nil || got.Author != host.Author.Author() {
			t.Errorf("with a healthy host, fetch gives an image of %q, %v; want her release", got.Author, err)
		}
	})
}

// A denial of the proof or the log is an answer. It stands while the host fails, and ends after an hour.
func TestDefiniteAnswerMakesARegistry(t *testing.T) {
	for name, denial := range map[string]struct {
		path   string
		status int
	}{
		"proof": {"/.well-known/", http.StatusForbidden},
		"log":   {"/ledger/", http.StatusNotFound},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				host, _, bob := newHost(t)
				wantAuthor := func(when, want string) {
					t.Helper()
					if got, err := fetch(t, bob, hostedApp); err != nil || got.Author != want {
						t.Fatalf("%s: fetch gives an image of %q, %v; want %q", when, got.Author, err, want)
					}
				}
				mend := host.Refuse("its "+name, denial.status, hasPath(denial.path))
				wantAuthor("after a denial", "")
				mend()
				mend = host.Refuse("its "+name, http.StatusBadGateway, hasPath(denial.path))
				time.Sleep(time.Hour)
				bob.Restart()
				wantAuthor("while the host fails", "")
				mend()
				time.Sleep(time.Minute)
				wantAuthor("once it answers", host.Author.Author())
			})
		})
	}
}

// These are the records that version 2027-01-10 wrote after the check of a name, with its time.
const (
	failedCheck = `{"asked":%q,"problem":"it answers 502 Bad Gateway","failures":1}`
	deniedCheck = `{"asked":%[1]q,"answered":%[1]q,"problem":"it answers 404 Not Found","failures":1}`
)

// upgradeWith restarts m with such a record for name.
func upgradeWith(t *sim.T, m *world.Member, name, record string) {
	t.Helper()
	m.Restart() // so that it has nothing left to save
	value := fmt.Appendf(nil, record, time.Now().Add(-time.Minute).Format(time.RFC3339))
	if err := m.Node.Primary().Store.Storage().Update(func(tx kv.Txn) error { return tx.Set("claimed/"+name, value) }); err != nil {
		t.Fatal(err)
	}
	m.Restart()
}

func TestAnswerFromBeforeUpgradeStands(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		host, app, bob := newHost(t)
		upgradeWith(t, bob, host.Name, deniedCheck)
		host.Refuse("its proof", http.StatusBadGateway, hasPath("/.well-known/"))
		bob.Pull(hostedApp).WantImage(app)
	})
}

// Anybody can claim a registry, and revoke its images. That counts for nothing while the registry answers as one.
func TestStrangersClaimAfterUpgrade(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		l := newNamespaceLab(t)
		app := l.registry.Tag("app:1", l.ship("app:1", small(1)))
		if _, err := l.Author.API().Claim(t.Context(), api.ClaimRequest{Name: l.registry.Name}); err != nil {
			t.Fatal(err)
		}
		revoke(t, l.Author, app.Root.Digest.String())
		l.readLog()
		l.registry.Refuse("proofs", http.StatusBadGateway, hasPath("/.well-known/"))
		upgradeWith(t, l.bob, l.registry.Name, failedCheck)
		l.bob.Pull(app.Name).WantImage(app)
	})
}

// Version 2027-01-10 took a failed first contact for a plain registry, and cached her images as that registry's.
func TestImageCachedAsPlainObeysHerLog(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		host, app, bob := newHost(t)
		alice := host.Author
		tool := alice.Publish("tool:1", 5000)
		mend := host.Refuse("its proof", http.StatusForbidden, hasPath("/.well-known/"))
		bob.Pull(hostedApp).WantImage(app)
		bob.Pull(fixture.GuestHost + "/tool:1").WantImage(tool)
		mend()
		revoke(t, alice, app.Root.Digest.String())
		n := bob.Node.Primary()
		if err := n.Syncer.FetchFromHost(t.Context(), alice.Node.Primary().Me.ID, host.Name); err != nil { // as a peer would bring it
			t.Fatal(err)
		}
		host.Fail(http.StatusServiceUnavailable)
		upgradeWith(t, bob, host.Name, failedCheck)

		for _, name := range []string{hostedApp, fixture.GuestHost + "/app@" + app.Root.Digest.String()} {
			wantRevoked(t, bob, name)
		}
		bob.Pull(fixture.GuestHost + "/tool:1").WantImage(tool)
	})
}
