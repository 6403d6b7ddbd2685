package scenarios

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/forward"
	"github.com/dockchains/dockchain/reputation/runs"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// told is an endpoint that keeps what it is told.
type told struct {
	*httptest.Server
	mu   sync.Mutex
	all  []string
	down bool
}

func newTold(t testing.TB) *told {
	e := &told{}
	e.Server = sim.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		b, err := io.ReadAll(r.Body)
		e.mu.Lock()
		defer e.mu.Unlock()
		if e.down || err != nil || r.Header.Get("Signature") == "" {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		e.all = append(e.all, string(b))
	}))
	return e
}

func (e *told) lines() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.all)
}

// Endpoints are notified exactly once of a running revoked image, across restarts. An unreachable endpoint is retried.
func TestNewsReachesEndpoints(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		plain, events := newTold(t), newTold(t)
		events.down = true
		net := testnet.New(t, 2).Configure(func(i int, cfg *node.Config) {
			if i == 1 {
				cfg.News.Endpoints = []forward.Endpoint{
					{Name: "phone", URL: plain.URL, Format: "text"},
					{Name: "siem", URL: events.URL},
				}
			}
		}).Start().Connect().AwaitPeers(1)
		alice, bob := net.Node(0), net.Node(1)
		fixture.SetAlias(t, bob, alice, "alice")
		pub := alice.Publish("app:1.0", testnet.Image{Seed: 11, Layers: []int64{1000}})
		bob.Fetch("alice/app:1.0")
		start := runs.Event{At: time.Now(), Kind: runs.Container, Action: runs.Start, ID: "c1", Name: "web-1", Image: "app:1.0", Digest: pub.Digest}
		if err := bob.Primary().Journal.Append(t.Context(), []runs.Event{start}); err != nil {
			t.Fatal(err)
		}
		if _, err := alice.Primary().Signer.Revoke(t.Context(), api.RevokeRequest{Target: "me/app:1.0", Reason: "CVE-2026-1"}); err != nil {
			t.Fatal(err)
		}
		i := fixture.AwaitNews(t, bob, "a revoked image that runs", func(i api.NewsItem) bool { return len(i.RunsAs) > 0 })
		if d := cmp.Diff([]string{"web-1"}, i.RunsAs); d != "" || i.Text != `"CVE-2026-1"; runs here as web-1` {
			t.Errorf("it says %+v", i)
		}
		want := []string{"revoked: alice/app:1.0: \"CVE-2026-1\"; runs here as web-1 (dockchain search app)\n"}
		testnet.Await(t, "the endpoint to be told", func() bool { return len(plain.lines()) > 0 })

		bob.Restart()
		events.mu.Lock()
		events.down = false
		events.mu.Unlock()
		testnet.Await(t, "the endpoint that was away to be told", func() bool { return len(events.lines()) > 0 })
		if d := cmp.Diff(want, slices.Compact(plain.lines())); d != "" { // it may come twice, as the node was stopped
			t.Errorf("what the endpoint was told, -want +got\n%s", d)
		}
		if got := slices.Compact(events.lines()); len(got) != 1 || !strings.Contains(got[0], `"type":"com.github.dockchains.news.revoked","subject":"alice/app:1.0"`) {
			t.Errorf("the other endpoint was told %q", got)
		}

		c := api.NewLocalClient(bob.Handler())
		defer c.Close()
		if err := c.ReadNews(t.Context(), i.ID); err != nil {
			t.Fatal(err)
		}
		bob.Restart()
		if list := fixture.NewsOf(t, bob).News; len(list) != 1 || !list[0].Read {
			t.Errorf("after a restart, it was not read: %+v", list)
		}
	})
}
