package scenarios

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// finds wants a search to find these images, by digests, on two pages that fit together.
func finds(t testing.TB, c *api.Client, req api.SearchRequest, want ...string) {
	t.Helper()
	slices.Sort(want)
	var got []string
	for page := range 2 {
		req.Limit = (len(want) + 1) / 2
		req.Offset = page * req.Limit
		found, total, err := c.Search(t.Context(), req)
		if err != nil || total != len(want) {
			t.Errorf("%+v finds %d images and not %d: %v", req, total, len(want), err)
		}
		for _, f := range found {
			got = append(got, f.Digest)
		}
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Errorf("%+v finds %v, not %v", req, got, want)
	}
}

// Search results show the user's relation to each signer, and can be filtered to trusted authors or local images.
func TestSigners(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		others := testnet.Image{Seed: 950, Layers: []int64{5000}}.Lay(t)
		o.Push(others, "1.0")
		net := fixture.DistantNodes(t, 4)
		reader, alice, dalia, stranger := net.Node(0), net.Node(1), net.Node(2), net.Node(3)
		digests := map[string]string{"": others.Root.Digest.String()}
		for i, signer := range []string{"me", "trusted", "named", "stranger"} {
			digests[signer] = net.Node(i).PublishLayout("app:1.0", fixture.MultiPlatformImage(951+uint64(i)).Lay(t)).Digest
		}
		fixture.Share(t, alice, api.ShareRequest{Name: o.Host + "/org/app:1.0"})
		for _, n := range []*testnet.Node{alice, dalia, stranger} {
			fixture.AwaitLogApplied(t, reader, n)
		}
		fixture.SetAlias(t, reader, dalia, "dalia")
		_, c := fixture.FetchQueueOf(t, reader)
		if _, err := c.Trust(t.Context(), api.TrustRequest{Name: "alice", Keys: []string{fixture.AuthorID(t, alice)}}); err != nil {
			t.Fatal(err)
		}

		found, _, err := c.Search(t.Context(), api.SearchRequest{Query: "app"})
		signers := map[string]string{}
		for _, f := range found {
			signers[f.Signer] = f.Digest
			if s, err := c.Show(t.Context(), f.Ref); err != nil || s.Signer != f.Signer {
				t.Errorf("%s is shown as signed by %q, and found as by %q: %v", f.Ref, s.Signer, f.Signer, err)
			}
		}
		if err != nil || len(found) != len(digests) || !maps.Equal(signers, digests) {
			t.Errorf("signers are %v, not %v: %v", signers, digests, err)
		}

		trusted, here := api.SearchRequest{Signer: "trusted"}, api.SearchRequest{Local: true}
		finds(t, c, trusted, digests["me"], digests["trusted"])
		finds(t, c, here, digests["me"])
		if _, err := fixture.FetchPlatform(t, reader, "dalia/app:1.0", "linux/arm64", ""); err != nil {
			t.Fatal(err)
		}
		reader.Fetch(alice.Search("org")[0].Magnet)
		finds(t, c, here, digests["me"], digests["named"], digests[""])
		here.Platform = "linux/amd64"
		finds(t, c, here, digests["me"], digests[""])
		here = api.SearchRequest{Query: "app", Local: true, Signer: "trusted"}
		finds(t, c, here, digests["me"])
		if signer := fixture.ImageOn(t, reader, digests["named"]).Signer; signer != "named" {
			t.Errorf("among the images here, dalia's is signed by %q", signer)
		}
		if _, _, err := c.Search(t.Context(), api.SearchRequest{Signer: "alice"}); !errors.Is(err, api.ErrBadRequest) {
			t.Errorf("a wrong signer is answered with %v", err)
		}

		peers, err := c.Peers(t.Context())
		if i := slices.IndexFunc(peers, func(p api.PeerStatus) bool { return p.ID == dalia.ID().String() }); err != nil || i < 0 || peers[i].BytesFrom < 1<<20 {
			t.Errorf("dalia gave a layer of 1 MiB, and the peers are %+v, %v", peers, err)
		}
	})
}

// daysAreTheirPulls wants what peers gave on each day to be the sum over its pulls, and gives all
// of it.
func daysAreTheirPulls(t testing.TB, n *testnet.Node) (sum int64) {
	t.Helper()
	_, c := fixture.FetchQueueOf(t, n)
	testnet.AwaitNil(t, "the figures of the days to agree with their pulls", func() error {
		pulls, err := c.Pulls(t.Context(), api.PullsRequest{})
		if err != nil {
			return err
		}
		byPulls, byDays := map[string]int64{}, map[string]int64{}
		for _, p := range pulls {
			if p.State == "running" {
				return fmt.Errorf("%s is still on its way", p.Name)
			}
			byPulls[p.Started.Format("2006-01-02")] += p.FromPeers
		}
		days, err := c.Savings(t.Context(), api.FiguresRequest{Daily: true})
		sum = 0
		for _, d := range days {
			byDays[d.Day] += d.FromPeers
			sum += d.FromPeers
		}
		if err == nil && !maps.Equal(byPulls, byDays) {
			err = fmt.Errorf("the days have %v, and their pulls %v", byDays, byPulls)
		}
		return err
	})
	return sum
}

// Bytes from peers, for releases and upstream images, are counted once in the daily statistics.
func TestDailyStatsMatchPulls(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		third, released := testnet.Image{Seed: 960, Layers: []int64{2 << 20}}.Lay(t), testnet.Image{Seed: 961, Layers: []int64{3 << 20}}.Lay(t)
		o.Push(third, "1.0")
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		giver, n := net.Node(0), net.Node(1)
		pub := giver.PublishLayout("app:1.0", released)
		fixture.AwaitLogApplied(t, n, giver)
		pullAsMirror(t, giver, o.Host, third)
		first := int64(0)
		for _, again := range []bool{false, true} {
			pullAsMirror(t, n, o.Host, third)
			pullReleased(t, n, pub.Author+"/app", released)
			if got := daysAreTheirPulls(t, n); got < 5<<20 || again && got != first {
				t.Errorf("peers gave %d bytes, and at first %d", got, first)
			} else {
				first = got
			}
			n.Restart()
			if got := daysAreTheirPulls(t, n); got != first {
				t.Errorf("after a restart it is %d bytes, not %d", got, first)
			}
		}
	})
}
