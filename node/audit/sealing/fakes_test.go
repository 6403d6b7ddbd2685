package sealing

import (
	"context"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/author/sealed"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/reputation"
)

// A world is a set of nodes that share their logs.
type world struct {
	*authortest.MemLogs
	t       *testing.T
	nodes   map[string]*testNode
	trusted bool // whether the authors trust each other
}

// run runs f as a subtest, in a new world with a fake clock.
func run(t *testing.T, name string, f func(*testing.T, *world)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			f(t, &world{MemLogs: authortest.NewMemLogs(t), t: t, nodes: map[string]*testNode{}})
		})
	})
}

func (w *world) check(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) Trusts(ledger.AuthorID) (bool, error) { return w.trusted, nil }

func (w *world) NamesOf(ids []ledger.AuthorID) (names []string) {
	for _, id := range ids {
		names = append(names, w.NameOf(id))
	}
	return names
}

func (w *world) EachAttest(subject digest.Digest, by ledger.AuthorID, f func(*ledger.Attest, uint64, bool) bool) error {
	all := slices.Collect(func(yield func(store.EntryAt) bool) { w.check(w.EachAbout(string(subject), by, yield)) })
	for _, at := range slices.Backward(all) {
		e, why, err := w.EntryAt(at)
		if err != nil || !f(e.Statement.(*ledger.Attest), at.Index, why == "") {
			return err
		}
	}
	return nil
}

func (w *world) DisclosuresOf(at store.EntryAt, _ sealed.Seal) ([]authorlog.Disclosure, []ledger.AuthorID, error) {
	var all []authorlog.Disclosure
	err := w.EachAbout(string(sealed.SealSubject(at.Author, at.Index)), "", func(at store.EntryAt) bool {
		e, _, err := w.EntryAt(at)
		w.check(err)
		if d, ok := sealed.ParseDisclosure(e.Statement.(*ledger.Attest)); ok {
			all = append(all, authorlog.Disclosure{Disclosure: d, At: at})
		}
		return true
	})
	return all, nil, err
}

// A testNode is a Sealer with a fake signer and an announced reader's key.
type testNode struct {
	*Sealer
	world        *world
	me           *identity.Author
	offlineUntil time.Time
}

// node returns the node of the named author, creating it if necessary.
func (w *world) node(name string) *testNode {
	if n := w.nodes[name]; n != nil {
		return n
	}
	n := &testNode{world: w, me: w.Named(name)}
	home, net := w.t.TempDir(), fakeNet{world: w, id: peer.ID(name)}
	peerDeps := peers.Deps{Net: net, Reputation: reputation.New(reputation.Config{})}
	var err error
	n.Sealer, err = New(Config{Home: home, KeyFile: filepath.Join(home, "reader.key")}, Deps{
		Me:      n.me,
		Store:   &kv.Mem{},
		Ledger:  w.Ledger,
		Net:     net,
		Peers:   peers.New(peerDeps, authortest.DiscardLogger),
		Catalog: w,
		Syncer:  w,
		Signer:  n,
	}, authortest.DiscardLogger)
	w.check(err)
	_, err = n.ReaderKey(w.t.Context(), api.ReaderKeyRequest{})
	w.check(err)
	synctest.Wait() // a provider lookup outlives its fetch, and reads w.nodes
	w.nodes[name] = n
	return n
}

// runFor runs the node's background work for d.
func (n *testNode) runFor(d time.Duration) {
	ctx, cancel := context.WithTimeout(n.world.t.Context(), d)
	defer cancel()
	n.Run(ctx)
}

func (n *testNode) AppendStatement(
	_ context.Context, st ledger.Statement, _ api.Way, exists func() (uint64, bool, error),
) (api.Said, error) {
	entry, existed, err := exists()
	if err == nil && !existed {
		entry, err = n.world.Append(n.me, st)
	}
	return api.Said{Entry: entry, Existed: existed}, err
}

func (*testNode) BuildAttest(
	_ context.Context, req api.AttestRequest, _ signing.Sources,
) (*ledger.Attest, error) {
	return &ledger.Attest{
		Name:          "app",
		Subject:       digest.FromString("image"),
		PredicateType: "https://example.org/audit",
		Predicate:     req.Predicate,
	}, nil
}

// A fakeNet passes requests directly to the other nodes of a world, all of which provide every key.
type fakeNet struct {
	peers.Network
	world *world
	id    peer.ID
}

func (fakeNet) IsOnline() bool { return true }

func (f fakeNet) ID() peer.ID                         { return f.id }
func (fakeNet) Connected() []peer.ID                  { return nil }
func (fakeNet) Provide(context.Context, []byte) error { return nil }

func (f fakeNet) FindProviders(context.Context, []byte, int) <-chan peer.AddrInfo {
	found := make(chan peer.AddrInfo, len(f.world.nodes))
	defer close(found)
	for name := range f.world.nodes {
		found <- peer.AddrInfo{ID: peer.ID(name)}
	}
	return found
}

func (f fakeNet) Request(ctx context.Context, to peer.ID, name string, req []byte) ([]byte, error) {
	n := f.world.nodes[string(to)]
	if time.Now().Before(n.offlineUntil) {
		return nil, api.ErrOffline
	}
	if name == peers.OpTime { // a ping
		return nil, nil
	}
	for _, op := range n.Operations() {
		if op.Name == name {
			return op.Answer(ctx, f.id, req)
		}
	}
	return nil, api.ErrOffline
}
