package talk

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/reputation"
)

// A world is a set of nodes that share their logs.
type world struct {
	*authortest.MemLogs
	t     *testing.T
	nodes map[string]*testNode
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

func (*world) ReleasesOfDigestBy(digest.Digest, ledger.AuthorID) ([]store.ReleaseAt, error) {
	return nil, nil
}

func (*world) Newest(context.Context, ledger.AuthorID, string, func(string) bool) (index.Record, error) {
	return index.Record{}, api.ErrNotFound
}

func (w *world) ParseTarget(s string) (target authorlog.Target, _ error) {
	name, repo, _ := strings.Cut(s, "/")
	target.Author, target.Ref.Repo = w.Named(name).ID, repo
	return target, nil
}

// A testNode is a Talk with a fake signer and fake trust settings.
type testNode struct {
	*Talk
	world        *world
	me           *identity.Author
	trusted      []ledger.AuthorID
	vouches      map[ledger.AuthorID]int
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
	n.Talk, err = New(Config{Home: home}, Deps{
		Me:      n.me,
		Store:   &kv.Mem{},
		Ledger:  w.Ledger,
		Net:     net,
		Peers:   peers.New(peerDeps, authortest.DiscardLogger),
		Catalog: w,
		Syncer:  w,
		Signer:  n,
		Entries: w,

		IsFrozen:   func(ledger.AuthorID) bool { return false },
		VouchesFor: func(id ledger.AuthorID) (int, error) { return n.vouches[id], nil },
		Circle:     func() []ledger.AuthorID { return n.trusted },
		Key:        func() (ledger.Key, error) { return n.me.Key, nil },
	}, authortest.DiscardLogger)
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

func (*testNode) IsRetired(ledger.AuthorID) (bool, error) { return false, nil }

func (n *testNode) trust(name string) { n.trusted = []ledger.AuthorID{n.world.Named(name).ID} }

// testRepo is the repository that all threads are about.
const testRepo = "alice/app"

// say sends req one second from now, and returns the ID of the new thread.
func (n *testNode) say(req api.SayRequest) string {
	n.world.t.Helper()
	time.Sleep(time.Second)
	req.Repo = testRepo
	done, err := n.Say(n.world.t.Context(), req)
	n.world.check(err)
	return done.Thread
}

// respond reads the threads, and then sends req.
func (n *testNode) respond(id string, req api.ReplyRequest) {
	n.world.t.Helper()
	time.Sleep(time.Second)
	n.threads()
	_, err := n.Reply(n.world.t.Context(), id, req)
	n.world.check(err)
}

func (n *testNode) threads() api.Threads {
	out, err := n.Threads(n.world.t.Context(), api.TalkRequest{Repo: testRepo})
	n.world.check(err)
	return out
}

// texts returns the texts that the user sees. It also checks that the node stores no others.
func (n *testNode) texts() string {
	n.world.t.Helper()
	var all []string
	for _, th := range n.threads().Threads {
		for _, x := range th.Texts {
			all = append(all, x.Text)
		}
	}
	n.runFor(time.Second)
	if stored := len(n.public.All()) + len(n.private.All()); stored != len(all) {
		n.world.t.Errorf("%s stores %d texts, but shows %q", n.world.NameOf(n.me.ID), stored, all)
	}
	return strings.Join(all, " ")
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
