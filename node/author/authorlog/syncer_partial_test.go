package authorlog

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/ledger/reconcile"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// logNet connects a fixture to others. Only "peer" is connected, and the DHT has "index" and nodes that left.
type logNet struct {
	peers.Network
	nodes             map[peer.ID]*fixture
	traffic, logBytes atomic.Int64
	hangUpAt          int64 // if positive, requests for entries fail once logBytes reaches it
}

func (*logNet) IsOnline() bool { return true }

func (*logNet) ID() peer.ID          { return "me" }
func (*logNet) Connected() []peer.ID { return []peer.ID{"peer"} }

func (*logNet) FindProviders(_ context.Context, key []byte, _ int) <-chan peer.AddrInfo {
	found := make(chan peer.AddrInfo, maxIndexNodes+1)
	defer close(found)
	if bytes.Equal(key, peers.FullIndexKey()) {
		for range maxIndexNodes {
			found <- peer.AddrInfo{ID: "gone"}
		}
		found <- peer.AddrInfo{ID: "index"}
	}
	return found
}

func (n *logNet) Request(ctx context.Context, to peer.ID, op string, req []byte) (answer []byte, err error) {
	if to == "gone" {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	switch x := n.nodes[to]; op {
	case peers.OpReconcile:
		answer, err = x.Syncer.HandleReconcile(ctx, "me", req)
	case peers.OpLog:
		if n.hangUpAt > 0 && n.logBytes.Load() >= n.hangUpAt {
			return nil, errors.New("connection reset")
		}
		answer, err = x.Reader.HandleLog(ctx, "me", req)
		n.logBytes.Add(int64(len(answer)))
	case peers.OpHead:
		answer, err = x.Reader.HandleHead(ctx, "me", req)
	case peers.OpEvidence:
		answer, err = x.Forks.HandleEvidence(ctx, "me", req)
	}
	n.traffic.Add(int64(len(req) + len(answer)))
	return answer, err
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// start opens a fixture that needs no proof of work, and restores its state as a node does.
func start(t *testing.T, stores *authortest.Stores, cfg fixtureConfig) *fixture {
	t.Helper()
	cfg.Quota.WorkBits = -1
	x := open(t, stores, cfg)
	x.Catalog.OnEntries(x.Syncer.UpdateHeads, x.Quotas.OnStored)
	_, err := x.Catalog.ComputeLag(t.Context())
	must(t, errors.Join(err, x.Quotas.MeasureAll(t.Context())))
	return x
}

// newLogNet returns a network whose index node has the given number of logs, and whose peer has none.
func newLogNet(t *testing.T, logs, releases int) (*logNet, []*authortest.Author) {
	t.Helper()
	stores := authortest.OpenStores(t)
	authors := make([]*authortest.Author, logs)
	for i := range authors {
		authors[i] = authortest.NewAuthor(t)
		for tag := range releases {
			authors[i].Release(t, fmt.Sprint(tag), authortest.FakeInfohash)
		}
		authortest.ImportLog(t, stores.Ledger, authors[i])
	}
	return &logNet{nodes: map[peer.ID]*fixture{
		"index": start(t, stores, fixtureConfig{}),
		"peer":  start(t, authortest.OpenStores(t), fixtureConfig{}),
	}}, authors
}

// upload copies a's log to the index node.
func (n *logNet) upload(t *testing.T, a *authortest.Author) {
	t.Helper()
	authortest.ImportLog(t, n.nodes["index"].Ledger, a)
	must(t, n.nodes["index"].Syncer.UpdateHeads([]*ledger.Entry{{Author: a.ID}}))
}

// runJobs processes the queued log fetches.
func (x *fixture) runJobs(t *testing.T) {
	noWait, cancel := context.WithCancel(t.Context())
	cancel()
	for {
		job, done, err := x.Syncer.catchUps.take(noWait)
		if err != nil {
			return
		}
		x.Syncer.process(t.Context(), job)
		done()
	}
}

func (x *fixture) gossip(t *testing.T, from peer.ID, p *ledger.Proved) {
	t.Helper()
	if got := x.Syncer.ValidateGossip(t.Context(), from, p.Encode()); got != Accept {
		t.Fatalf("the entry is not forwarded: %v", got)
	}
	x.Syncer.Receive(t.Context(), from, p.Encode())
	x.runJobs(t)
}

func (x *fixture) wantSize(t *testing.T, what string, a *authortest.Author, want uint64) {
	t.Helper()
	if got := x.Syncer.LocalSize(t.Context(), a.ID); got != want {
		t.Errorf("%s: %d entries are stored, want %d", what, got, want)
	}
}

func TestFullNodeStopsDownloading(t *testing.T) {
	t.Parallel()
	for name, cfg := range map[string]fixtureConfig{
		"budget": {Budget: 250_000},
		"total":  {Quota: quota.Config{Total: quota.Total{Authors: 20, Bytes: 1 << 30}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			net, _ := newLogNet(t, 60, 1)
			cfg.Net = net
			x := start(t, authortest.OpenStores(t), cfg)
			must(t, x.Syncer.compareHeads(t.Context(), "index"))

			x = start(t, x.Stores, cfg)
			if l := x.Quotas.Limits(); !l.Partial || l.Authors <= smallListing || l.BudgetUsed > l.Budget {
				t.Fatalf("after a restart: %+v", l)
			}
			net.traffic.Store(0)
			must(t, x.Syncer.compareHeads(t.Context(), "index"))
			x.gossip(t, "index", authortest.NewAuthor(t).Release(t, "1", authortest.FakeInfohash))
			if n := net.traffic.Load(); n > 500 {
				t.Errorf("a comparison and gossip cost %d bytes", n)
			}

			back := &logNet{nodes: map[peer.ID]*fixture{"peer": x}}
			index := start(t, net.nodes["index"].Stores, fixtureConfig{Net: back})
			for range 3 {
				back.traffic.Store(0)
				must(t, index.Syncer.compareHeads(t.Context(), "peer"))
			}
			if n := back.traffic.Load(); n > 100 {
				t.Errorf("a peer's third comparison costs %d bytes", n)
			}
			if start(t, x.Stores, fixtureConfig{}).Quotas.Partial() {
				t.Error("still partial with higher limits")
			}
		})
	}
}

func TestLongLogIsRefusedByItsHead(t *testing.T) {
	t.Parallel()
	net, authors := newLogNet(t, 2, 100)
	x := start(t, authortest.OpenStores(t), fixtureConfig{Net: net, Budget: 100_000})
	for i, limit := range []int64{FirstPartSize + 4096, 0} { // the first log shows that space is short
		if err := x.Syncer.CatchUp(t.Context(), authors[i].ID, "index"); !errors.Is(err, api.ErrOverQuota) {
			t.Fatal(err)
		}
		if n := net.logBytes.Swap(0); n > limit {
			t.Errorf("log %d: downloaded %d bytes", i, n)
		}
		x.wantSize(t, "refused", authors[i], 0)
	}
	if start(t, x.Stores, fixtureConfig{Budget: 100_000}).Quotas.Partial() {
		t.Error("a signed head alone makes an empty node partial for ever")
	}
	x.Syncer.Require(t.Context(), authors[0].ID)
	must(t, x.Quotas.trim(t.Context()))
	x.wantSize(t, "on demand", authors[0], 101)
}

func TestTrimEvictsOnlyStrangers(t *testing.T) {
	t.Parallel()
	net, all := newLogNet(t, 6, 1)
	named, followed, used, forked, shown, stranger := all[0], all[1], all[2], all[3], all[4], all[5]
	now := time.Now()
	_, err := stranger.Ledger.Append(t.Context(), stranger.ID, []ledger.Key{stranger.Key},
		&ledger.Vouch{For: named.ID, Expires: now.Add(time.Hour).Truncate(time.Second).UTC()})
	must(t, err)
	net.upload(t, stranger)
	x := start(t, authortest.OpenStores(t), fixtureConfig{Net: net})
	must(t, x.Syncer.compareHeads(t.Context(), "index"))
	must(t, x.Syncer.SetAlias(t.Context(), api.Alias{Name: "named", Author: string(named.ID)}))
	x.Quotas.Touch(used.ID, true)
	_, err = x.Ledger.Freeze(t.Context(), forked.ID, ledger.Fault{Kind: ledger.FaultFork, Common: 1, Evidence: []byte("x")})
	must(t, err)

	x = start(t, x.Stores, fixtureConfig{
		Budget: 1,
		Needed: []ledger.AuthorID{followed.ID},
		Quota:  quota.Config{Now: func() time.Time { return now }},
	})
	x.Quotas.State.MarkRequested(shown.ID)
	must(t, x.Quotas.trim(t.Context()))
	x.wantSize(t, "stranger", stranger, 0)
	x.wantSize(t, "just requested", shown, 2)
	now = now.Add(requestGrace)
	must(t, x.Quotas.trim(t.Context()))
	x.wantSize(t, "requested earlier", shown, 0)
	for i, a := range all[:4] {
		x.wantSize(t, fmt.Sprint("protected log ", i), a, 2)
	}
	if vouchers, err := x.Catalog.VouchersFor(named.ID); err != nil || len(vouchers) > 0 {
		t.Errorf("the evicted log still counts: %v, %v", vouchers, err)
	}
}

func TestUsedLogStaysCurrentOnAFullNode(t *testing.T) {
	t.Parallel()
	net, authors := newLogNet(t, 2, 1)
	a := authors[0]
	x := start(t, authortest.OpenStores(t), fixtureConfig{Net: net})
	must(t, x.Syncer.CatchUp(t.Context(), a.ID, "index"))
	x.Quotas.Touch(a.ID, true)
	x = start(t, x.Stores, fixtureConfig{Net: net, Budget: 1, Quota: quota.Config{Total: quota.Total{Authors: 1, Bytes: 1}}})
	must(t, x.Syncer.compareHeads(t.Context(), "index"))

	x.gossip(t, "peer", a.Release(t, "next", authortest.FakeInfohash))
	x.wantSize(t, "gossip through a peer without the log", a, 3)
	size := uint64(3)
	for name, update := range map[string]func(){
		"comparison": func() { must(t, x.Syncer.compareHeads(t.Context(), "index")) },
		"Enqueue":    func() { x.Syncer.Enqueue(a.ID, "index") },
		"DHT lookup": func() { x.Syncer.enqueue(syncJob{author: a.ID, from: "peer", size: size, tries: lookupAfterTries}) },
	} {
		size++
		a.Release(t, fmt.Sprint(size), authortest.FakeInfohash)
		net.upload(t, a)
		update()
		x.runJobs(t)
		x.wantSize(t, name, a, size)
	}
	if changed := x.Reputation.Changed(); len(changed) > 0 {
		t.Errorf("a peer was penalized: %v", changed)
	}
}

func TestFullNodeFetchesWhatItIsAskedFor(t *testing.T) {
	t.Parallel()
	net, authors := newLogNet(t, 8, 1)
	x := start(t, authortest.OpenStores(t), fixtureConfig{Net: net, Budget: 45_000})
	for _, a := range authors {
		_ = x.Syncer.CatchUp(t.Context(), a.ID, "index") // the last ones do not fit
	}
	stale, witnessed, asker := authors[0], authors[6], authors[7]
	x.wantSize(t, "left out", witnessed, 0)
	x.Witnesses.OnRequest(context.WithValue(t.Context(), requesterKey{}, peer.ID("index")), ledger.Origin("public", witnessed.ID))
	x.runJobs(t)
	x.wantSize(t, "witnessed", witnessed, 2)

	talk := ledger.Talk{Repo: string(x.Me.ID) + "/app", At: time.Unix(1_700_000_000, 0).UTC(), Text: ledger.TalkSubject("why?"), Size: 4}
	question, err := asker.Ledger.Append(t.Context(), asker.ID, []ledger.Key{asker.Key}, talk.Attest())
	must(t, err)
	net.upload(t, asker)
	x.gossip(t, "index", question)
	x.wantSize(t, "asked this author a question", asker, 3)

	revoker := authors[5]
	revocation, err := revoker.Ledger.Append(t.Context(), revoker.ID, []ledger.Key{revoker.Key}, &ledger.Revoke{Repo: "app", Tag: "0", Reason: "bug"})
	must(t, err)
	net.upload(t, revoker)
	x.gossip(t, "index", revocation)
	x.wantSize(t, "a stranger's revocation", revoker, 0)
	req, err := reconcile.Pull{MaxBytes: 1, Wants: []reconcile.Want{{Author: revoker.ID, From: 2}}}.Encode()
	must(t, err)
	x.Syncer.OnLogRequest("", req)
	x.runJobs(t)
	x.wantSize(t, "a peer needs the revocation", revoker, 3)

	stale.Release(t, "missed", authortest.FakeInfohash)
	net.upload(t, stale)
	x.Syncer.RequireImage(t.Context(), string(stale.ID)+"/app:0")
	x.wantSize(t, "stale", stale, 3)
}

func TestVouchesOfTrustedPeopleSurviveARestart(t *testing.T) {
	t.Parallel()
	friend, other := authortest.NewAuthor(t), authortest.NewAuthor(t)
	_, err := friend.Ledger.Append(t.Context(), friend.ID, []ledger.Key{friend.Key},
		&ledger.Vouch{For: other.ID, Expires: time.Now().Add(time.Hour).Truncate(time.Second).UTC()})
	must(t, err)
	x := start(t, authortest.OpenStores(t), fixtureConfig{})
	authortest.ImportLog(t, x.Ledger, friend)
	x.Catalog.SetTrustedAuthors([]ledger.AuthorID{friend.ID})
	must(t, x.Syncer.LoadVouches(t.Context(), ""))
	if n, err := x.Quotas.VouchesFor(other.ID); err != nil || n != 1 {
		t.Errorf("%d vouches (%v), want 1", n, err)
	}
}
