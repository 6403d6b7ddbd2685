package scenarios

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// pullAsMirror reads an image as containerd does, whose mirror a node is, and gives its size.
func pullAsMirror(t testing.TB, n *testnet.Node, host string, l *testnet.Layout) (size int64) {
	t.Helper()
	return pullFrom(t, n, "org/app", "?ns="+host, l)
}

// pullReleased reads an image by the name that its author gave it.
func pullReleased(t testing.TB, n *testnet.Node, repo string, l *testnet.Layout) (size int64) {
	t.Helper()
	return pullFrom(t, n, repo, "", l)
}

func pullFrom(t testing.TB, n *testnet.Node, repo, query string, l *testnet.Layout) (size int64) {
	t.Helper()
	get := func(path string) {
		res, err := http.Get("http://" + n.Addresses().Registry + "/v2/" + repo + "/" + path + query)
		if err != nil {
			t.Error(err)
			return
		}
		defer res.Body.Close()
		got, err := io.Copy(io.Discard, res.Body)
		if size += got; err != nil || res.StatusCode != http.StatusOK {
			t.Errorf("%s: %s, %v", path, res.Status, err)
		}
	}
	get("manifests/1.0")
	for d := range l.Blobs {
		if d != l.Root.Digest {
			get("blobs/" + d.String())
		}
	}
	return size
}

// figuresOf are those of all nodes for a registry.
func figuresOf(t testing.TB, registry string, nodes ...*testnet.Node) (sum api.PullFigures, err error) {
	for _, n := range nodes {
		list, err := n.Primary().Transfers.Savings.Savings(t.Context(), api.FiguresRequest{})
		if err != nil || len(list) != 1 || list[0].Registry != registry {
			return sum, fmt.Errorf("%s has %+v, %w", n, list, err)
		}
		sum.Add(list[0].PullFigures)
	}
	return sum, nil
}

// The statistics of LAN peers match the bytes that the registry sent, and count the rest of their clients' traffic as
// saved.
func TestSavings(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 94, Layers: []int64{3 << 20, 70_000, 5000}}.Lay(t)
		o.Push(l, "1.0")
		net := testnet.New(t, 3).Start().Connect().AwaitPeers(2)
		nodes := []*testnet.Node{net.Node(0), net.Node(1), net.Node(2)}
		var mu sync.Mutex
		var got int64
		pull := func(n *testnet.Node) {
			size := pullAsMirror(t, n, o.Host, l)
			mu.Lock()
			defer mu.Unlock()
			got += size
		}
		var wg sync.WaitGroup
		for _, n := range nodes {
			wg.Go(func() { pull(n) })
		}
		wg.Wait()
		pull(nodes[0]) // cache hit
		same := func() error {
			var sent int64
			o.Set(func() {
				for path, n := range o.Bytes {
					if strings.Contains(path, "/blobs/") || strings.Contains(path, "/manifests/") {
						sent += n
					}
				}
			})
			f, err := figuresOf(t, o.Host, nodes...)
			if err == nil && (f.FromUpstream != sent || f.Saved != got-sent || f.Pulls != 4 || f.Asked < 1) {
				err = fmt.Errorf("%+v, where the registry sent %d bytes and clients got %d", f, sent, got)
			}
			return err
		}
		testnet.AwaitNil(t, "the statistics to say what the registry does", same)
		for _, n := range nodes {
			n.Restart()
		}
		if err := same(); err != nil {
			t.Errorf("after a restart: %v", err)
		}
		s, err := nodes[0].Primary().Status(t.Context())
		if err != nil || s.Today != nil && s.Today.Pulls != 2 { // nil: midnight went by
			t.Errorf("today it is %+v, %v", s.Today, err)
		}
	})
}
