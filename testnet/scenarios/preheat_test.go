package scenarios

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/site"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// newPreheatLab is a site of some machines, machine-0 and so on.
func newPreheatLab(t testing.TB, machines int, change func(i int, cfg *node.Config)) (*fixture.Origin, []fixture.Puller) {
	t.Helper()
	o, secret := fixture.NewOrigin(t), officeSecret(t)
	net := onOneLAN(testnet.New(t, machines).Configure(func(i int, cfg *node.Config) {
		cfg.Site = site.Config{Name: "office", SecretFile: secret, Machine: fmt.Sprint("machine-", i)}
		if change != nil {
			change(i, cfg)
		}
	}))
	all := make([]fixture.Puller, machines)
	for i, n := range net.Nodes() {
		all[i] = fixture.NewPuller(t, n)
	}
	for _, p := range all {
		testnet.Await(t, "the members of a site", func() bool { return p.Node.Primary().Site.Status().Members == machines-1 })
	}
	return o, all
}

// When preheat returns, every site member has the image or a reported reason why not. Two concurrent preheats download
// no more than one.
func TestPreheat(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const small, refusing = 3, 4
		o, m := newPreheatLab(t, 5, func(i int, cfg *node.Config) {
			switch i {
			case small:
				cfg.Storage.Quota = 1 << 20
			case refusing:
				cfg.Site.NoPreheat = true
			}
		})
		l := testnet.Image{Seed: 620, Layers: []int64{4 << 20, 70_000}}.Lay(t)
		o.Push(l, "1")
		name := o.Host + "/org/app:1"
		var wg sync.WaitGroup
		for i := range 2 {
			wg.Go(func() {
				got := m[i].Preheat(t.Context(), api.PreheatRequest{Images: []string{name}, Site: true})
				for j := range m {
					p := got[fmt.Sprint("machine-", j)]
					switch {
					case j == small && (p.State != api.FetchFailed || !strings.Contains(p.Why, "quota")):
						t.Errorf("a member without room: %+v", p)
					case j == refusing && (p.State != api.FetchFailed || !strings.Contains(p.Why, "--accept-preheat")):
						t.Errorf("a member that does not take part: %+v", p)
					case j < small && (p.State != api.FetchDone || p.Digest != l.Root.Digest.String() || !m[j].HasAll(l)):
						t.Errorf("member %d: %+v", j, p)
					}
				}
			})
		}
		wg.Wait()
		if sent := o.BytesSent(fixture.LargestBlob(l)); float64(sent) > 1.2*float64(4<<20) {
			t.Errorf("the registry sent %d bytes of a layer", sent)
		}
		o.Server.Close()
		for _, p := range m[:small] {
			if got := p.Pull(name); got.Root.Digest != l.Root.Digest {
				t.Errorf("with the registry away, a member pulls %s", got.Root.Digest)
			}
		}
	})
}

// Only the named members preheat. A member that leaves midway is reported, and the others continue.
func TestPreheatIsInterrupted(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o, m := newPreheatLab(t, 3, nil)
		l := testnet.Image{Seed: 621, Layers: []int64{8 << 20}}.Lay(t)
		o.Push(l, "1")
		o.Throttle(1 << 20)
		req := api.PreheatRequest{Images: []string{o.Host + "/org/app:1"}, Members: []string{"Machine-1"}}
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			m[0].Preheat(ctx, req)
		}()
		layer := fixture.LargestBlob(l)
		begun := func() bool { return o.BytesSent(layer) > 1<<20 }
		testnet.Await(t, "a member to fetch", begun)
		stop()
		<-ended
		if m[0].Has(l.Root.Digest) || m[2].Has(l.Root.Digest) {
			t.Error("it reaches others than those it names")
		}

		o.Throttle(4 << 20)
		gone := make(chan map[string]api.Preheated)
		go func() { gone <- m[0].Preheat(t.Context(), api.PreheatRequest{Images: req.Images, Site: true}) }()
		testnet.Await(t, "members to fetch", func() bool { return o.BytesSent(layer) > 3<<20 })
		m[2].Node.Stop()
		got := <-gone
		if p := got["machine-2"]; p.State != api.FetchFailed || !strings.Contains(p.Why, "does not answer") {
			t.Errorf("a member that left: %+v", p)
		}
		for _, i := range []int{0, 1} {
			if p := got[fmt.Sprint("machine-", i)]; p.State != api.FetchDone || !m[i].HasAll(l) {
				t.Errorf("member %d, where another one left: %+v", i, p)
			}
		}
	})
}
