package store

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/dgraph-io/badger/v4"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/openpgp"
)

// subjectPrefix begins the keys that index endorsements, attestations and vouches: prefix + subject + "/" + author +
// "/" + index in 16 hex digits, with no value. The subject is a digest, an author, [SignedBy] or [Judged].
const subjectPrefix = "about/"

// maxSubjectEntries limits the number of results of About.
const maxSubjectEntries = 1000

// Judged is the subject under which [Store.EachAbout] finds all entries that rate images or people: endorsements,
// image signatures, reports and judgements.
const Judged = "judged"

// EntryAt identifies a ledger entry by its author and log index.
type EntryAt struct {
	Author ledger.AuthorID
	Index  uint64
}

// SignedBy returns the subject under which [Store.EachAbout] finds OpenPGP signatures on d, in any log, that claim to
// be by the given key.
func SignedBy(fingerprint string, d digest.Digest) string {
	return "openpgp:" + fingerprint + "@" + string(d)
}

// subjectOf returns the lookup keys under which the log entry e is indexed, such as the digest of the image that it
// endorses or the ID of the author that it vouches for.
func subjectOf(e *ledger.Entry) (subjects []string) {
	switch s := e.Statement.(type) {
	case *ledger.Endorse:
		return []string{string(s.Digest), Judged}
	case *ledger.Attest:
		if e.Share != nil {
			return nil // shares have their own index; see Shares
		}
		if s.PredicateType == ledger.ReportPredicate || s.PredicateType == ledger.JudgementPredicate {
			return []string{Judged}
		}
		signed, err := ledger.SignatureIn(s)
		if err != nil {
			return []string{string(s.Subject)}
		}
		if len(signed.OpenPGP) == 0 {
			return []string{string(s.Subject), Judged}
		}
		found, err := openpgp.ReadSignatures(signed.OpenPGP)
		if err != nil || len(found) != 1 {
			return nil
		}
		return []string{string(s.Subject), SignedBy(found[0].Signer(), s.Subject), Judged}
	case *ledger.Vouch:
		return []string{string(s.For)}
	}
	return nil
}

// subjectKeys returns the database keys that index e by its subjects.
func subjectKeys(e *ledger.Entry) (keys [][]byte) {
	for _, subject := range subjectOf(e) {
		keys = append(keys, fmt.Appendf(nil, "%s%s/%s/%016x", subjectPrefix, subject, e.Author, e.Index))
	}
	return keys
}

// NoteAbout indexes the log entries that endorse or attest to an image, or vouch for an author, so that [Store.About]
// finds them by that image or author. It is idempotent.
func (s *Store) NoteAbout(entries ...*ledger.Entry) error {
	var keys [][]byte
	for _, e := range entries {
		keys = append(keys, subjectKeys(e)...)
	}
	if len(keys) == 0 {
		return nil
	}
	if s.disk.checkSpace() != nil {
		if err := s.putMissing(keys); err != nil {
			return fmt.Errorf("indexing statements: %w", err)
		}
		return nil
	}
	defer s.acquire()()
	if s.closed {
		return ErrClosed
	}
	defer s.writes.Add()
	batch := s.db.NewWriteBatch()
	defer batch.Cancel()
	for _, key := range keys {
		if err := batch.Set(key, nil); err != nil {
			return fmt.Errorf("indexing a statement: %w", err)
		}
	}
	return batch.Flush()
}

// putMissing writes the index keys that do not exist yet. It must work on a full disk, because the node indexes its
// ledger entries again at startup.
func (s *Store) putMissing(keys [][]byte) error {
	return s.updateWithReserve(func(txn *badger.Txn) (records, _ int64, err error) {
		for _, key := range keys {
			there, err := exists(txn, string(key))
			if err != nil {
				return 0, 0, err
			}
			if there {
				continue
			}
			if err := txn.Set(key, nil); err != nil {
				return 0, 0, err
			}
			records += int64(len(key)) + 64 // per-record overhead
		}
		return records, 0, nil
	})
}

// About returns the endorsements and attestations of a digest, or the vouches for an author. If by is not "", only
// that author's entries are returned. Results are sorted by author and index, and limited to each author's newest 16
// and to 1,000 in total.
func (s *Store) About(subject string, by ledger.AuthorID) ([]EntryAt, error) {
	const ofEach = 16
	prefix := subjectPrefix + subject + "/"
	if by != "" {
		prefix += string(by) + "/"
	}
	var all []EntryAt
	err := s.view(func(txn *badger.Txn) error {
		start := 0 // index of the current author's first result
		for rest := range each(txn, prefix, "", false) {
			key := strings.TrimPrefix(prefix+rest, subjectPrefix+subject+"/")
			author, hex, _ := strings.Cut(key, "/")
			n, err := strconv.ParseUint(hex, 16, 64)
			if err != nil {
				return fmt.Errorf("reading %s%s: %w", prefix, rest, ErrCorrupt)
			}
			at := EntryAt{ledger.AuthorID(author), n}
			switch {
			case start < len(all) && all[start].Author != at.Author:
				start = len(all)
			case len(all)-start == ofEach:
				all = append(all[:start], all[start+1:]...)
			}
			if len(all) >= maxSubjectEntries {
				return nil
			}
			all = append(all, at)
		}
		return nil
	})
	return all, err
}

// EachAbout calls yield for each log entry about subject, such as an image digest or an author ID, until yield returns
// false. If by is not "", it covers only that author's entries. Unlike [Store.About], it has no limit.
func (s *Store) EachAbout(subject string, by ledger.AuthorID, yield func(EntryAt) bool) error {
	prefix, from := subjectPrefix+subject+"/", ""
	if by != "" {
		from = string(by) + "/"
	}
	return s.view(func(txn *badger.Txn) error {
		for rest := range each(txn, prefix+from, "", false) {
			author, hex, _ := strings.Cut(from+rest, "/")
			n, err := strconv.ParseUint(hex, 16, 64)
			if err != nil {
				return fmt.Errorf("reading %s%s: %w", prefix, rest, ErrCorrupt)
			}
			if !yield(EntryAt{ledger.AuthorID(author), n}) {
				return nil
			}
		}
		return nil
	})
}
