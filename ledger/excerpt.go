package ledger

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// ErrUnsettled means that the proofs of an [Excerpt] cannot answer a question, which then needs the whole log.
var ErrUnsettled = errors.New("proofs do not settle it")

// maxExcerptRequests limits the requests of one Excerpt. Each repeats all earlier questions.
const maxExcerptRequests = 64

// An Excerpt reads and continues a log that only an untrusted peer stores. It verifies each answer against the state
// that the author signed in the last entry. The caller must find out whether a newer entry exists. Its methods must not
// be called concurrently.
type Excerpt struct {
	network string
	author  AuthorID
	ask     func(context.Context, []byte) ([]byte, error)

	query    excerptQuery
	requests int
	store    *excerptStore // nil before the first answer
}

// NewExcerpt returns an Excerpt of author's log. ask passes a query to the peer's [Ledger.ProveExcerpt].
func NewExcerpt(network string, author AuthorID, ask func(ctx context.Context, query []byte) ([]byte, error)) *Excerpt {
	query := excerptQuery{Keys: []string{itemKeys, itemRetired}}
	return &Excerpt{network: network, author: author, ask: ask, query: query}
}

// Read calls read with a ledger that has only the proved parts of the log. If read touches other parts, Read asks for
// them and calls it again, perhaps with a longer log. Only the last call counts, and only if Read returns nil.
func (x *Excerpt) Read(ctx context.Context, read func(*Ledger) error) error {
	for {
		if s := x.store; s != nil {
			s.missed, s.needsLog = excerptQuery{}, false
			err := read(s.ledger)
			if s.needsLog {
				return fmt.Errorf("%w: it needs a list", ErrUnsettled)
			}
			if s.missed.len() == 0 {
				return err
			}
			more := x.query.with(s.missed)
			if more.len() == x.query.len() {
				return fmt.Errorf("%w: the peer lacks an entry", ErrUnsettled)
			}
			x.query = more
		}
		if err := x.update(ctx); err != nil {
			return err
		}
	}
}

// update gets the answers to all questions so far. Their log must continue that of the earlier answers.
func (x *Excerpt) update(ctx context.Context) error {
	query, old := x.query, x.store
	if old != nil {
		query = query.with(excerptQuery{Entries: []uint64{old.head.Size - 1}})
	}
	if x.requests++; x.requests > maxExcerptRequests || query.len() > maxExcerptItems {
		return fmt.Errorf("%w: it needs too many", ErrUnsettled)
	}
	encoded, err := json.Marshal(query)
	if err != nil {
		return err
	}
	answer, err := x.ask(ctx, encoded)
	if err != nil {
		return err
	}
	s, err := verifyExcerpt(x.network, x.author, answer)
	if err != nil {
		return fmt.Errorf("%w: %v", ErrUnsettled, err)
	}
	if old != nil {
		if root, err := s.ledger.rootAt(x.author, old.head.Size); err != nil || root != old.head.Root {
			return fmt.Errorf("%w: the peer has changed to another history", ErrUnsettled)
		}
	}
	x.store = s
	return nil
}

// SignAll is [Ledger.SignAll] for releases and attestations. It signs nothing before it has all proofs.
func (x *Excerpt) SignAll(ctx context.Context, drafts []Draft) ([]*Proved, error) {
	for _, d := range drafts {
		if kind := d.Statement.Type(); !slices.Contains([]string{TypeRelease, TypeAttest}, kind) {
			return nil, fmt.Errorf("%w: an entry of the type %s", ErrUnsettled, kind)
		}
	}
	var proved []*Proved
	err := x.Read(ctx, func(l *Ledger) (err error) {
		trial := x.store.state.branch()
		for i, d := range drafts {
			index := x.store.head.Size + uint64(i)
			_, _ = trial.checkAllowed(index, d.Statement), trial.apply(index, d.Statement, nil) // SignAll fails too
		}
		if x.store.missed.len() == 0 {
			proved, err = l.SignAll(ctx, x.author, drafts)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return proved, nil
}
