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

// subjectPrefix + digest, author, [SignedBy] or [Judged] + "/" + author + "/" + index in 16 hex digits;
// no value: who endorsed or attested content, and who vouched for an author.
const subjectPrefix = "about/"

// maxSubjectEntries bounds the answers of About.
const maxSubjectEntries = 1000

// Judged is the subject under which [Store.EachAbout] finds what an author says that images or
// people are worth: endorsements, signatures on images, reports and judgements.
const Judged = "judged"

// EntryAt is the place of an entry in the network's ledger.
type EntryAt struct {
	Author ledger.AuthorID
	Index  uint64
}

// SignedBy is the subject under which [Store.EachAbout] finds the OpenPGP signatures on a
// digest that say to be by a key, in whoever's log they are.
func SignedBy(fingerprint string, d digest.Digest) string {
	return "openpgp:" + fingerprint + "@" + string(d)
}

// subjectOf is what a statement by somebody else than its subject is about.
func subjectOf(e *ledger.Entry) (subjects []string) {
	switch s := e.Statement.(type) {
	case *ledger.Endorse:
		return []string{string(s.Digest), Judged}
	case *ledger.Attest:
		if e.Share != nil {
			return nil // it says nothing of the image: see Shares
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

// NoteAbout remembers what the endorsements, attestations and vouches among these
// entries are about. It may be told the same again.
func (s *Store) NoteAbout(entries ...*ledger.Entry) error {
	var keys [][]byte
	for _, e := range entries {
		for _, subject := range subjectOf(e) {
			keys = append(keys, fmt.Appendf(nil, "%s%s/%s/%016x", subjectPrefix, subject, e.Author, e.Index))
		}
	}
	if len(keys) == 0 {
		return nil
	}
	if s.disk.checkSpace() != nil {
		if err := s.putMissing(keys); err != nil {
			return fmt.Errorf("noting statements: %w", err)
		}
		return nil
	}
	defer s.acquire()()
	if s.closed {
		return ErrClosed
	}
	batch := s.db.NewWriteBatch()
	defer batch.Cancel()
	for _, key := range keys {
		if err := batch.Set(key, nil); err != nil {
			return fmt.Errorf("noting a statement: %w", err)
		}
	}
	return batch.Flush()
}

// putMissing writes those of these keys that are not there yet, on a full disk too: they
// are of entries that are in the ledger, and a node that starts is told all of them again.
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
			records += int64(len(key)) + 64 // the head of a record
		}
		return records, 0, nil
	})
}

// About finds the endorsements and attestations of a digest, or the vouches for an
// author, made by one author or, with "", by all: ordered by who made them and then
// as they were made, at most 1,000 and at most 16, the newest, of each author; none
// is no error.
func (s *Store) About(subject string, by ledger.AuthorID) ([]EntryAt, error) {
	const ofEach = 16
	prefix := subjectPrefix + subject + "/"
	if by != "" {
		prefix += string(by) + "/"
	}
	var all []EntryAt
	err := s.view(func(txn *badger.Txn) error {
		start := 0 // of the present author's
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

// EachAbout gives all of them on a subject, by one author or, with "", by all, however many
// there are, until yield returns false.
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
