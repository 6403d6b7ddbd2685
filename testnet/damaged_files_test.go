package main_test

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/damage"
	"github.com/dockchains/dockchain/internal/damage/damagetest"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/people"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// A damagedFile is a kind of file in a data directory.
type damagedFile struct {
	pattern string
	// cache and author have the outcomes for a pure cache and for any other node. There is one letter for each of
	// flipped, zeroed, cut short, empty and missing:
	//
	//	.  the node works
	//	H  it works, and reports a loss
	//	R  it refuses to start, and names the way back
	//	N  H or R, depending on the bit
	//	?  any of these, depending on the bit
	cache, author string
}

var damagedFiles = map[string][]damagedFile{
	"records": {
		{"db/records/*.sst", "?HHHH", "?RRRR"},
		{"db/records/*.vlog", "HHHHH", "RRRRR"},
		{"db/records/*.mem", "HHHHH", "RRRRR"},
		{"db/records/MANIFEST", "HHHHH", "RRRRR"},
		{"db/records/KEYREGISTRY", "", "....."},
		{"db/records/DISCARD", "", "....."},
		{"db/committed", "", "....."},
		{"db/reserve", "", "....."},
		{"db/lock", ".....", ""},
		{"db/pure-cache", ".....", ""},
	},
	"keys": {
		{"peer.key", "?HHH.", "?RRR."},
		{"witness.key", "?HHH.", "?RRR."},
		{"registry.key", "HHHH.", "RRRR."},
		{"api.token", "?H.H.", "?R.R."},
		{"network", "RRRR.", ""},
		{"trust.toml", "RRRR.", ""},
		{"author/id", "RRRR.", ""},
		{"author/signing.key", "NRRR.", ""},
		{"author/next.key", "NRRR.", ""},
		{"author/work", ".....", ""},
	},
	"private": {
		{"networks/acme/invitation", "", "?RRRR"},
		{"networks/acme/db/format", "", "?R.R."},
		{"networks/acme/db/records/*.sst", "", "?RRRR"},
		{"networks/acme/called", "", "....."},
		{"networks/acme.layers", "", "....."},
	},
	"content": {
		{"blobs/sha256/*", ".....", ""},
		{"staging/fetch/*", ".....", ""},
		{"index/index_meta.json", ".....", ""},
		{"index/store/root.bolt", ".....", ""},
		{"index/store/*.zap", ".....", ""},
		{"links.json", ".....", ""},
		{"mainline", ".....", ""},
		{"journal/*/*.entries", "", "....."},
		{"tally", "", "....."},
	},
}

func TestThreatDamagedFiles(t *testing.T) {
	t.Parallel()
	for group, files := range damagedFiles {
		t.Run(group, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				n := newCrashedCache(t)
				for _, f := range files {
					n.try(t, f.pattern, f.cache)
				}
				n.becomeAuthor(t, group == "private")
				for _, f := range files {
					n.try(t, f.pattern, f.author)
				}
			})
		})
	}
}

// A crashedNode is stopped, and has a write-ahead log beside its tables.
type crashedNode struct {
	*world.Member
	w               *world.World
	intact          string // its data directory
	cached, partial *world.Image
	own             []*world.Image
	before          api.Status
}

func newCrashedCache(t *sim.T) *crashedNode {
	w := world.New(t)
	site := w.Site(2, world.NoSecret, world.ClientLogins)
	n := &crashedNode{Member: site[0], w: w, intact: site[0].Config.Home}
	n.cached, n.partial = w.Registry.Push("org/app:1", 50_000), w.Registry.Push("org/partial:1", 400_000)
	release := site[1].Publish("app:1", 100)
	n.Skopeo().Pull(release.Name).WantImage(release)
	site[1].Stop()
	wantNoError(t, os.WriteFile(filepath.Join(n.intact, "trust.toml"), []byte("people=[]\n"), 0o600))
	n.Restart()
	n.Pull(n.cached.Name).WantImage(n.cached)
	n.before = nodeStatus(t, n.Member)
	defer w.Registry.Throttle(100_000)()
	pull := n.StartPull(n.partial.Name)
	time.Sleep(3 * time.Second)
	n.Kill()
	pull.HangUp()
	return n
}

