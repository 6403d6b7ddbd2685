package journal

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/daylist"
	"github.com/dockchains/dockchain/reputation/runs"
)

// ErrLongStretch means that the proof of a time range would exceed MaxStretch.
var ErrLongStretch = fmt.Errorf("the proof would have more than %d MiB: prove several shorter stretches", api.MaxStretch>>20)

// rangeProof proves a run of consecutive entries, as one line of JSON. A proof file has one line for each journal with
// entries in the time range.
type rangeProof struct {
	Version    int      `json:"journal_stretch"`
	Checkpoint string   `json:"checkpoint"`
	Author     []byte   `json:"author"` // encoded ledger.Proved that establishes the author's keys
	Witnesses  []string `json:"witnesses,omitempty"`
	First      uint64   `json:"first"`
	// AuthorLater is a newer Author, which shows that the keys were replaced.
	AuthorLater []byte `json:"author_later,omitempty"`
	// Others holds the Merkle hashes needed to compute the root: those of the largest subtrees before the proved
	// entries, followed by those after them.
	Others []tlog.Hash     `json:"others,omitempty"`
	Days   []api.LockedDay `json:"days,omitempty"`
	// Entries holds each entry after a type byte: 'e' for plain text, 's' for a hash and an encrypted entry, or 'h'
	// for only the hash of an entry outside the time range.
	Entries [][]byte `json:"entries"`
	periodClaim
}

const plainEntry, sealedEntry, otherEntry = 'e', 's', 'h'

// IsStretch reports whether b is a proof of a time range rather than of a single entry.
func IsStretch(b []byte) bool {
	return bytes.Contains(b[:min(len(b), 64)], []byte(`"journal_stretch"`))
}

// rangeProofOf builds the entry list of a proof for f's time range, considering only the journal's first size entries.
// [rangeProof.finish] completes the proof. days identifies the daily keys of any encrypted entries in it.
func (v *view) rangeProofOf(ctx context.Context, f Filter, size uint64) (s rangeProof, days []api.JournalDay, err error) {
	since, until := f.span()
	v.ciphers = v.ciphers.within(since, until) // a proof opens no other sealed day
	scan, err := v.scanPeriod(ctx, f)
	if err != nil {
		return s, nil, err
	}
	var marks []rawEntry // entries of another time that reveal nothing, and would otherwise count as withheld
	shown, last, total := map[uint64][]byte{}, uint64(0), 0
	err = v.walk(ctx, 0, since, until, func(n uint64, r record) error {
		if n >= size {
			return nil
		}
		if err := scan.readUpTo(ctx, v, n); err != nil {
			return err
		}
		scan.add(n, r)
		if r.isSealed() && dayOverlaps(r.day(), since, until) {
			if shown[n] = slices.Concat([]byte{sealedEntry}, r.hash[:], r.leaf); !slices.Contains(days, r.day()) {
				days = append(days, r.day())
			}
		} else if f.proves(r.leaf) {
			shown[n] = append([]byte{plainEntry}, r.leaf...)
		} else {
			if len(shown) > 0 && (isMark(r.leaf) || actionOf(r.leaf) == daylist.End) {
				marks = append(marks, rawEntry{n, r}.clone())
			}
			return nil
		}
		if last = n; len(shown) == 1 {
			s.First = n
		}
		if total += len(shown[n])*4/3 + 6; total+int(last-s.First+1-uint64(len(shown)))*47 > api.MaxStretch-1<<20 {
			return ErrLongStretch
		}
		return nil
	})
	if err == nil {
		err = scan.readUpTo(ctx, v, size)
	}
	if err != nil {
		return s, nil, err
	}
	s.Since, s.Until = f.Since.UTC(), f.Until.UTC()
	marks = slices.DeleteFunc(marks, func(e rawEntry) bool { return e.number > last })
	s.setContext(append(scan.evidence(), marks...), shown)
	if len(shown) == 0 {
		if len(s.Context) == 0 {
			return s, nil, nil
		}
		s.First, last = s.Context[0].Number, s.Context[0].Number // the format needs an entry, and its hash will do
	}
	var block []tlog.Hash
	for n := s.First; n <= last; n++ {
		if n%blockSize == 0 {
			block = nil
		}
		if shown[n] == nil && block == nil {
			if v.segmentOf(n) == nil {
				return s, nil, fmt.Errorf("%w: number %d", ErrGone, n)
			}
			if block, err = v.leaves(v.segmentOf(n), n); err != nil {
				return s, nil, err
			}
		}
		if shown[n] == nil {
			shown[n] = append([]byte{otherEntry}, block[n%blockSize][:]...)
		}
		s.Entries = append(s.Entries, shown[n])
	}
	return s, days, nil
}

