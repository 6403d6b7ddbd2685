package authorlog

import (
	"context"
	"fmt"
	"log/slog"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/evidence"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/identity"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/reputation"
)

// WitnessesDeps are the dependencies of [Witnesses].
type WitnessesDeps struct {
	Me         *identity.Author
	Store      *store.Store
	Ledger     *ledger.Ledger
	Reputation *reputation.Book
	Clock      clock.Source
	Net        peers.Network    // nil offline
	Witness    *witness.Witness // nil if this node is no witness
	Validator  *Validator
	Catalog    *Catalog
	Forks      *Forks
	Syncer     *Syncer
}

// Witnesses requests cosignatures from the witnesses in the policy, and serves peers' requests to cosign.
type Witnesses struct {
	deps           WitnessesDeps
	log            *slog.Logger
	Set            *WitnessSet
	Own            OwnLog
	recentSearches *recentSearches
	connected      connectedWitnesses // for the journal
}

// NewWitnesses returns a client for the witnesses in the validator's policy, and lets them read this node's log.
func NewWitnesses(deps WitnessesDeps, log *slog.Logger) (*Witnesses, error) {
	set := newWitnessSet()
	if err := set.configure(deps.Validator.Rule.Policy, deps.Net); err != nil {
		return nil, err
	}
	for _, p := range set.peers {
		deps.Catalog.ExposeLogTo(p)
	}
	if len(set.peers) < len(set.Clients) { // a witness with an HTTP address may be any peer
		if err := deps.Catalog.ExposeLog(); err != nil {
			return nil, err
		}
	}
	return &Witnesses{deps: deps, log: log, Set: set, recentSearches: newRecentSearches()}, nil
}

// Run has this author's log cosigned, until ctx ends.
func (witnesses *Witnesses) Run(ctx context.Context) { witnesses.cosignLoop(ctx) }

// PeerScheme begins the URL of a witness in a policy that is asked over this
// network, before its peer id: "libp2p:12D3KooW…". Others are asked over HTTP.
const PeerScheme = "libp2p:"

const (
	// cosignTimeout bounds one round of asking all witnesses.
	cosignTimeout = 10 * time.Second
	// cosignMinBackoff is the pause after the first round in which too few answered: a
	// witness that knows nothing of the log yet hears of it soon. Each one after is
	// twice as long, up to cosignMaxBackoff: one that is away comes back.
	cosignMinBackoff = 100 * time.Millisecond
	cosignMaxBackoff = 5 * time.Minute
	// cosignWarnAfter is after how many rounds the operator hears of it.
	cosignWarnAfter = 10
	// cosignRefreshInterval is when witnesses are asked to say again, and today, what they
	// said of a log that does not grow: readers may want it fresh.
	cosignRefreshInterval = 6 * time.Hour
)

// WitnessSet are those of the policy, for this author to ask.
type WitnessSet struct {
	Clients     []*witness.Client
	peers       []peer.ID     // those that are asked over this network
	grown       chan struct{} // this author's log has
	reconnected chan struct{} // one of the peers connected
	after       func(time.Duration) <-chan time.Time
	round       *cosignRound // under way; nil: none is
}

func newWitnessSet() *WitnessSet {
	return &WitnessSet{grown: make(chan struct{}, 1), reconnected: make(chan struct{}, 1), after: time.After}
}

// configure reads where the witnesses of a policy are. A nil policy has none.
func (w *WitnessSet) configure(p *policy.Policy, net peers.Network) error {
	if p == nil || net == nil {
		return nil
	}
	for _, member := range p.Witnesses {
		if member.URL == "" {
			continue
		}
		t, err := transportTo(member.URL, net)
		if err != nil {
			return fmt.Errorf("reading the address of witness %s: %w", member.Name, err)
		}
		w.Clients = append(w.Clients, witness.NewClient(member.Key, t))
		if p, ok := t.(peerWitness); ok {
			w.peers = append(w.peers, p.peer)
		}
	}
	return nil
}

func transportTo(address string, net peers.Network) (witness.Transport, error) {
	if id, ok := strings.CutPrefix(address, PeerScheme); ok {
		p, err := peer.Decode(id)
		return peerWitness{net, p}, err
	}
	prefix, err := url.Parse(address)
	if err == nil && prefix.Scheme != "http" && prefix.Scheme != "https" {
		err = fmt.Errorf("%w: %q: use https: or %s", errdefs.ErrBadRequest, address, PeerScheme)
	}
	return witness.HTTP{Prefix: prefix}, err
}

// peerWitness asks a peer over the direct protocol.
type peerWitness struct {
	net  peers.Network
	peer peer.ID
}

// AddCheckpoint implements witness.Transport.
func (w peerWitness) AddCheckpoint(ctx context.Context, body []byte) (witness.Answer, error) {
	b, err := w.net.Request(ctx, w.peer, peers.OpCosign, body)
	if err != nil {
		return witness.Answer{}, err
	}
	return witness.ParseAnswer(b)
}

// HandleCosign cosigns a checkpoint, where this node is a witness.
func (witnesses *Witnesses) HandleCosign(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	if witnesses.deps.Witness == nil {
		return nil, errdefs.ErrNotFound
	}
	a, err := witnesses.deps.Witness.Serve(ctx, req)
	if err != nil {
		witnesses.log.Debug("checkpoint is not cosigned", "peer", from, "err", err)
	}
	return a.Encode(), nil
}

// OnContradiction freezes the log of an author of whom this node, as a witness, was
// shown another checkpoint than the one it cosigned.
func (witnesses *Witnesses) OnContradiction(ctx context.Context, origin string, theirs []byte) {
	_, name, _ := strings.Cut(origin, "/l/")
	author, err := ledger.ParseAuthorID(name)
	if err != nil {
		return // witness.Authors lets no other origin through
	}
	witnesses.deps.Forks.Convict(ctx, author, func() (*evidence.Proof, error) {
		return evidence.FromCheckpoint(ctx, witnesses.deps.Ledger, author, theirs)
	})
}

// OnEntries has the witnesses asked, if the entries are this author's.
func (witnesses *Witnesses) OnEntries(entries []*ledger.Entry) {
	if !slices.ContainsFunc(entries, func(e *ledger.Entry) bool { return e.Author == witnesses.deps.Me.ID }) {
		return
	}
	wake(witnesses.Set.grown)
}

func (witnesses *Witnesses) proveGrowth(author ledger.AuthorID) witness.Prover {
	return func(ctx context.Context, older, newer uint64) ([]tlog.Hash, error) {
		return witnesses.deps.Ledger.ProveConsistency(ctx, author, older, newer)
	}
}

// isCosigned reports whether the quorum has signed a checkpoint, and not long ago:
// nor in a future that the clock here knows nothing of.
func (witnesses *Witnesses) isCosigned(signed []byte) bool {
	s := witnesses.deps.Validator.Rule.Judge(signed)
	age := witnesses.deps.Clock.Now().Sub(s.Time)
	return s.Quorum && (s.Of == 0 || age < cosignRefreshInterval && age > -policy.MaxAhead)
}

// gossipLast tells others of the cosignatures on a head.
func (witnesses *Witnesses) gossipLast(ctx context.Context, head ledger.Head) {
	if witnesses.deps.Catalog.isWithheld(head) {
		return
	}
	p, err := witnesses.deps.Ledger.Prove(ctx, head.Author, head.Size-1)
	if err == nil {
		err = witnesses.deps.Net.Publish(ctx, p.Encode())
	}
	if err != nil {
		witnesses.log.Debug("not announced", "what", "cosignatures", "err", err)
	}
}
