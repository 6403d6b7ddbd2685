package scenarios

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation/runs"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A new node with another user's trust file and one link computes the same standing for an image, even while the
// reporting authors are offline.
func TestStandingByLink(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 4).Start().Connect().AwaitPeers(3)
		publisher, ann, dan := net.Node(0), net.Node(1), net.Node(2)
		old := fixture.Trust(t, net.Node(3), map[string]*testnet.Node{"ann": ann})
		pub := publisher.Publish("nginx:1", testnet.Image{Seed: 91, Layers: []int64{1000}})
		for _, n := range []*testnet.Node{ann, dan, old.Node} {
			n.AwaitSearch("nginx", pub.Digest)
		}
		target := pub.Author + "/nginx:1"
		if s := fixture.Standing(t, old.Node, target); s != nil {
			t.Errorf("before anybody spoke it stands %s", s)
		}
		endorse(t, ann, target)
		endorse(t, dan, target)
		awaitStanding(t, old.Node, target, "33  1 person")
		if _, err := ann.Primary().Rater.TrustJudgement(t.Context(), api.JudgementRequest{Author: fixture.AuthorID(t, dan), Until: time.Now().AddDate(0, 0, 30)}); err != nil {
			t.Fatal(err)
		}
		awaitStanding(t, old.Node, target, "38  2 people")
		testnet.Await(t, "search to tell it, too", func() bool {
			found := old.Search("nginx")
			return len(found) == 1 && found[0].Standing.String() == "38  2 people"
		})
		speakers := []string{fixture.AuthorID(t, ann), fixture.AuthorID(t, dan)}
		shown, err := publisher.Primary().Actions.Images.Show(t.Context(), target)
		if err != nil {
			t.Fatal(err)
		}
		infohash := regexp.MustCompile(`[0-9a-f]{40}`).FindString(shown.Magnet)
		said := func(n *testnet.Node) {
			t.Helper()
			for _, id := range speakers {
				testnet.AwaitNil(t, "the DHT to have what "+id+" says", func() error {
					_, err := n.Primary().Host.GetValue(t.Context(), "/opinion/"+infohash+"/"+id)
					return err
				})
			}
		}
		said(publisher)
		ann.Stop()
		dan.Stop()
		next := net.Add()
		file, err := os.ReadFile(filepath.Join(old.Home(), "trust.toml"))
		if err == nil {
			err = os.WriteFile(filepath.Join(next.Home(), "trust.toml"), file, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		next.Fetch(shown.Magnet)
		said(next)
		awaitStanding(t, next, shown.Magnet, "38  2 people")
		if s := fixture.Standing(t, next, shown.Magnet); s.Said[0].Who != "ann" || len(s.Said[1].VouchedBy) != 1 {
			t.Errorf("by whom: %+v", s.Said)
		}
	})
}

func awaitStanding(t testing.TB, n *testnet.Node, target, want string) {
	t.Helper()
	testnet.Await(t, "a standing of "+want, func() bool { return fixture.Standing(t, n, target).String() == want })
}

// ranFourWeeks has a node's journal say that a container ran on each day of the last four weeks that
// are over, and crashed on one.
func ranFourWeeks(t testing.TB, n *testnet.Node, of runs.Event) {
	t.Helper()
	from := ledger.ReportFrom(time.Now()).AddDate(0, 0, -ledger.ReportDays)
	var events []runs.Event
	for day := range ledger.ReportDays {
		begin, end := of, of
		begin.At, begin.Kind, begin.Action = from.AddDate(0, 0, day).Add(time.Hour), runs.Container, runs.Start
		end.At, end.Kind, end.Action, end.Class = begin.At.Add(time.Hour), runs.Container, runs.Die, runs.Clean
		if day == 3 {
			end.Class = runs.Crash
		}
		events = append(events, begin, end)
	}
	if err := n.Primary().Journal.Append(t.Context(), events); err != nil {
		t.Fatal(err)
	}
}

