package witness

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
)

// Logs decides which logs a witness cosigns, and authenticates their checkpoints.
type Logs interface {
	// Verify checks the log's signature on the note n, whose parsed text is c. It returns ErrUnknownLog if the origin
	// is not witnessed, and ErrUntrusted if the signature is missing or invalid.
	Verify(ctx context.Context, c ledger.Checkpoint, n note.Note) error
}

// LogsFunc adapts a function to the Logs interface.
type LogsFunc func(ctx context.Context, c ledger.Checkpoint, n note.Note) error

// Verify implements Logs.
func (f LogsFunc) Verify(ctx context.Context, c ledger.Checkpoint, n note.Note) error {
	return f(ctx, c, n)
}

// AuthorProver proves entries of authors' logs. *ledger.Ledger implements it.
type AuthorProver interface {
	Prove(ctx context.Context, author ledger.AuthorID, index uint64) (*ledger.Proved, error)
}

// Authors returns a Logs that accepts the authors known to p. A checkpoint of an author's main log must be signed by
// the keys that the author had at that log size, as far as p knows them. Checkpoints of journals (additional, private
// logs) and queries about journals must be signed by the author's current keys.
func Authors(p AuthorProver) Logs {
	return LogsFunc(func(ctx context.Context, c ledger.Checkpoint, n note.Note) error {
		log, asks := strings.CutSuffix(c.Origin, journalsPart)
		_, name, ok := strings.Cut(log, "/l/")
		author, err := ledger.ParseAuthorID(name)
		journal := false
		if ok && err != nil {
			author, _, journal = ParseJournal(c.Origin)
		}
		if !ok || (err != nil && !journal) {
			return ErrUnknownLog
		}
		known, err := p.Prove(ctx, author, 0)
		switch {
		case errors.Is(err, ledger.ErrUnknownAuthor):
			return ErrUnknownLog
		case err != nil:
			return err
		}
		if asks {
			return verifyJournalsQuery(known, n.Encode())
		}
		if journal {
			_, err := VerifyJournal(known, n.Encode())
			return err
		}
		if _, err := known.VerifyOther(n.Encode()); err != nil {
			return fmt.Errorf("%w: %w", ErrUntrusted, err)
		}
		return nil
	})
}
