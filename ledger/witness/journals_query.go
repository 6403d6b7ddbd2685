package witness

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
)

// An author can ask a witness to list the author's journals that it has cosigned. This reveals a journal that was
// deleted without a local trace. The query is an empty checkpoint, signed like a journal, with an extension line that
// names the witness and the time:
//
//	public/l/bafkrei…/journals
//	0
//	47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=
//	asks public/w/0123456789abcdef+cb7f1e0a+BAAA… 1795190400
//
// The response has one line per journal: its number, its size, and the time of the last cosignature.
//
//	5577006791947779410 4711 1795190399
//
// Third-party witnesses respond that the log is unknown.

const (
	journalsPart = "/journals"
	journalsType = "text/x.dockchain.journals"
	queryPrefix  = "asks "
	// maxClockSkew is how far the clocks of an author and a witness may be apart.
	maxClockSkew = time.Hour
)

// KnownJournal describes a journal (an author's additional, private log) that a witness has cosigned.
type KnownJournal struct {
	Number uint64
	Size   uint64    // number of cosigned entries
	Time   time.Time // time of the latest cosignature
}

// AskJournals returns a query, signed with key, that asks a witness which of an author's journals (private logs) it
// has cosigned. The parameter to is the witness's key, and log is the checkpoint origin of the author's main log.
func AskJournals(log string, to note.Key, at time.Time, key ledger.Key) ([]byte, error) {
	return ledger.SignCheckpoint(ledger.Checkpoint{
		Origin: log + journalsPart, Root: emptyRoot(), Extensions: queryPrefix + to.String() + " " + strconv.FormatInt(at.Unix(), 10) + "\n",
	}, key)
}

func isJournalsQuery(origin string) bool {
	log, asks := strings.CutSuffix(origin, journalsPart)
	_, name, _ := strings.Cut(log, "/l/")
	_, err := ledger.ParseAuthorID(name)
	return asks && err == nil
}

// isCurrentQuery reports whether lines name this witness and a time within maxClockSkew of now. They are the
// checkpoint extension lines of a query made by [AskJournals].
func (w *Witness) isCurrentQuery(lines string) bool {
	line, ok := strings.CutSuffix(lines, "\n")
	to, at, cut := strings.Cut(strings.TrimPrefix(line, queryPrefix), " ")
	seconds, validTime := parseSize(at)
	return ok && cut && validTime && strings.HasPrefix(line, queryPrefix) && to == w.key.String() &&
		w.cfg.Now().Sub(time.Unix(int64(seconds), 0)).Abs() <= maxClockSkew
}

// handleJournals answers an author's query for the journals (additional, private logs) that this witness has cosigned.
// The query has the form of a checkpoint, c, and the author must have signed its note, n. The response has one line
// per journal: its number, its size, and the Unix time of its latest cosignature.
func (w *Witness) handleJournals(ctx context.Context, c ledger.Checkpoint, n note.Note) ([]byte, error) {
	if err := w.cfg.Logs.Verify(ctx, c, n); err != nil {
		return nil, fmt.Errorf("verifying journal query: %w", err)
	}
	if !w.isCurrentQuery(c.Extensions) {
		return nil, fmt.Errorf("%w: the query is for another witness, or another time", ErrUntrusted)
	}
	all := strings.TrimSuffix(c.Origin, journalsPart) + journalPart
	records, err := w.cfg.Store.Records(ctx, all, maxJournals)
	if err != nil {
		return nil, fmt.Errorf("reading records of %s: %w", c.Origin, err)
	}
	var b []byte
	for _, r := range records {
		if _, number, ok := ParseJournal(r.Origin); ok && strings.HasPrefix(r.Origin, all) {
			b = fmt.Appendf(b, "%d %d %d\n", number, r.Record.Size, r.Record.Time)
		}
	}
	return b, nil
}

// ParseKnownJournals parses a witness's list of the journals (additional, private logs) that it has cosigned for an
// author. The list has at most 64 of them.
func ParseKnownJournals(b []byte) ([]KnownJournal, error) {
	var out []KnownJournal
	for line := range strings.Lines(string(b)) {
		fields := strings.Split(strings.TrimSuffix(line, "\n"), " ")
		var n [3]uint64
		ok := len(fields) == len(n) && strings.HasSuffix(line, "\n") && len(out) < maxJournals
		for i := 0; ok && i < len(n); i++ {
			n[i], ok = parseSize(fields[i])
		}
		if !ok || n[0] == 0 || slices.ContainsFunc(out, func(k KnownJournal) bool { return k.Number == n[0] }) {
			return nil, fmt.Errorf("%w: want the journals of an author", ErrBadAnswer)
		}
		out = append(out, KnownJournal{Number: n[0], Size: n[1], Time: time.Unix(int64(n[2]), 0).UTC()})
	}
	return out, nil
}

// Journals asks the witness which of an author's journals (additional, private logs) it has cosigned. question must
// come from AskJournals. It returns ErrUnknownLog if the witness does not know the author or does not support the
// query.
func (c *Client) Journals(ctx context.Context, question []byte) ([]KnownJournal, error) {
	a, err := c.transport.AddCheckpoint(ctx, Request{Checkpoint: question}.Encode())
	if err == nil && a.Status != http.StatusOK {
		err = a.err()
	}
	var out []KnownJournal
	if err == nil {
		if mediaType, _, _ := strings.Cut(a.Type, ";"); mediaType != journalsType {
			err = fmt.Errorf("%w: %d as %q", ErrBadAnswer, a.Status, a.Type)
		} else {
			out, err = ParseKnownJournals(a.Body)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("asking witness %s for journals: %w", c.key.Name, err)
	}
	return out, nil
}

// verifyJournalsQuery checks that signed is a query made by [AskJournals] with the author's newest keys. It takes
// those keys from known, a proof from the author's main log.
func verifyJournalsQuery(known *ledger.Proved, signed []byte) error {
	log, keys, err := newestKeys(known)
	if err != nil {
		return err
	}
	c, err := ledger.ParseCheckpoint(signed, log+journalsPart, keys)
	if err == nil && (c.Size != 0 || c.Root != emptyRoot()) {
		err = errors.New("a journal query must have no entries")
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUntrusted, err)
	}
	return nil
}