// On request, a node publishes reports about images from its journal for users who trust it, without host or container
// names.
func TestReportsAreShared(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 3).Start().Connect().AwaitPeers(2)
		publisher, ann := net.Node(0), net.Node(1)
		user := fixture.Trust(t, net.Node(2), map[string]*testnet.Node{"ann": ann})
		pub := publisher.Publish("nginx:1", testnet.Image{Seed: 92, Layers: []int64{1000}})
		ann.AwaitSearch("nginx", pub.Digest)
		user.AwaitSearch("nginx", pub.Digest)

		const secret = "secret-container"
		ranFourWeeks(t, ann, runs.Event{ID: secret, Name: secret, Image: "registry." + secret + "/nginx:1", Digest: pub.Digest})
		testnet.Await(t, "the journal to be counted", func() bool {
			r, err := ann.Primary().Rater.Reports(t.Context())
			return err == nil && !r.On && len(r.Reports) == 1
		})
		target := pub.Author + "/nginx:1"
		if s := fixture.Standing(t, user.Node, target); s != nil {
			t.Errorf("before it was shared it stands %s", s)
		}
		before, err := ann.Primary().Rater.Reports(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		r, err := ann.Primary().Rater.ShareReports(t.Context(), api.ReportsRequest{On: true})
		if err != nil || !r.On || len(r.Reports) != 1 {
			t.Fatalf("%+v, %v", r, err)
		}
		if r.Reports[0].Entry == 0 || r.Reports[0].Days != 28 || r.Reports[0].Bad != 1 {
			t.Errorf("signed %+v", r.Reports[0])
		}
		entry := r.Reports[0].Entry
		if r.Reports[0].Entry = 0; r.Reports[0] != before.Reports[0] {
			t.Errorf("signed %+v, and told before %+v", r.Reports[0], before.Reports[0])
		}
		e, err := ann.Primary().Actions.Logs.LogEntry(t.Context(), "me", entry)
		if err != nil || strings.Contains(e.About+string(e.Statement), secret) {
			t.Errorf("the entry has names: %+v, %v", e, err)
		}
		awaitStanding(t, user.Node, target, "45  1 person")
		if again, err := ann.Primary().Rater.ShareReports(t.Context(), api.ReportsRequest{On: true}); err != nil || again.Reports[0].Entry != entry {
			t.Errorf("asked for twice: %+v, %v; want the same entry", again, err)
		}
	})
}

// An upstream image shared by an unknown author gets its standing from trusted users' reports and signatures, as a
// release does. The standing survives a moved tag and a registry outage.
func TestStandingOfUpstreamImage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		old, next := testnet.Image{Seed: 93, Layers: []int64{1000}}.Lay(t), testnet.Image{Seed: 94, Layers: []int64{1000}}.Lay(t)
		o.Push(old, "1.0")
		net := fixture.DistantNodes(t, 4)
		stranger, ann, bob := net.Node(0), net.Node(1), net.Node(2)
		user := fixture.Trust(t, net.Node(3), map[string]*testnet.Node{"ann": ann, "bob": bob})
		repo := o.Host + "/org/app"
		first := fixture.Share(t, stranger, api.ShareRequest{Name: repo + ":1.0"})
		for _, n := range []*testnet.Node{ann, bob, user.Node} {
			fixture.AwaitLogApplied(t, n, stranger)
		}
		if s := fixture.Standing(t, user.Node, repo+":1.0"); s != nil {
			t.Errorf("before anybody spoke it stands %s", s)
		}
		ranFourWeeks(t, ann, runs.Event{ID: "public", Image: repo + ":1.0", Digest: first.Digest})
		ranFourWeeks(t, ann, runs.Event{ID: "private", Image: repo + "-private:1.0", Digest: next.Root.Digest.String()})
		testnet.Await(t, "the journal to be counted", func() bool {
			r, err := ann.Primary().Rater.Reports(t.Context())
			return err == nil && len(r.Reports) == 1 && r.Reports[0].Repo == repo && r.Reports[0].Author == "" && r.Reports[0].Days == ledger.ReportDays
		})
		r, err := ann.Primary().Rater.ShareReports(t.Context(), api.ReportsRequest{On: true})
		if err != nil || len(r.Reports) != 1 || r.Reports[0].Entry == 0 {
			t.Fatalf("signed %+v, %v", r, err)
		}
		awaitStanding(t, user.Node, repo+":1.0", "45  1 person")
		endorse(t, bob, repo+":1.0")
		const both = "56  2 people"
		awaitStanding(t, user.Node, repo+":1.0", both)
		infohash := regexp.MustCompile(`[0-9a-f]{40}`).FindString(first.Magnet)
		for _, n := range []*testnet.Node{ann, bob} {
			testnet.AwaitNil(t, "the DHT to have what "+n.String()+" says", func() error {
				_, err := stranger.Primary().Host.GetValue(t.Context(), "/opinion/"+infohash+"/"+fixture.AuthorID(t, n))
				return err
			})
		}

		o.Push(next, "1.0")
		second := fixture.Share(t, stranger, api.ShareRequest{Name: repo + ":1.0"})
		o.GoOffline()
		fixture.AwaitLogApplied(t, user.Node, stranger)
		s, err := user.Primary().Actions.Images.Show(t.Context(), repo+":1.0")
		if err != nil || s.Digest != second.Digest || s.Standing.String() != both || len(s.Standing.Said) != 2 || s.AuthorStanding != nil {
			t.Errorf("after the tag moved: %s stands %+v, %v", s.Digest, s.Standing, err)
		}
		if found := user.Search("app"); len(found) != 1 || found[0].Standing.String() != both {
			t.Errorf("search finds %+v", found)
		}
		all, err := user.Primary().Rater.Standings(t.Context(), repo)
		if err != nil || len(all.Repositories) != 1 || all.Repositories[0].Score != s.Standing.Score {
			t.Errorf("the repository: %+v, %v", all.Repositories, err)
		}
	})
}
