package scenarios

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// TestKeysChangeWhilePublishing rotates keys between and during releases. All nodes accept every release under the
// original author id, also after a restart.
func TestKeysChangeWhilePublishing(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 3).Start().Connect().AwaitPeers(2)
		author := net.Node(0)
		before, err := author.Primary().Signer.Author(t.Context(), authorlog.SelfAuthor)
		if err != nil {
			t.Fatal(err)
		}
		var wg sync.WaitGroup
		for i := range 3 {
			layout := testnet.Image{Seed: uint64(700 + i), Layers: []int64{10 << 10}}.Lay(t)
			wg.Go(func() { author.PublishLayout(fmt.Sprintf("app:%d", i), layout) })
			wg.Go(func() {
				if _, err := author.Primary().Actions.Keys.RotateKeys(t.Context()); err != nil {
					t.Errorf("rotating: %v", err)
				}
			})
		}
		wg.Wait()
		author.Restart()
		for _, other := range net.Nodes()[1:] {
			other.Connect(author)
		}
		author.Publish("app:after", testnet.Image{Seed: 710, Layers: []int64{10 << 10}})

		want, err := author.Primary().Actions.Logs.Log(t.Context(), api.LogRequest{Author: authorlog.SelfAuthor})
		if err != nil {
			t.Fatal(err)
		}
		if want.Size != 11 || want.Author != before.Author { // inception, 4 releases, 3 rotations of 2 entries
			t.Errorf("%d entries of %s, want 11 of %s", want.Size, want.Author, before.Author)
		}
		for _, nd := range net.Nodes() {
			testnet.AwaitNil(t, nd.String()+" to have the log", func() error {
				got, err := nd.Primary().Actions.Logs.Log(t.Context(), api.LogRequest{Author: before.Author})
				if err == nil && got.Root != want.Root {
					err = fmt.Errorf("it has %d entries of %d", got.Size, want.Size)
				}
				return err
			})
			for _, tag := range []string{"0", "1", "2", "after"} {
				testnet.AwaitNil(t, nd.String()+" to accept app:"+tag, func() error {
					v, err := nd.Primary().Verifier.VerifyImage(t.Context(), api.VerifyRequest{Target: before.Author + "/app:" + tag}, nil)
					if err == nil && !v.Verdict.Accepted {
						err = fmt.Errorf("%+v", v.Verdict)
					}
					return err
				})
			}
		}
		after, err := author.Primary().Signer.Author(t.Context(), authorlog.SelfAuthor)
		if err != nil || !after.CanSign || after.Keys[0] == before.Keys[0] {
			t.Errorf("after rotations: %+v, %v", after, err)
		}
	})
}

// Once a known image is revoked, no node accepts it or issues a new proof for it.
func TestRevocationReachesEverybody(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 4).Start().Connect().AwaitPeers(3)
		author := net.Node(0)
		pub := author.Publish("weather:1.0", testnet.Image{Seed: 720, Layers: []int64{10 << 10}, Title: "Weather station"})
		for _, nd := range net.Nodes()[1:] {
			nd.AwaitSearch("weather station", pub.Digest)
		}
		if _, err := author.Primary().Signer.Revoke(t.Context(), api.RevokeRequest{Target: pub.Digest, Reason: "rain"}); err != nil {
			t.Fatal(err)
		}
		name := pub.Author + "/weather:1.0"
		for _, nd := range net.Nodes() {
			testnet.AwaitNil(t, nd.String()+" to refuse it", func() error {
				v, err := nd.Primary().Verifier.VerifyImage(t.Context(), api.VerifyRequest{Target: name}, nil)
				if err == nil && v.Verdict.Accepted {
					err = errors.New("accepted")
				}
				return err
			})
			if p, err := nd.Primary().Actions.Logs.ProveRelease(t.Context(), name); err == nil {
				t.Errorf("%s proves %+v", nd, p)
			}
			testnet.AwaitNil(t, nd.String()+" not to find it", func() error { return findsNone(t.Context(), nd, "weather station") })
		}
		author.Restart()
		if err := findsNone(t.Context(), author, "weather station"); err != nil {
			t.Errorf("after a restart: %v", err)
		}
		if _, err := author.Primary().Catalog.RebuildIndex(t.Context(), nil); err != nil {
			t.Fatal(err)
		}
		if err := findsNone(t.Context(), author, "weather station"); err != nil {
			t.Errorf("after a rebuild: %v", err)
		}
		for _, nd := range net.Nodes()[1:] {
			nd.Connect(author)
		}
		again := author.Publish("weather:1.0", testnet.Image{Seed: 721, Layers: []int64{10 << 10}, Title: "Weather station"})
		for _, nd := range net.Nodes() {
			nd.AwaitSearch("weather station", again.Digest)
		}
	})
}

func findsNone(ctx context.Context, nd *testnet.Node, query string) error {
	found, total, err := api.NewLocalClient(nd.Handler()).Search(ctx, api.SearchRequest{Query: query})
	if err == nil && (len(found) > 0 || total > 0) {
		err = fmt.Errorf("%d found: %+v", total, found)
	}
	return err
}
