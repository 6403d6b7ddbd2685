package ledger

import (
	"context"
	"fmt"

	c2sp "github.com/dockchains/dockchain/ledger/note"
)

// Cosigned adds witness cosignatures to the latest stored checkpoint of the author's log. It takes them from signed,
// an untrusted copy of that checkpoint. It keeps only valid signatures by keys, and reports whether any were new. It
// returns ErrConflict if signed is a different checkpoint.
func (l *Ledger) Cosigned(ctx context.Context, author AuthorID, signed []byte, keys ...c2sp.Key) (bool, error) {
	more, err := c2sp.Parse(signed)
	if err != nil {
		return false, fmt.Errorf("%w: %w", ErrBadCheckpoint, err)
	}
	added := false
	err = l.withLock(ctx, author, func(s *logState) error {
		if s.head.Size == 0 {
			return ErrUnknownAuthor
		}
		ours, err := c2sp.Parse(s.head.Checkpoint)
		if err != nil {
			return fmt.Errorf("%w: %w", ErrBadCheckpoint, err)
		}
		if ours.Text != more.Text {
			return ErrConflict
		}
		both, fresh, err := ours.Adopt(more.Sigs, keys...)
		if err != nil || !fresh {
			return err
		}
		head := s.head
		head.Checkpoint = both.Encode()
		if err := l.store.Commit(ctx, author, head.Size, nil, nil, nil, head); err != nil {
			s.loaded = false // the commit may have succeeded, so reload
			return err
		}
		s.head, added = head, true
		return nil
	})
	if err != nil {
		return false, fmt.Errorf("keeping cosignatures of %s: %w", author, err)
	}
	return added, nil
}