func (s *rangeProof) end() uint64 { return s.First + uint64(len(s.Entries)) }

// finish completes the proof s, verifies it, and returns it as a JSON line. It adds the checkpoint signed, which
// covers the first size entries of v, and the Merkle hashes for the entries outside s. author proves the signing keys.
func (s *rangeProof) finish(v *view, size uint64, signed []byte, author *ledger.Proved) ([]byte, error) {
	s.Version, s.Checkpoint, s.Author = 1, string(signed), author.Encode()
	for _, at := range append(coveringSubtrees(0, s.First), coveringSubtrees(s.end(), size)...) {
		h, err := v.hash(at)
		if err != nil {
			return nil, err
		}
		s.Others = append(s.Others, h)
	}
	if err := s.proveContext(v, size); err != nil {
		return nil, err
	}
	if _, _, err := s.verify(); err != nil { // detects an entry that was altered on disk
		return nil, fmt.Errorf("%w: %w", api.ErrBadJournalProof, err)
	}
	b, err := json.Marshal(s)
	return append(b, '\n'), err
}

// ProveStretch returns a proof that the entries between since and until are in the journal, and that none in between
// was left out. It also proves their [api.JournalPeriod], and returns nil if the journal knows nothing of that time.
// author is a current proof of any entry in the author's log, and establishes the signing keys.
func (j *Journal) ProveStretch(ctx context.Context, since, until time.Time, author *ledger.Proved) ([]byte, error) {
	v := j.view()
	s, _, err := v.rangeProofOf(ctx, Filter{Since: since, Until: until}, v.size)
	if err != nil || s.Entries == nil {
		return nil, err
	}
	var x proofExtra
	signed, size, err := j.bestCheckpoint(v, s.lastNumber(), &x)
	if err != nil {
		return nil, err
	}
	s.Witnesses = x.Witnesses
	return s.finish(v, size, signed, author)
}

// ProveStretch returns a proof of the copy's entries between since and until, like [Journal.ProveStretch]. signed is
// the checkpoint to prove against, signed by the journal's author. Encrypted entries whose daily key the copy lacks
// stay encrypted in the proof.
func (c *Copy) ProveStretch(ctx context.Context, since, until time.Time, author *ledger.Proved, signed []byte) ([]byte, error) {
	at, err := verifyCheckpoint(author, signed)
	if err != nil {
		return nil, fmt.Errorf("verifying the copy's last checkpoint: %w", err)
	}
	v := c.j.view()
	s, days, err := v.rangeProofOf(ctx, Filter{Since: since, Until: until}, at.Size)
	if err != nil || s.Entries == nil {
		return nil, err
	}
	if _, newest := v.times(); s.Entries[0][0] == otherEntry && newest.Before(since.Truncate(dayLength)) {
		return nil, nil // the copy ends on an earlier day
	}
	s.Days = slices.DeleteFunc(c.Locked(), func(d api.LockedDay) bool { return !slices.Contains(days, d.JournalDay) })
	author, s.AuthorLater = c.authorProofs(author, signed)
	return s.finish(v, at.Size, signed, author)
}

// Begins returns the approximate time of the oldest stored entry, or zero if there is none.
func (j *Journal) Begins() time.Time {
	if v := j.view(); len(v.segments) > 0 && v.segments[0].count() > 0 {
		return time.UnixMilli(v.segments[0].block(0).oldest)
	}
	return time.Time{}
}

// Begins returns the approximate time of the copy's oldest entry, or zero if there is none.
func (c *Copy) Begins() time.Time { return c.j.Begins() }

