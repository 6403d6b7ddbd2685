package scenarios

import (
	"net/http"
	"testing"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A refusal of layers outlasts a new manifest, a restart and an outage, by tag and by digest.
func TestThreatRefusedLayersInOutage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		m := newTeam(t, "alice", "bob")
		alice, bob := m.members[0], m.members[1]
		l := testnet.Image{Seed: 620, Layers: []int64{1 << 20}}.Lay(t)
		m.Push(l, "1")
		m.wantLogins()
		alice.Pull(m.name + ":1")
		alice.WantAllBlobs(m.name, l)
		m.says("bob", func(w http.ResponseWriter, r *http.Request) bool { return refuses(w, r, "/blobs/") })
		wantRefused := func(target string) {
			t.Helper()
			bob.Pull(target)
			if m.gets(1, l) == nil || bob.Has(fixture.LargestBlob(l)) {
				t.Fatalf("bob gets the layer of %s", target)
			}
		}
		wantRefused(m.name + ":1")
		bob.Pull(m.name + ":1")
		bob.Node.Restart().Connect(alice.Node)
		m.await()
		m.Server.Close()
		wantRefused(m.name + ":1")
		wantRefused(m.name + "@" + l.Root.Digest.String())
	})
}
