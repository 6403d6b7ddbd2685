// Package journalcopies replicates this machine's journal to other nodes, and stores replicas of their journals. The
// owner of a journal pushes its entries:
//
//	journal-copy {"checkpoint":"…","first":300,"entries":["q83v…",…]}  → {"size":412}
//
// The checkpoint covers the journal up to and including these entries, and is signed by its author. The response is
// the number of entries on the receiver's disk. A request without entries is a heartbeat, sent every minute. If
// earlier entries were pruned, "gone" has the Merkle tree hashes that replace them. In a response, "wrong" is the
// reason why the entries were rejected.
package journalcopies

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"

	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/node/audit/replicas"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	// Op is the name of the peer request that pushes journal entries.
	Op = "journal-copy"
	// MaxResponse is the maximum size, in bytes, of a peer's response to the journal entries pushed to it.
	MaxResponse = 256
)

// Reasons for rejecting entries, in addition to those in package journal/copies.
const (
	reasonUntrusted     = "stranger" // the receiver does not store journals of this author
	reasonUnknownAuthor = "unheard"  // the receiver lacks the author's log, and so the signing key
)

// request is the body of an Op request, which pushes journal entries to a replica.
type request struct {
	Checkpoint string         `json:"checkpoint"`
	First      uint64         `json:"first"`
	Gone       [][]byte       `json:"gone,omitempty"`
	Entries    [][]byte       `json:"entries,omitempty"`
	Sealed     *api.LockedDay `json:"sealed,omitempty"` // the entries' day and encrypted key; only for encrypted entries
}

type response struct {
	Size  uint64 `json:"size"`
	Wrong string `json:"wrong,omitempty"`
}

// Deps are the dependencies of [Copier].
type Deps struct {
	Me      *identity.Author
	Ledger  *ledger.Ledger
	Clock   clock.Source
	Net     peers.Network
	Catalog *authorlog.Catalog
	Syncer  *authorlog.Syncer
}

// Copier replicates this machine's journal to other nodes, and stores copies of theirs.
type Copier struct {
	deps Deps
	cfg  Config
	log  *slog.Logger

	mu      sync.Mutex
	targets []*target
}

// Config selects the journals that a [Copier] stores, and the peers that it replicates to.
type Config struct {
	// Keeper stores the copies of other nodes' journals. If it is nil, none are accepted.
	Keeper *replicas.Keeper
	// Of lists authors, by name or id, whose journals are accepted. Authors whom the user trusts or has given an alias
	// are always accepted.
	Of []string
	// To lists the peers that receive a copy of this node's journal, as peer ids or multiaddrs.
	To []string
	// Sealer returns the service that holds the keys of sealed (encrypted) copies. If Seals is set, this node's
	// journal is replicated only in sealed form.
	Sealer func() Sealer
	Seals  bool
}

// New returns a Copier. It lets the peers in cfg.To read this node's author log, which has the key that they need to
// verify the journal.
func New(cfg Config, deps Deps, log *slog.Logger) *Copier {
	for _, text := range cfg.To {
		if t, err := parseTarget(text); err == nil { // Bring reports invalid targets
			deps.Catalog.ExposeLogTo(t.id)
		}
	}
	return &Copier{deps: deps, cfg: cfg, log: log}
}

// Take handles an [Op] request, storing the journal entries that a peer has pushed.
func (copier *Copier) Take(ctx context.Context, from peer.ID, b []byte) ([]byte, error) {
	r, err := decodeRequest(b)
	if err != nil {
		return nil, err
	}
	return copier.receive(ctx, from, r, func(replicas.Signed) error { return nil })
}

