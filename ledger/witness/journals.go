package witness

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
)

// journalPart separates the author's log origin from the journal number in a journal's origin:
// public/l/bafkrei…/journal/5577006791947779410. A journal is an additional, private log of an author; witnesses see
// only its checkpoints. Its size is unrelated to that of the main log, so it is always signed with the author's newest
// keys.

const journalPart = "/journal/"

// JournalOrigin returns the name (checkpoint origin) of one of an author's numbered journals, which are additional,
// private logs. log is the origin of the author's main log.
func JournalOrigin(log string, number uint64) string {
	return log + journalPart + strconv.FormatUint(number, 10)
}

// ParseJournal extracts the author and the journal number from the checkpoint origin of a journal, an author's
// additional, private log. ok is false for any other origin.
func ParseJournal(origin string) (author ledger.AuthorID, number uint64, ok bool) {
	_, rest, _ := strings.Cut(origin, "/l/")
	name, digits, _ := strings.Cut(rest, journalPart)
	author, err := ledger.ParseAuthorID(name)
	if err != nil {
		return "", 0, false
	}
	number, err = strconv.ParseUint(digits, 10, 63)
	if err != nil || number == 0 || strconv.FormatUint(number, 10) != digits {
		return "", 0, false
	}
	return author, number, true
}

// VerifyJournal parses and verifies the signed checkpoint of a journal, an author's additional, private log. It uses
// the newest keys in known, a proof from the author's main log.
func VerifyJournal(known *ledger.Proved, signed []byte) (ledger.Checkpoint, error) {
	log, keys, err := newestKeys(known)
	if err != nil {
		return ledger.Checkpoint{}, err
	}
	n, err := note.Parse(signed)
	if err != nil {
		return ledger.Checkpoint{}, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	c, err := ledger.ParseCheckpointText(n.Text)
	if err != nil {
		return ledger.Checkpoint{}, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	_, number, ok := ParseJournal(c.Origin)
	if !ok || c.Origin != JournalOrigin(log, number) || c.Extensions != "" {
		return ledger.Checkpoint{}, ErrUnknownLog
	}
	if _, err := ledger.ParseCheckpoint(signed, c.Origin, keys); err != nil {
		return ledger.Checkpoint{}, fmt.Errorf("%w: %w", ErrUntrusted, err)
	}
	return c, nil
}

// newestKeys verifies known, and returns its log's origin and the author's keys at its checkpoint.
func newestKeys(known *ledger.Proved) (log string, keys ledger.KeyState, err error) {
	_, head, err := known.Verify()
	if err != nil {
		return "", keys, err
	}
	first, err := ledger.DecodeEntry(known.Author(), 0, known.Inception)
	if err != nil {
		return "", keys, err
	}
	keys, err = known.KeysAt(head.Size)
	return ledger.Origin(first.Inception.Network, first.Author), keys, err
}

// maxJournals is the maximum number of journals (an author's additional, private logs) that a witness cosigns per
// author. Each costs the witness a permanent record. Few are needed, because a node starts a new journal only after a
// restore from backup.
const maxJournals = 64

// BoundJournals returns a Logs that acts like logs, but limits each author to 64 journals (additional, private logs).
// It rejects a new journal if s already has that many records for the author.
func BoundJournals(logs Logs, s Store) Logs {
	return LogsFunc(func(ctx context.Context, c ledger.Checkpoint, n note.Note) error {
		if err := logs.Verify(ctx, c, n); err != nil {
			return err
		}
		if _, _, ok := ParseJournal(c.Origin); !ok {
			return nil
		}
		if known, err := s.Record(ctx, c.Origin); err != nil || !known.isZero() {
			return err
		}
		all := c.Origin[:strings.LastIndex(c.Origin, "/")+1]
		records, err := s.Records(ctx, all, maxJournals)
		if err != nil {
			return err
		}
		if len(records) == maxJournals && strings.HasPrefix(records[maxJournals-1].Origin, all) {
			return fmt.Errorf("%w: there are %d journals of this author already", ErrUnknownLog, maxJournals)
		}
		return nil
	})
}
