// Package journalcopies has another node keep a copy of this machine's journal, and keeps those of
// others. Whoever has a journal brings it:
//
//	journal-copy {"checkpoint":"…","first":300,"entries":["q83v…",…]}  → {"size":412}
//
// The checkpoint is that of the journal with these entries, signed by its author; the answer says
// how many are on the disk of the node asked. Without entries it is a sign of life, which comes
// every minute. Where entries before the first one made room, "gone" has the hashes that stand for
// them in the tree. "wrong" in an answer says why nothing was taken.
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

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/identity"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/journal"
	"github.com/dockchains/dockchain/node/journal/copies"
)

const (
	// Op is the operation of the direct protocol.
	Op = "journal-copy"
	// MaxResponse bounds an answer, in bytes.
	MaxResponse = 256
)

// What can be wrong, beside what package journal/copies says.
const (
	reasonUntrusted     = "stranger" // the node asked has no reason to keep something of this author
	reasonUnknownAuthor = "unheard"  // it does not have the author's log yet, which says by which key
)

// request brings entries.
type request struct {
	Checkpoint string             `json:"checkpoint"`
	First      uint64             `json:"first"`
	Gone       [][]byte           `json:"gone,omitempty"`
	Entries    [][]byte           `json:"entries,omitempty"`
	Sealed     *journal.LockedDay `json:"sealed,omitempty"` // only with OpSealed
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
	Net     peers.Network // nil offline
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

// Config says whose journals are kept here.
type Config struct {
	// Keeper has the copies; nil: there are none.
	Keeper *copies.Keeper
	// Of are authors, by name or id, whose journals are kept beside those of whom the user trusts
	// or gave a name.
	Of []string
	// To are peers that are to keep a copy of this node's journal, as Bring has them.
	To []string
	// IsOld tells that a peer does not know the operation.
	IsOld func(error) bool
	// Sealer gives the room that has the keys of sealed copies. With Seals, this node's journal is copied only so.
	Sealer func() Sealer
	Seals  bool
}

// New returns a Copier, and lets the nodes in cfg.To read this node's log.
func New(cfg Config, deps Deps, log *slog.Logger) *Copier {
	for _, text := range cfg.To {
		if t, err := parseTarget(text); err == nil { // else Bring says so
			deps.Catalog.ExposeLogTo(t.id)
		}
	}
	return &Copier{deps: deps, cfg: cfg, log: log}
}

// Take takes in what a peer brings of its journal.
func (copier *Copier) Take(ctx context.Context, from peer.ID, b []byte) ([]byte, error) {
	r, err := decodeRequest(b)
	if err != nil {
		return nil, err
	}
	return copier.receive(ctx, from, r, func(copies.Signed) error { return nil })
}

// receive adds entries whose author signed them, and that pass one more check.
func (copier *Copier) receive(ctx context.Context, from peer.ID, r request, check func(copies.Signed) error) ([]byte, error) {
	if copier.cfg.Keeper == nil {
		return nil, errdefs.ErrNotFound
	}
	signed, part, err := r.part()
	if err != nil {
		return nil, err
	}
	var a response
	a.Wrong, err = copier.refusalReason(ctx, signed)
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

// refusalReason says why nothing of an author is kept here.
func (copier *Copier) refusalReason(ctx context.Context, s copies.Signed) (string, error) {
	if wanted, err := copier.acceptsAuthor(s.Author); err != nil || !wanted {
		return reasonUntrusted, err
	}
	n, err := note.Parse(s.Checkpoint)
	if err != nil {
		return "", err
	}
	c, err := ledger.ParseCheckpointText(n.Text)
	if err != nil {
		return "", err
	}
	err = witness.Authors(copier.deps.Ledger).Verify(ctx, c, n)
	switch {
	case errors.Is(err, witness.ErrUnknownLog), errors.Is(err, witness.ErrUntrusted): // or keys changed, and that is not known here yet
		return reasonUnknownAuthor, nil
	case err != nil:
		return "", err
	}
	return "", nil
}

func (copier *Copier) acceptsAuthor(author ledger.AuthorID) (bool, error) {
	if trusted, err := copier.deps.Catalog.Trusts(author); err != nil || trusted {
		return trusted, err
	}
	return slices.ContainsFunc(copier.cfg.Of, func(name string) bool {
		id, err := copier.deps.Catalog.ResolveAuthor(name)
		return err == nil && id == author
	}), nil
}

// decodeRequest reads what somebody brings for a plain copy.
func decodeRequest(b []byte) (r request, err error) {
	if err = peers.DecodeStrict(b, &r); err == nil && r.Sealed != nil {
		err = fmt.Errorf("%w: sealed entries need their own signature", errdefs.ErrMalformed)
	}
	return r, err
}

// part is what a request brings. The signature is yet to be verified.
func (r request) part() (s copies.Signed, p journal.Part, err error) {
	n, err := note.Parse([]byte(r.Checkpoint))
	if err != nil {
		return s, p, fmt.Errorf("%w: %w", errdefs.ErrMalformed, err)
	}
	c, err := ledger.ParseCheckpointText(n.Text)
	if err != nil {
		return s, p, fmt.Errorf("%w: %w", errdefs.ErrMalformed, err)
	}
	author, number, ok := witness.ParseJournal(c.Origin)
	if !ok || c.Size > 1<<62 || r.First > c.Size || len(r.Entries) > 0 && r.First+uint64(len(r.Entries)) != c.Size {
		return s, p, fmt.Errorf("%w: it is not part of a journal", errdefs.ErrMalformed)
	}
	p = journal.Part{First: r.First, Entries: r.Entries, Sealed: r.Sealed}
	for _, h := range r.Gone {
		if len(h) != tlog.HashSize {
			return s, p, fmt.Errorf("%w: a hash of %d bytes", errdefs.ErrMalformed, len(h))
		}
		p.Gone = append(p.Gone, tlog.Hash(h))
	}
	return copies.Signed{Author: author, Journal: number, Size: c.Size, Root: c.Root, Checkpoint: []byte(r.Checkpoint)}, p, nil
}
