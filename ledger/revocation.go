package ledger

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/opencontainers/go-digest"
)

// A revocationCheck decides whether an entry is revoked, by its author's state or by a restriction.
type revocationCheck struct {
	ledger *Ledger
	entry  *Entry
	known  bool     // the author's log is stored
	keys   keyLog   // zero unless known
	others []*Entry // restrictions, and the entries that set their keys

	ignoresOtherTags bool // leaves out the rule for replaced releases
	ignoresTags      bool // leaves out all revocations and withdrawals of tags
}

func (l *Ledger) newRevocationCheck(e *Entry) (c revocationCheck, err error) {
	c = revocationCheck{ledger: l, entry: e}
	value, err := l.store.State(e.Author, itemKeys)
	if c.known = err == nil; c.known {
		c.keys, err = decodeKeyLog(value)
	}
	if err != nil && !errors.Is(err, ErrNotFound) {
		return c, err
	}
	c.others, err = l.restrictionsOn(e)
	return c, err
}

// revokedReason returns why e is revoked, or "", and whether its author's log is stored.
func (l *Ledger) revokedReason(e *Entry) (why string, known bool, err error) {
	return l.checkRevocation(e, revocationCheck.reason)
}

// checkRevocation is revokedReason for the rules that reason applies.
func (l *Ledger) checkRevocation(e *Entry, reason func(revocationCheck) (string, error)) (why string, known bool, err error) {
	for {
		// A freeze moves revocations from the state to the restrictions. A check that it overtakes may find neither.
		before := l.freezes.Load()
		check, err := l.newRevocationCheck(e)
		if err == nil {
			why, err = reason(check)
		}
		if l.freezes.Load() == before {
			return why, check.known, err
		}
	}
}

func (c revocationCheck) reason() (string, error) {
	if c.isVoid() {
		return reasonVoid, nil
	}
	var why string
	var err error
	switch s := c.entry.Statement.(type) {
	case *Release:
		why, err = c.releaseReason(s)
	case *Endorse:
		why, err = c.digestReason(s.Digest, "it")
	case *Attest:
		why, err = c.digestReason(s.Subject, "it")
	}
	if why == "" && err == nil {
		why, err = c.keyReason()
	}
	if why == "" && err == nil {
		why = c.ledger.noticeReason(c.entry)
	}
	return why, err
}

func (c revocationCheck) isVoid() bool {
	return c.keys.isVoid(c.entry.Index) || slices.ContainsFunc(c.others, func(other *Entry) bool {
		r, ok := other.Statement.(*Recover)
		return ok && r.VoidFrom <= c.entry.Index && c.entry.Index < other.Index
	})
}

func (c revocationCheck) releaseReason(r *Release) (string, error) {
	withdrawable := c.entry
	if c.ignoresTags {
		withdrawable = withoutTag(c.entry)
	}
	if why := c.ledger.withdrawnReason(withdrawable); why != "" {
		return why, nil
	}
	if why, err := c.digestReason(r.Image.Digest, "the image"); why != "" || err != nil {
		return why, err
	}
	if why, err := c.tagReason(r); why != "" || err != nil {
		return why, err
	}
	o, err := c.ledger.Ownership(c.entry.Author, r.Repo)
	if o.Transferred != "" && c.entry.Index > o.Index {
		return fmt.Sprintf("the repository %s was transferred to %s in entry %d", r.Repo, o.Transferred, o.Index), nil
	}
	return "", err
}

// tagReason returns an explanation if the revocation of r's own tag or of another one has ended r.
func (c revocationCheck) tagReason(r *Release) (string, error) {
	if c.ignoresTags {
		return "", nil
	}
	if why, err := c.find(Revoke{Repo: r.Repo, Tag: r.Tag}, r.Repo+":"+r.Tag); why != "" || err != nil {
		return why, err
	}
	return c.replacedReason(r)
}

func (c revocationCheck) digestReason(d digest.Digest, what string) (string, error) {
	return c.find(Revoke{Digest: d}, what)
}

// keyReason returns an explanation if key revocations leave the entry with too few signatures, and otherwise "".
func (c revocationCheck) keyReason() (string, error) {
	left, last := 0, ""
	for _, fingerprint := range c.entry.signers() {
		why, err := c.find(Revoke{Key: fingerprint}, "the key that signed it")
		switch {
		case err != nil:
			return "", err
		case why == "":
			left++
		default:
			last = why
		}
	}
	if last == "" {
		return "", nil
	}
	threshold, err := c.threshold()
	if err != nil || left >= threshold {
		return "", err
	}
	return last, nil
}