// receive stores the entries in r if their author is accepted, the signature is valid and check succeeds. It returns
// the encoded response.
func (copier *Copier) receive(ctx context.Context, from peer.ID, r request, check func(replicas.Signed) error) ([]byte, error) {
	if copier.cfg.Keeper == nil {
		return nil, api.ErrNotFound
	}
	signed, part, err := r.part()
	if err != nil {
		return nil, err
	}
	var a response
	signed.Keys, a.Wrong, err = copier.authenticate(ctx, signed)
	if a.Wrong == reasonUnknownAuthor {
		copier.deps.Syncer.Enqueue(signed.Author, from)
	}
	if err == nil && a.Wrong == "" {
		if err := check(signed); err != nil {
			return nil, err
		}
		a.Size, a.Wrong, err = copier.cfg.Keeper.Add(signed, part)
	}
	if err != nil {
		copier.log.Warn("cannot save entries of a journal that is copied here", "author", signed.Author, "peer", from, "err", err)
		return nil, err
	}
	return peers.Encode(a), nil
}

// authenticate checks the author and signature of s, the checkpoint that a peer sent with journal entries. Only the
// author's newest keys count. It returns the proof of those keys, or the reason for rejecting the entries.
func (copier *Copier) authenticate(ctx context.Context, s replicas.Signed) (_ *ledger.Proved, reason string, _ error) {
	if wanted, err := copier.acceptsAuthor(s.Author); err != nil || !wanted {
		return nil, reasonUntrusted, err
	}
	keys, err := copier.deps.Ledger.Prove(ctx, s.Author, 0)
	if err == nil {
		_, err = witness.VerifyJournal(keys, s.Checkpoint)
	}
	switch {
	case errors.Is(err, ledger.ErrUnknownAuthor), errors.Is(err, witness.ErrUnknownLog),
		errors.Is(err, witness.ErrUntrusted): // a key rotation may not be synced yet
		return nil, reasonUnknownAuthor, nil
	case err != nil:
		return nil, "", err
	}
	return keys, "", nil
}

func (copier *Copier) acceptsAuthor(author ledger.AuthorID) (bool, error) {
	if trusted, err := copier.deps.Catalog.Trusts(author); err != nil || trusted {
		return trusted, err
	}
	return slices.Contains(copier.ConfiguredAuthors(), author), nil
}

// ConfiguredAuthors returns the authors whose journals the configuration accepts, in addition to trusted ones.
func (copier *Copier) ConfiguredAuthors() (authors []ledger.AuthorID) {
	for _, name := range copier.cfg.Of {
		if id, err := copier.deps.Catalog.ResolveAuthor(name); err == nil {
			authors = append(authors, id)
		}
	}
	return authors
}

// decodeRequest parses a peer's request to store journal entries ([Op]). It rejects encrypted entries, which must use
// [OpSealed].
func decodeRequest(b []byte) (r request, err error) {
	if err = peers.DecodeStrict(b, &r); err == nil && r.Sealed != nil {
		err = fmt.Errorf("%w: sealed entries need their own signature", api.ErrMalformed)
	}
	return r, err
}

// part returns the checkpoint and the entries in r. It does not verify the signature.
func (r request) part() (s replicas.Signed, p journal.Part, err error) {
	n, err := note.Parse([]byte(r.Checkpoint))
	if err != nil {
		return s, p, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	c, err := ledger.ParseCheckpointText(n.Text)
	if err != nil {
		return s, p, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	author, number, ok := witness.ParseJournal(c.Origin)
	if !ok || c.Size > 1<<62 || r.First > c.Size || (len(r.Entries) > 0 && r.First+uint64(len(r.Entries)) != c.Size) {
		return s, p, fmt.Errorf("%w: it is not part of a journal", api.ErrMalformed)
	}
	p = journal.Part{First: r.First, Entries: r.Entries, Sealed: r.Sealed}
	for _, h := range r.Gone {
		if len(h) != tlog.HashSize {
			return s, p, fmt.Errorf("%w: a hash of %d bytes", api.ErrMalformed, len(h))
		}
		p.Gone = append(p.Gone, tlog.Hash(h))
	}
	return replicas.Signed{Author: author, Journal: number, Size: c.Size, Root: c.Root, Checkpoint: []byte(r.Checkpoint)}, p, nil
}
