//go:build long

package scenarios

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// An early start outlasts its client's token, and restarts of both nodes. No other client gains from that.
func TestEarlyStartOutlastsLogin(t *testing.T) {
	for name, restarts := range map[string]bool{"expiry": false, "upgrade": true} {
		t.Run(name, func(t *testing.T) { sim.Run(t, func(t *sim.T) { testLostLogin(t, restarts) }) })
	}
}

func testLostLogin(t testing.TB, restarts bool) {
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	content := make([]byte, 32<<20) // smaller layers do not start early
	check(rand.NewChaCha8([32]byte{}).Read(content))
	blob := fixture.TarOfFiles(t, 1, func(int) (string, []byte) { return "data", content })
	l, layer := testnet.Image{Blobs: []testnet.Blob{blob}}.Lay(t), digest.FromBytes(blob.Data)
	o, nodes := fixture.NewOrigin(t), newRelayingSite(t, 2, func(cfg *node.Config) { cfg.Early.Site = true })
	o.Push(l, "1")
	holder, n, tokens := nodes[0], nodes[1], o.RequireTokens()
	mirrorClient{holder, o, "Bearer " + tokens.Issue()}.wantImage(l)

	check(fixture.APIOf(n).SyncMounts(t.Context(), api.MountsReport{Snapshotter: true}))
	c := mirrorClient{n, o, "Bearer " + tokens.Issue()}
	_, manifest, err := c.do(http.MethodGet, c.url("manifests/1"))
	check(manifest, err)
	check(fixture.APIOf(n).MountChain(t.Context(), api.ChainRequest{Chain: layer.String()}))
	holder.Stop()
	tokens.ExpireAll()
	if restarts {
		n.Restart()
	}
	time.Sleep(time.Minute) // all approvals and permits in memory are too old
	othersGetNothing := func() {
		c.wantNothing(l)
		mirrorClient{n, o, ""}.wantNothing(l)
	}
	if othersGetNothing(); fixture.NewPuller(t, n).Has(layer) {
		t.Fatal("the layer arrived while the token was valid")
	}
	holder.Start().Connect(n)
	check(nil, fixture.APIOf(n).ReadPiece(t.Context(), api.PieceRequest{Digest: layer.String(), Piece: 100}))
	othersGetNothing()
	origins := n.Primary().Transfers.Origins
	testnet.Await(t, "the layer", func() bool { return origins.Of(layer) != nil })
	if got, want := fmt.Sprint(origins.Of(layer)), "[member client-login "+o.Host+"/org/app]"; got != want {
		t.Errorf("origins = %s, want %s", got, want)
	}
	othersGetNothing()
}
