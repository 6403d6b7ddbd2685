package ledger

import (
	"cmp"
	"errors"
	"fmt"
)

// Standing is the status of a release according to the local copy of its author's log.
type Standing struct {
	Known   bool   // the author's log is stored locally
	Revoked string // why the release is invalid, as a clause; "" if it is valid
	Latest  uint64 // index of the tag's latest release, or 0 if there is none
}

// reasonVoid is the reason reported for a log entry that its author invalidated with a [Recover] after a key theft.
const reasonVoid = "it was signed with compromised keys"

// Standing looks up e, a verified release or [Share], in the local copy of its author's log. The result says whether e
// is revoked, and which release of its tag is the latest. Latest is always 0 for a share.
func (l *Ledger) Standing(e *Entry) (Standing, error) {
	s, err := l.standing(e)
	if err != nil {
		return Standing{}, fmt.Errorf("looking up entry %d of %s: %w", e.Index, e.Author, err)
	}
	return s, nil
}

func (l *Ledger) standing(e *Entry) (Standing, error) {
	if e.Release == nil && e.Share == nil {
		return Standing{}, fmt.Errorf("%w: it is not a release", ErrBadEntry)
	}
	why, known, err := l.revokedReason(e)
	s := Standing{Known: known, Revoked: cmp.Or(l.FaultReason(e), why)}
	if err != nil || e.Share != nil {
		return s, err
	}
	value, err := l.store.State(e.Author, tagItem(e.Release.Repo, e.Release.Tag))
	switch {
	case errors.Is(err, ErrNotFound):
		return s, nil
	case err != nil:
		return Standing{}, err
	}
	at, err := decodeTagValue(value)
	s.Latest = at.index
	return s, err
}

// FaultReason returns why e is invalid if its author has provably misbehaved, such as by forking the log, and e is
// beyond the part of the log that stays valid. Otherwise it returns "".
func (l *Ledger) FaultReason(e *Entry) string {
	f, err := l.Fault(e.Author)
	if err != nil || e.Index < f.Common {
		return ""
	}
	return fmt.Sprintf("its author provably broke the rules (%s), and only the entries before %d are valid", f.Kind, f.Common)
}

// Stands checks whether e, a log entry other than a release, is still valid. It returns "" if so, and otherwise the
// reason, worded to fit into a message. Authors withdraw endorsements and attestations by revoking the image's digest.
func (l *Ledger) Stands(e *Entry) (why string, err error) {
	why, known, err := l.revokedReason(e)
	if err == nil && why == "" && !known {
		err = ErrNotFound
	}
	if err != nil {
		return "", fmt.Errorf("looking up entry %d of %s: %w", e.Index, e.Author, err)
	}
	return why, nil
}

// ApplyNotices makes the ledger treat an entry as revoked whenever reason returns an explanation. It is for proofs of
// revocations and key changes that the local log does not have yet. signers are the fingerprints of the entry's keys.
func (l *Ledger) ApplyNotices(reason func(e *Entry, signers []string) string) {
	l.noticed.Store(&reason)
}

func (l *Ledger) noticeReason(e *Entry) string {
	if reason := l.noticed.Load(); reason != nil {
		return (*reason)(e, e.signers())
	}
	return ""
}
