package authorlog

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/evidence"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// WitnessesDeps are the dependencies of [Witnesses].
type WitnessesDeps struct {
	Me        *identity.Author
	Store     *store.Store
	Ledger    *ledger.Ledger
	Peers     *peers.Peers
	Clock     clock.Source
	Net       peers.Network
	Witness   *witness.Witness // cosigns other authors' logs; nil if this node is not a witness
	Validator *Validator
	Catalog   *Catalog
	Forks     *Forks
	Syncer    *Syncer
	Sockets   sockets.Stack // nil for the operating system's
}

// Witnesses requests cosignatures from the witnesses in the policy, and serves peers' requests to cosign.
type Witnesses struct {
	deps            WitnessesDeps
	log             *slog.Logger
	Set             *WitnessSet
	ownLogConflicts atomic.Uint64
	recentSearches  *recentSearches
	connected       connectedWitnesses // wakes journal cosigning when a witness connects
}

// NewWitnesses returns a client for the witnesses in the validator's policy, and lets them read this node's log.
func NewWitnesses(deps WitnessesDeps, log *slog.Logger) (*Witnesses, error) {
	set := newWitnessSet()
	if err := set.configure(deps.Validator.Rule.Policy, deps.Net, deps.Sockets); err != nil {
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

// Run keeps this node's log cosigned by the witnesses until ctx is done.
func (witnesses *Witnesses) Run(ctx context.Context) { witnesses.cosignLoop(ctx) }

// PeerScheme is the URL scheme of a witness that is reached over the p2p network, as in "libp2p:12D3KooW…". Other
// witnesses are reached over HTTP.
const PeerScheme = "libp2p:"

const (
	// cosignTimeout limits one attempt to get a log cosigned by all witnesses.
	cosignTimeout = 10 * time.Second
	// Cosigning rounds that miss the quorum are retried with exponential backoff. It starts low because a witness that
	// does not know the log yet soon will, and is capped because offline witnesses come back.
	cosignMinBackoff = 100 * time.Millisecond
	cosignMaxBackoff = 5 * time.Minute
	// cosignWarnAfter is how many attempts to get this node's log cosigned by witnesses may fail before a warning is
	// logged.
	cosignWarnAfter = 10
	// cosignRefreshInterval is how often an unchanged log is cosigned again, because readers may require recent
	// cosignatures.
	cosignRefreshInterval = 6 * time.Hour
)

// WitnessSet holds the clients for the policy's witnesses, and the state of the cosigning loop.
type WitnessSet struct {
	Clients     []*witness.Client
	peers       []peer.ID     // witnesses reached over p2p
	grown       chan struct{} // signalled when this node's log grows
	reconnected chan struct{} // signalled when a p2p witness connects
	after       func(time.Duration) <-chan time.Time
	round       *cosignRound // the current attempt to collect cosignatures, or nil
}

func newWitnessSet() *WitnessSet {
	return &WitnessSet{grown: make(chan struct{}, 1), reconnected: make(chan struct{}, 1), after: time.After}
}

// configure creates a client for each witness in p that has a URL. p may be nil.
func (w *WitnessSet) configure(p *policy.Policy, net peers.Network, stack sockets.Stack) error {
	if p == nil || !net.IsOnline() {
		return nil
	}
	for _, member := range p.Witnesses {
		if member.URL == "" {
			continue
		}
		t, err := transportTo(member.URL, net, stack)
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

func transportTo(address string, net peers.Network, stack sockets.Stack) (witness.Transport, error) {
	if id, ok := strings.CutPrefix(address, PeerScheme); ok {
		p, err := peer.Decode(id)
		return peerWitness{net, p}, err
	}
	prefix, err := url.Parse(address)
	if err == nil && prefix.Scheme != "http" && prefix.Scheme != "https" {
		err = fmt.Errorf("%w: %q: use https: or %s", api.ErrBadRequest, address, PeerScheme)
	}
	return witness.HTTP{Prefix: prefix, Client: &http.Client{Transport: sockets.DefaultTransport(stack)}}, err
}

// peerWitness is a witness.Transport that sends p2p requests.
type peerWitness struct {
	net  peers.Network
	peer peer.ID
}

// AddCheckpoint sends a request to cosign a log checkpoint to the witness, over the peer-to-peer network. It
// implements witness.Transport.
func (w peerWitness) AddCheckpoint(ctx context.Context, body []byte) (witness.Answer, error) {
	b, err := w.net.Request(ctx, w.peer, peers.OpCosign, body)
	if err != nil {
		return witness.Answer{}, err
	}
	return witness.ParseAnswer(b)
}

// HandleCosign serves a request to cosign a checkpoint. It returns ErrNotFound if this node is not a witness.
func (witnesses *Witnesses) HandleCosign(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	if witnesses.deps.Witness == nil {
		return nil, api.ErrNotFound
	}
	a, err := witnesses.deps.Witness.Serve(context.WithValue(ctx, requesterKey{}, from), req)
	if err != nil {
		witnesses.log.Debug("checkpoint is not cosigned", "peer", from, "err", err)
	}
	return a.Encode(), nil
}

// requesterKey is the context key of the peer that asks for a cosignature. HTTP requests have none.
type requesterKey struct{}

// OnRequest makes a partial node keep or fetch the log that it needs to cosign a checkpoint with the given origin.
func (witnesses *Witnesses) OnRequest(ctx context.Context, origin string) {
	_, name, _ := strings.Cut(origin, "/l/")
	name, _, _ = strings.Cut(name, "/") // a journal's origin goes on
	if author, err := ledger.ParseAuthorID(name); err == nil {
		from, _ := ctx.Value(requesterKey{}).(peer.ID)
		witnesses.deps.Syncer.fetchForPeer(author, from)
	}
}

// OnContradiction handles theirs, a checkpoint that conflicts with one that this node cosigned as a witness. It stops
// accepting entries for the log named origin, and gossips the evidence of the fork.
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

// OnEntries asks the witnesses to cosign this node's log if any of the new entries belong to it.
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

// isCosigned reports whether a quorum cosigned a checkpoint within cosignRefreshInterval. Cosignatures dated too far
// in the future do not count.
func (witnesses *Witnesses) isCosigned(signed []byte) bool {
	s := witnesses.deps.Validator.Rule.Judge(signed)
	age := witnesses.deps.Clock.Now().Sub(s.Time)
	return s.Quorum && (s.Of == 0 || (age < cosignRefreshInterval && age > -policy.MaxAhead))
}

// gossipLast gossips a log's newest entry, so that peers get the cosignatures on its checkpoint.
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