// verify checks the checkpoint's signature, and that the entries and s.Others hash to its root.
func (s *rangeProof) verify() (author *ledger.Proved, c ledger.Checkpoint, err error) {
	if author, err = ledger.DecodeProved(s.Author); err != nil {
		return nil, c, err
	}
	if c, err = verifyCheckpoint(author, []byte(s.Checkpoint)); err != nil {
		return nil, c, err
	}
	if s.Version != 1 || len(s.Entries) == 0 || c.Size > 1<<maxLevel || s.First >= c.Size || s.end() > c.Size {
		return nil, c, errors.New("its entries are not in that journal")
	}
	others := append(coveringSubtrees(0, s.First), coveringSubtrees(s.end(), c.Size)...)
	if len(others) != len(s.Others) {
		return nil, c, fmt.Errorf("it has %d hashes, and needs %d", len(s.Others), len(others))
	}
	for _, b := range s.Entries {
		if len(b) <= tlog.HashSize || (b[0] == otherEntry && len(b) != 1+tlog.HashSize) || !slices.Contains([]byte{plainEntry, sealedEntry, otherEntry}, b[0]) {
			return nil, c, errBadEntry
		}
	}
	var hash func(treePos) tlog.Hash
	hash = func(p treePos) tlog.Hash {
		if first := p.N << p.Level; first < s.First || first >= s.end() {
			if i := slices.Index(others, p); i >= 0 {
				return s.Others[i]
			}
		}
		if p.Level > 0 {
			return tlog.NodeHash(hash(treePos{p.Level - 1, 2 * p.N}), hash(treePos{p.Level - 1, 2*p.N + 1}))
		}
		if b := s.Entries[p.N-s.First]; b[0] != plainEntry {
			return tlog.Hash(b[1:])
		}
		return tlog.RecordHash(s.Entries[p.N-s.First][1:])
	}
	tops := coveringSubtrees(0, c.Size)
	root := hash(tops[len(tops)-1])
	for _, p := range slices.Backward(tops[:len(tops)-1]) {
		root = tlog.NodeHash(hash(p), root)
	}
	if root != c.Root {
		return nil, c, errors.New("its entries are not those that the author signed")
	}
	return author, c, s.verifyContext(c)
}

// CheckStretch verifies a self-contained proof of a time range. It decrypts the entries of the days in keys.
func CheckStretch(b []byte, keys Keys) (all []api.ProvedStretch, err error) {
	for d := json.NewDecoder(bytes.NewReader(b)); len(all) == 0 || d.More(); {
		var s rangeProof
		var one api.ProvedStretch
		if err = d.Decode(&s); err == nil {
			one, err = s.check(keys.ciphers())
		}
		if err == nil && len(all) > 0 && one.Author != all[0].Author {
			err = errors.New("it is of several authors")
		}
		if err != nil {
			return nil, fmt.Errorf("%w: %w", api.ErrBadJournalProof, err)
		}
		all = append(all, one)
	}
	return all, nil
}

func (s *rangeProof) check(with ciphers) (out api.ProvedStretch, err error) {
	author, c, err := s.verify()
	if err != nil {
		return out, err
	}
	out = api.ProvedStretch{Author: author.Author(), First: s.First, Last: s.end() - 1, Days: s.Days, Entries: []api.JournalEntry{}}
	_, out.Journal, _ = witness.ParseJournal(c.Origin)
	var readable []rawEntry
	for i, b := range s.Entries {
		n, r := s.First+uint64(i), record{leaf: b[1:], hash: tlog.RecordHash(b[1:])}
		if b[0] == otherEntry {
			if !s.explains(n) {
				out.Withheld++
			}
			continue
		}
		if b[0] == sealedEntry {
			r = record{hash: tlog.Hash(b[1:]), leaf: b[1+tlog.HashSize:]}
			if r = with.decrypt(r); tlog.RecordHash(r.leaf) != r.hash {
				out.Sealed++
				continue
			}
		}
		var e runs.Event
		if e, err = DecodeEntry(r.leaf); err != nil {
			return out, err
		}
		readable = append(readable, rawEntry{n, r})
		if !daylist.Has(&e) {
			out.Entries = append(out.Entries, api.JournalEntry{Number: n, Event: e})
		}
	}
	out.Period = s.provedPeriod(readable)
	out.Witnesses, err = verifyWitnesses([]byte(s.Checkpoint), s.Witnesses)
	if err != nil {
		return out, err
	}
	out.KeysReplacedBy, err = s.keysReplacedBy(author)
	return out, err
}
