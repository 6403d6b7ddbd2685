package scenarios

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// refusedAtOnce wants a target to be refused long before its fetch has no time left.
func refusedAtOnce(t testing.TB, n *testnet.Node, what, target string, want error, says string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	_, err := n.Primary().Fetch(ctx, api.FetchRequest{Target: target}, nil)
	if !errors.Is(err, want) || errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), says) {
		t.Errorf("%s, %s: %v, want %v with %q", n, what, err, want, says)
	}
}

// A revoked image is refused at once with the author's reason, however it is requested. This holds whether or not the
// node stores the image or knows the author, and while the author is offline.
func TestRevokedIsRefusedAtOnce(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		publisher, holder := net.Node(0), net.Node(1)
		here := publisher.Publish("app:here", testnet.Image{Seed: 41, Layers: []int64{200 << 10}})
		away := publisher.Publish("app:away", testnet.Image{Seed: 42, Layers: []int64{200 << 10}})
		holder.Fetch(here.Magnet)
		for _, p := range []api.Published{here, away} {
			if _, err := publisher.Primary().Signer.Revoke(t.Context(), api.RevokeRequest{Target: p.Digest, Reason: "it has a hole"}); err != nil {
				t.Fatal(err)
			}
		}
		refuse := func(n *testnet.Node, when string) {
			t.Helper()
			for _, p := range []api.Published{here, away} {
				repo, tag, _ := strings.Cut(p.Ref, ":")
				repo = p.Author + "/" + repo[strings.Index(repo, "/")+1:]
				for what, target := range map[string]string{
					"tag": repo + ":" + tag, "digest": repo + "@" + p.Digest, "link": p.Magnet, "link without an author": testnet.BareMagnet(t, p.Magnet),
				} {
					refusedAtOnce(t, n, when+", "+what+" of "+tag, target, api.ErrRejected, `saying "it has a hole"`)
				}
			}
		}
		testnet.AwaitNil(t, "the holder to hear of it", func() error {
			v, err := holder.Primary().Verifier.VerifyImage(t.Context(), api.VerifyRequest{Target: away.Magnet}, nil)
			if err == nil && v.Verdict.Accepted {
				err = errors.New("it is accepted")
			}
			return err
		})
		refuse(holder, "knows the author")
		name := strings.Replace(here.Digest, ":", "-", 1)
		if _, err := holder.Primary().Seeder.TorrentFile(t.Context(), name); !errors.Is(err, api.ErrNotFound) || !strings.Contains(err.Error(), "it has a hole") {
			t.Errorf("the web seed says %v", err)
		}
		refuse(net.Add(publisher), "new")
		publisher.Stop()
		refuse(holder, "author away")
	})
}

// A digest that the author never released is refused at once, also by a new node that gets the log only meanwhile.
func TestWrongDigestIsRefusedAtOnce(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		p := net.Node(0).Publish("app:1", testnet.Image{Seed: 43, Layers: []int64{1000}})
		const none = "@sha256:0000000000000000000000000000000000000000000000000000000000000000"
		for _, n := range []*testnet.Node{net.Node(1), net.Add(net.Node(0))} {
			refusedAtOnce(t, n, "digest", p.Author+"/app"+none, api.ErrNotFound, "has no image")
		}
	})
}