// find returns an explanation if the revocations of target's digest, tag or key cover the entry, and otherwise "". They
// add up as they do in the state. what names the target in the explanation.
func (c revocationCheck) find(target Revoke, what string) (string, error) {
	var sum revocation
	value, err := c.ledger.store.State(c.entry.Author, target.item())
	if err == nil {
		sum, err = decodeRevocation(value)
	}
	if err != nil && !errors.Is(err, ErrNotFound) {
		return "", err
	}
	var last *Revoke // nil if it is in the state
	for _, other := range c.others {
		r, ok := other.Statement.(*Revoke)
		if !ok || r.Digest != target.Digest || r.Key != target.Key || r.Repo != target.Repo || r.Tag != target.Tag {
			continue
		}
		if r.Key != "" && !c.mayRevokeKey(other.Index, r.Key) {
			continue
		}
		if other.Index > sum.index {
			last = r
		}
		sum = sum.add(revocation{other.Index, r.LastValid})
	}
	if sum.index == 0 || !sum.covers(c.entry.Index, target.Tag != "") {
		return "", nil
	}
	if last == nil {
		if e, err := c.ledger.entry(c.entry.Author, sum.index); err == nil { // it only adds the author's words
			last, _ = e.Statement.(*Revoke)
		}
	}
	return explainRevocation(sum.index, what, last), nil
}

// explainRevocation says that the entry at index revokes what. r, which may be nil, adds the author's words.
func explainRevocation(index uint64, what string, r *Revoke) string {
	if r != nil && r.Reason != "" {
		what += fmt.Sprintf(", saying %q", r.Reason)
	}
	return fmt.Sprintf("entry %d revokes %s", index, what)
}

// mayRevokeKey reports whether a revocation of the key at index leaves enough keys. If in doubt, it does.
func (c revocationCheck) mayRevokeKey(index uint64, fingerprint string) bool {
	sets, err := c.keySetsAt(index)
	return err != nil || slices.ContainsFunc(sets, func(set *KeySet) bool {
		return (&keyLog{KeyState: set.State()}).canRevoke(fingerprint)
	})
}

// threshold returns the number of signatures that the entry needed.
func (c revocationCheck) threshold() (highest int, err error) {
	sets, err := c.keySetsAt(c.entry.Index)
	for _, set := range sets {
		highest = max(highest, set.Threshold)
	}
	return highest, err
}

// keySetsAt returns the keys that may have been current at index: those of the log, and those that other entries have
// set since.
func (c revocationCheck) keySetsAt(index uint64) (sets []*KeySet, err error) {
	at := uint64(0)
	for _, event := range c.keys.events {
		if event < index {
			at = event
		}
	}
	if c.known {
		event, err := c.ledger.entry(c.entry.Author, at)
		if err != nil {
			return nil, err
		}
		if event.keySet() == nil {
			return nil, fmt.Errorf("%w: the state says that entry %d is a key event", ErrWrongState, at)
		}
		sets = append(sets, event.keySet())
	}
	for _, other := range c.others {
		if set := other.keySet(); set != nil && at <= other.Index && other.Index < index {
			sets = append(sets, set)
		}
	}
	return sets, nil
}

// DigestRevocation returns why author has revoked the digest d itself, or "". That ends all her later releases of d,
// but may spare earlier ones.
func (l *Ledger) DigestRevocation(author AuthorID, d digest.Digest) (string, error) {
	head, err := l.Head(author)
	if err != nil {
		return "", err
	}
	next := &Entry{Author: author, Index: head.Size, Statement: &Endorse{Digest: d}}
	why, _, err := l.checkRevocation(next, func(c revocationCheck) (string, error) { return c.digestReason(d, "it") })
	return why, err
}

// Revocations returns the indexes of revocations in author's log that together have the effect of all of them, in
// ascending order. They come from the author's state, so that the log need not be read. The state names only the last
// revocation of each thing. So ok is false if an earlier one covered more, or if any tag is revoked: that tag may have
// named another image at an earlier revocation.
func (l *Ledger) Revocations(author AuthorID) (indexes []uint64, ok bool, _ error) {
	items, err := l.itemsAfter(author, itemRevoked, "", math.MaxInt)
	if err != nil {
		return nil, false, fmt.Errorf("listing the revocations of %s: %w", author, err)
	}
	for _, item := range items {
		sum, err := decodeRevocation(item.Value)
		if err != nil {
			return nil, false, err
		}
		e, err := l.entry(author, sum.index)
		if err != nil {
			return nil, false, err
		}
		if last, isRevoke := e.Statement.(*Revoke); !isRevoke || last.Tag != "" || last.LastValid != sum.lastValid {
			return nil, false, nil
		}
		indexes = append(indexes, sum.index)
	}
	slices.Sort(indexes)
	return indexes, true, nil
}