func (n *crashedNode) becomeAuthor(t *sim.T, withNetwork bool) {
	n.Config.Home = n.intact
	n.Start()
	if withNetwork {
		wantNoError(t, onlyError(n.API().AddNetwork(t.Context(), api.NetworkRequest{Name: "acme"})))
		n.own = append(n.own, n.Push("acme/team/app:1", n.w.Registry.Push("org/secret:1", 5000)))
	}
	n.own = append(n.own, n.Publish("own:1", 200))
	wantNoError(t, n.Node.Journal().Append(t.Context(), ran(0, 5)))
	time.Sleep(time.Second)
	n.Restart()
	n.own = append(n.own, n.Push("team/app:1", n.w.Registry.Push("org/source:1", 300)))
	n.Kill()
}

// try damages a file in each way, and compares the outcomes with want.
func (n *crashedNode) try(t *sim.T, pattern, want string) {
	for i, way := range damagetest.Ways()[:len(want)] {
		n.w.Logf("%s is %s", pattern, way)
		n.Config.Home = damagetest.Copy(t, n.intact)
		path := damagetest.Largest(t, n.Config.Home, pattern)
		damagetest.Apply(t, way, path)
		before, _ := os.ReadFile(path)
		got, err := n.outcome(t, pattern)
		allowed := strings.NewReplacer("N", "HR", "?", ".HR").Replace(want[i : i+1])
		if strings.IndexByte(allowed, got) < 0 {
			t.Errorf("%s is %s: got %c, want %c: %v", pattern, way, got, want[i], err)
		}
		mustStay := got == 'R' || slices.Contains([]string{"trust.toml", "author/signing.key", "author/next.key"}, pattern)
		if after, _ := os.ReadFile(path); mustStay && !bytes.Equal(before, after) {
			t.Errorf("%s is %s, and the node has changed it", pattern, way)
		}
		wantNoError(t, os.RemoveAll(n.Config.Home))
	}
}

func (n *crashedNode) outcome(t *sim.T, pattern string) (byte, error) {
	if err := n.TryStart(); err != nil {
		_, aside := os.Stat(filepath.Join(n.Config.Home, "db", "records", "damaged"))
		hasFix := damage.In(err) != nil && damage.In(err).Fix != "" || errors.Is(err, people.ErrBadFile)
		if !hasFix || !errors.Is(aside, fs.ErrNotExist) {
			return '!', err
		}
		return 'R', err
	}
	defer n.Stop()
	switch folder, _, _ := strings.Cut(pattern, "/"); folder {
	case "blobs": // the first client may be the one that notices
		n.Pull(n.cached.Name)
		time.Sleep(time.Minute)
	case "networks":
		if _, err := n.API().In("acme").Status(t.Context()); err != nil {
			return 'R', err
		}
	case "staging":
		n.Pull(n.partial.Name).WantImage(n.partial)
	}
	n.Pull(n.cached.Name).WantImage(n.cached)
	collectNow(t, n.Member)
	for _, img := range n.own {
		n.Skopeo().Pull(img.Name).WantImage(img)
	}
	status := nodeStatus(t, n.Member)
	switch {
	case status.Author != n.before.Author || status.Network != n.before.Network:
		return '!', errors.New("it has another author or network")
	case status.Lost != "":
		return 'H', nil
	}
	return '.', nil
}

func wantNoError(t *sim.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func nodeStatus(t *sim.T, m *world.Member) api.Status {
	t.Helper()
	status, err := m.API().Status(t.Context())
	wantNoError(t, err)
	return status
}

func collectNow(t *sim.T, m *world.Member) {
	t.Helper()
	_, err := m.API().Collect(t.Context(), api.CollectRequest{Grace: new(time.Duration)}, nil)
	wantNoError(t, err)
}
