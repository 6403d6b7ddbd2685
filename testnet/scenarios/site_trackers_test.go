package scenarios

import (
	"slices"
	"sync"
	"testing"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A site that is large enough for trackers gets one copy of a private image, and keeps it from a member without a
// login. In an outage, its members find a public tag that only one of them knows, although that one has restarted.
func TestSiteWithTrackers(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const outsider = 7
		m := newTeam(t, append(slices.Repeat([]string{"ci"}, outsider), "")...)
		rollOut := func(name string, l *testnet.Layout) {
			var wg sync.WaitGroup
			for i, p := range m.members[:outsider] {
				wg.Go(func() {
					if _, err := p.Try(name + ":1"); err != nil {
						t.Errorf("member %d: %v", i, err)
						return
					}
					p.WantAllBlobs(name, l)
				})
			}
			wg.Wait()
		}

		private := testnet.Image{Seed: 650, Layers: []int64{1 << 20, 70_000}}.Lay(t)
		m.Push(private, "1")
		m.wantLogins()
		rollOut(m.name, private)
		for d, size := range private.Blobs {
			if sent := m.BytesSent(d); size > 10_000 && sent > size*11/10 {
				t.Errorf("the registry sent %d bytes of %s, which has %d", sent, d, size)
			}
			if isOfferedTo(t, m.members[outsider].Node, d) {
				t.Errorf("%s is offered to a member without a login", d)
			}
		}

		origin, public := fixture.NewOrigin(t), testnet.Image{Seed: 651, Layers: []int64{70_000}}.Lay(t)
		origin.Push(public, "1")
		name, holder := origin.Host+"/org/app", m.members[outsider]
		holder.Pull(name + ":1")
		holder.WantAllBlobs(name, public)
		holder.Node.Restart()
		for _, other := range m.members[:outsider] {
			holder.Node.Connect(other.Node)
		}
		m.await()
		origin.Server.Close()
		for _, p := range m.members[:outsider] {
			testnet.AwaitNil(t, "a member to resolve the tag", func() error {
				_, err := p.Try(name + ":1")
				return err
			})
		}
		rollOut(name, public)
	})
}
