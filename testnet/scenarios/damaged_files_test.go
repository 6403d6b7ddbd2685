//go:build long

package scenarios

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store/damage"
	"github.com/dockchains/dockchain/node/store/damage/damagetest"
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

// damagedFiles lacks the files that need real sockets or mounts: ports.json, mainline.nodes, guests/ and chunks/tars/.
// Their packages damage or fuzz them.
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
		{"author/first-entry", ".....", ""},
		{"author/work", ".....", ""},
	},
	"private": {
		{"networks/acme/invitation", "", "?RRRR"},
		{"networks/acme/db/format", "", "?R.R."},
		{"networks/acme/db/records/*.sst", "", "?RRRR"},
		{"networks/acme/called", "", "....."},
		{"networks/acme/port", "", "?R?R."},
		{"networks/acme.layers", "", "....."},
	},
	"content": {
		{"blobs/sha256/*", ".....", ""},
		{"staging/fetch/*", ".....", ""},
		{"staging/unsynced/*", ".....", ""},
		{"db/unsynced-origins", ".....", ""},
		{"db/unsynced-records", ".....", ""},
		{"index/index_meta.json", ".....", ""},
		{"index/store/root.bolt", ".....", ""},
		{"index/store/*.zap", ".....", ""},
		{"links.json", ".....", ""},
		{"mainline", ".....", ""},
		{"journal/*/*.entries", "", "....."},
		{"tally", "", "....."},
	},
	"documents": {
		{"sealed/*", "", "....."},
		{"talk/*", "", "....."},
		{"author/reader.key", "", "HHHHH"},
		{"chunks/sha256-*", "", "....."},
		{"journal-copies/*/*/*/*.entries", "", "....."},
		{"journal-copies/*/*/*/checkpoint", "", "....."},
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
				n.becomeAuthor(t, group)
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
	peer            *world.Member
	sealed          api.OpenRequest
	chunked         *world.Image
}

func newCrashedCache(t *sim.T) *crashedNode {
	w := world.New(t)
	site := w.Site(2, world.NoSecret, world.ClientLogins)
	n := &crashedNode{Member: site[0], peer: site[1], w: w, intact: site[0].Config.Home}
	n.cached, n.partial = w.Registry.Push("org/app:1", 50_000), w.Registry.Push("org/partial:1", 400_000)
	release := site[1].Publish("app:1", 100)
	n.Skopeo().Pull(release.Name).WantImage(release)
	site[1].Stop()
	wantNoError(t, os.WriteFile(filepath.Join(n.intact, "trust.toml"), []byte("people=[]\n"), 0o600))
	n.Restart()
	n.Pull(n.cached.Name).WantImage(n.cached)
	time.Sleep(2 * time.Second) // until its files are synced
	n.before = nodeStatus(t, n.Member)
	defer w.Registry.Throttle(100_000)()
	pull := n.StartPull(n.partial.Name)
	time.Sleep(3 * time.Second)
	n.Kill()
	pull.HangUp()
	return n
}

func (n *crashedNode) becomeAuthor(t *sim.T, group string) {
	n.Config.Home = n.intact
	n.Start()
	if group == "private" {
		wantNoError(t, onlyError(n.API().AddNetwork(t.Context(), api.NetworkRequest{Name: "acme"})))
		n.own = append(n.own, n.Push("acme/team/app:1", n.w.Registry.Push("org/secret:1", 5000)))
	}
	n.own = append(n.own, n.Publish("own:1", 200))
	if group == "documents" {
		n.exchangeDocuments(t)
	}
	wantNoError(t, n.Node.Primary().Journal.Append(t.Context(), ran(0, 5)))
	time.Sleep(time.Second)
	n.Restart()
	n.own = append(n.own, n.Push("team/app:1", n.w.Registry.Push("org/source:1", 300)))
	n.Kill()
}

// exchangeDocuments leaves the peer running, with the originals.
func (n *crashedNode) exchangeDocuments(t *sim.T) {
	n.peer.Config.JournalCopy = []string{n.Node.Primary().Host.ID().String()}
	n.peer.Start()
	ctx, peer := t.Context(), n.peer.API()
	wantNoError(t, n.API().SetAlias(ctx, api.Alias{Name: "peer", Author: nodeStatus(t, n.peer).Author}))
	wantNoError(t, onlyError(n.API().ReaderKey(ctx, api.ReaderKeyRequest{})))
	n.peer.AwaitLog(n.Member)
	secret := api.AttestRequest{Target: "me/app:1", PredicateType: "https://example.com/a", Predicate: []byte(`{"a":1}`)}
	said, err := peer.Seal(ctx, api.SealRequest{AttestRequest: secret, For: []string{n.before.Author}})
	wantNoError(t, err)
	n.sealed = api.OpenRequest{Author: "peer", Entry: said.Entry}
	wantNoError(t, onlyError(peer.Say(ctx, api.SayRequest{Repo: n.before.Author + "/own", Text: "Does it run?"})))
	wantNoError(t, n.peer.Node.Primary().Journal.Append(ctx, ran(0, 5)))
	n.chunked = n.PublishImage("tar:1", n.w.BuildTar().Layout)
	wantNoError(t, n.readDocuments(t))
}

func (n *crashedNode) readDocuments(t *sim.T) error {
	time.Sleep(3 * time.Minute) // until the peer has offered its journal again
	ctx := t.Context()
	if got, err := n.API().Threads(ctx, api.TalkRequest{Repo: "me/own"}); !strings.Contains(fmt.Sprint(got), "it run?") {
		t.Errorf("the question is gone: %+v, %v", got, err)
	}
	if got, err := n.API().AllJournals(ctx, api.JournalRequest{}); len(got.Entries) < 5*len(n.own) {
		t.Errorf("the journals have %d entries: %v", len(got.Entries), err)
	}
	if !slices.Contains(n.peer.ProbePeer(n.Member, n.chunked), world.Delta) {
		t.Error("it serves no chunk list")
	}
	return onlyError(n.API().Open(ctx, n.sealed))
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
		mustStay := got == 'R' || pattern == "trust.toml" || strings.HasPrefix(pattern, "author/") && filepath.Ext(path) == ".key"
		if after, _ := os.ReadFile(path); mustStay && !bytes.Equal(before, after) {
			t.Errorf("%s is %s, and the node has changed it", pattern, way)
		}
		wantNoError(t, os.RemoveAll(n.Config.Home))
	}
}

func (n *crashedNode) outcome(t *sim.T, pattern string) (byte, error) {
	if err := n.TryStart(); err != nil {
		_, aside := os.Stat(filepath.Join(n.Config.Home, "db", "records", "damaged"))
		hasFix := damage.In(err) != nil && damage.In(err).Fix != "" || errors.Is(err, api.ErrBadTrustFile)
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
	if n.peer.Node != nil {
		if err := n.readDocuments(t); err != nil {
			return 'H', err
		}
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
