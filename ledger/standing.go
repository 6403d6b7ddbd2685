package ledger

import (
	"errors"
	"fmt"

	"github.com/opencontainers/go-digest"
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
	if s.Revoked == "" {
		s.Revoked = l.noticeReason(e)
	}
	if err != nil {
		return Standing{}, fmt.Errorf("looking up entry %d of %s: %w", e.Index, e.Author, err)
	}
	return s, nil
}

func (l *Ledger) standing(e *Entry) (Standing, error) {
	if e.Release == nil && e.Share == nil {
		return Standing{}, fmt.Errorf("%w: it is not a release", ErrBadEntry)
	}
	value, err := l.store.State(e.Author, itemKeys)
	if errors.Is(err, ErrNotFound) {
		return Standing{Revoked: l.withdrawnReason(e)}, nil
	}
	if err != nil {
		return Standing{}, err
	}
	keys, err := decodeKeyLog(value)
	if err != nil {
		return Standing{}, err
	}
	s := Standing{Known: true}
	if e.Share != nil {
		if s.Revoked = l.faultReason(e); s.Revoked == "" {
			s.Revoked, err = l.stands(e)
		}
		return s, err
	}
	if s.Revoked, err = l.revokedReason(e, keys); err != nil {
		return Standing{}, err
	}
	value, err = l.store.State(e.Author, tagItem(e.Release.Repo, e.Release.Tag))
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

// faultReason returns why e is invalid if its author has provably misbehaved, such as by forking the log, and e is
// beyond the part of the log that stays valid. Otherwise it returns "".
func (l *Ledger) faultReason(e *Entry) string {
	f, err := l.Fault(e.Author)
	if err != nil || e.Index < f.Common {
		return ""
	}
	return fmt.Sprintf("its author provably broke the rules (%s), and only the entries before %d are valid", f.Kind, f.Common)
}

// revokedReason returns why the release e is no longer valid, or "" if it is valid. keys is the history of its
// author's signing keys.
func (l *Ledger) revokedReason(e *Entry, keys keyLog) (string, error) {
	if why := l.faultReason(e); why != "" {
		return why, nil
	}
	if keys.isVoid(e.Index) {
		return reasonVoid, nil
	}
	if why := l.withdrawnReason(e); why != "" {
		return why, nil
	}
	r := e.Release
	for _, c := range []struct {
		key, what string
		isTag     bool
	}{
		{itemRevokedDigest + string(r.Image.Digest), "the image", false},
		{itemRevokedTag + r.Repo + ":" + r.Tag, fmt.Sprintf("%s:%s", r.Repo, r.Tag), true},
	} {
		v, hit, err := l.findRevocation(e, c.key, c.isTag)
		if err != nil {
			return "", err
		}
		if hit {
			return fmt.Sprintf("entry %d revokes %s%s", v.index, c.what, l.authorReason(e.Author, v)), nil
		}
	}
	value, err := l.store.State(e.Author, itemRepo+r.Repo)
	if err != nil && !errors.Is(err, ErrNotFound) {
		return "", err
	}
	if o, err := decodeOwnership(value); err == nil && o.status == isTransferred && e.Index > o.index {
		return fmt.Sprintf("the repository %s was transferred to %s in entry %d", r.Repo, o.other, o.index), nil
	}
	return l.keysRevoked(e, keys)
}

// Stands checks whether e, a log entry other than a release, is still valid. It returns "" if so, and otherwise the
// reason, worded to fit into a message. Authors withdraw endorsements and attestations by revoking the image's digest.
func (l *Ledger) Stands(e *Entry) (why string, err error) {
	if why, err = l.stands(e); why == "" {
		if why = l.noticeReason(e); why != "" {
			return why, nil // also without the log
		}
	}
	if err != nil {
		return "", fmt.Errorf("looking up entry %d of %s: %w", e.Index, e.Author, err)
	}
	return why, nil
}

func (l *Ledger) stands(e *Entry) (string, error) {
	value, err := l.store.State(e.Author, itemKeys)
	if err != nil {
		return "", err
	}
	keys, err := decodeKeyLog(value)
	if err != nil {
		return "", err
	}
	if keys.isVoid(e.Index) {
		return reasonVoid, nil
	}
	var about digest.Digest
	switch s := e.Statement.(type) {
	case *Endorse:
		about = s.Digest
	case *Attest:
		about = s.Subject
	}
	if about != "" {
		v, hit, err := l.findRevocation(e, itemRevokedDigest+string(about), false)
		if err != nil {
			return "", err
		}
		if hit {
			return fmt.Sprintf("entry %d revokes it%s", v.index, l.authorReason(e.Author, v)), nil
		}
	}
	return l.keysRevoked(e, keys)
}

// authorReason returns the author's stated reason for the revocation v as a message suffix, or "".
func (l *Ledger) authorReason(author AuthorID, v revocation) string {
	e, err := l.entry(author, v.index)
	if err != nil {
		return ""
	}
	r, ok := e.Statement.(*Revoke)
	if !ok || r.Reason == "" {
		return ""
	}
	return fmt.Sprintf(", saying %q", r.Reason)
}

func (l *Ledger) findRevocation(e *Entry, key string, isTag bool) (revocation, bool, error) {
	value, err := l.store.State(e.Author, key)
	if errors.Is(err, ErrNotFound) {
		return revocation{}, false, nil
	}
	if err != nil {
		return revocation{}, false, err
	}
	v, err := decodeRevocation(value)
	return v, v.covers(e.Index, isTag), err
}

// keysRevoked returns an explanation if key revocations leave e with too few valid signatures, and otherwise "".
func (l *Ledger) keysRevoked(e *Entry, keys keyLog) (string, error) {
	left, by := 0, revocation{}
	for _, fingerprint := range e.signers() {
		v, hit, err := l.findRevocation(e, itemRevokedKey+fingerprint, false)
		if err != nil {
			return "", err
		}
		if hit {
			by = v
		} else {
			left++
		}
	}
	if by.index == 0 {
		return "", nil
	}
	threshold, err := l.thresholdAt(e, keys)
	if err != nil || left >= threshold {
		return "", err
	}
	return fmt.Sprintf("entry %d revokes the key that signed it%s", by.index, l.authorReason(e.Author, by)), nil
}

// thresholdAt returns the number of signatures that the log entry e needed, according to keys, the history of its
// author's signing keys.
func (l *Ledger) thresholdAt(e *Entry, keys keyLog) (int, error) {
	at := uint64(0)
	for _, index := range keys.events {
		if index < e.Index {
			at = index
		}
	}
	event, err := l.entry(e.Author, at)
	if err != nil {
		return 0, err
	}
	set := event.keySet()
	if set == nil {
		return 0, fmt.Errorf("%w: the state says that entry %d is a key event", ErrWrongState, at)
	}
	return set.Threshold, nil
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
