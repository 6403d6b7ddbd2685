package ledger

import (
	"errors"
	"fmt"
	"slices"

	"golang.org/x/mod/sumdb/tlog"
)

// maxTails limits the frozen logs whose restrictions are cached.
const maxTails = 256

// IsRestriction reports whether e is of a kind that can take validity away from other entries. See Restrictions in the
// package comment.
func (e *Entry) IsRestriction() bool {
	switch s := e.Statement.(type) {
	case *Revoke, *Release, *Transfer:
		return true
	case *Recover:
		return s.VoidFrom < e.Index
	case *Attest:
		member, isMember := MemberIn(e)
		_, isWithdrawal := WithdrawalIn(e)
		claim, err := NameClaimIn(s)
		return (isMember && member.Removed) || isWithdrawal || (err == nil && claim.End)
	}
	return false
}

// ApplyRestrictions makes the ledger honour restrictions that its copy of a log may lack. proven returns those of an
// author, with the entries that set the keys of their histories. It must have verified them, and must leave out the
// histories that a change of keys has superseded.
func (l *Ledger) ApplyRestrictions(proven func(AuthorID) []*Entry) { l.proven.Store(&proven) }

// Restrictions returns the restrictions that count beside the author's state: first those of a frozen log's invalid
// part, then those from [Ledger.ApplyRestrictions]. The latter may repeat entries of the log.
func (l *Ledger) Restrictions(author AuthorID) ([]*Entry, error) {
	tail, err := l.frozenTail(author)
	all := slices.Concat(tail, l.provenEntries(author))
	return slices.DeleteFunc(all, func(e *Entry) bool { return !e.IsRestriction() }), err
}

// restrictionsOn is like Restrictions, for judging e. It also returns the entries that set keys.
func (l *Ledger) restrictionsOn(e *Entry) ([]*Entry, error) {
	tail, err := l.frozenTail(e.Author)
	proven, signers := l.provenEntries(e.Author), e.signers()
	isSigner := func(k PublicKey) bool { return slices.Contains(signers, k.Fingerprint()) }
	setsSigner := func(p *Entry) bool { return p.keySet() != nil && slices.ContainsFunc(p.keySet().Keys, isSigner) }
	if len(signers) > 0 && !slices.ContainsFunc(proven, setsSigner) {
		return tail, err // e has newer keys, which may have superseded all that is proven
	}
	return slices.Concat(tail, proven), err
}

func (l *Ledger) provenEntries(author AuthorID) []*Entry {
	if proven := l.proven.Load(); proven != nil {
		return (*proven)(author)
	}
	return nil
}

// A tailKey identifies the invalid part of a frozen log.
type tailKey struct {
	root tlog.Hash
	from uint64
}

// frozenTail returns the restrictions and key events in the invalid part of the author's log, if that is frozen. The
// caller must not modify them.
func (l *Ledger) frozenTail(author AuthorID) ([]*Entry, error) {
	fault, err := l.Fault(author)
	var head Head
	if err == nil {
		head, err = l.store.Head(author)
	}
	if errors.Is(err, ErrNotFound) || errors.Is(err, ErrUnknownAuthor) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	key := tailKey{head.Root, fault.Common}
	tail, ok := l.tails.Get(key)
	if !ok {
		if tail, err = l.readTail(author, min(fault.Common, head.Size), head.Size); err != nil {
			return nil, fmt.Errorf("reading the frozen part of %s: %w", author, err)
		}
		l.tails.Set(key, tail)
	}
	return tail, nil
}

// readTail returns the restrictions and key events among the entries [from, to), without the void ones. Of a tag's
// releases it keeps the first that moves it, and the last.
func (l *Ledger) readTail(author AuthorID, from, to uint64) (tail []*Entry, err error) {
	valid, err := l.authorStateAt(author, from) // the stored state is rolled back only after the fault is saved
	if err != nil {
		return nil, err
	}
	err = l.entries(author, from, to, func(e *Entry) error {
		if r, ok := e.Statement.(*Recover); ok {
			tail = slices.DeleteFunc(tail, func(earlier *Entry) bool { return earlier.Index >= r.VoidFrom })
		}
		if e.IsRestriction() || e.keySet() != nil {
			tail = append(tail, e)
		}
		return nil
	})
	var kept []*Entry
	isMoved, last := map[string]bool{}, map[string]*Entry{}
	for _, e := range tail {
		if r := e.Release; r != nil {
			last[tagItem(r.Repo, r.Tag)] = e
		}
	}
	for _, e := range tail {
		if r := e.Release; r != nil {
			tag := tagItem(r.Repo, r.Tag)
			was, err := decodeTagValue(valid.get(tag))
			// In a repository that the author has accepted, a new tag can replace an earlier owner's.
			isNew := err != nil && valid.repo(r.Repo).status == isOwned
			isFirstMove := !isMoved[tag] && !isNew && was.digest != r.Image.Digest
			if !isFirstMove && (!isMoved[tag] || e != last[tag]) {
				continue
			}
			isMoved[tag] = true
		}
		kept = append(kept, e)
	}
	return kept, err
}

// movedReason returns why the tag of the release e must not be used although no valid entry has moved it, or "".
func (l *Ledger) movedReason(e *Entry) (string, error) {
	r := e.Release
	// A later owner's release moves a tag too. isHidden marks the owners to whom only an invalid transfer leads.
	owners, isHidden := []AuthorID{e.Author}, map[AuthorID]bool{}
	follow := func(to AuthorID, hidden bool) {
		if to != "" && !slices.Contains(owners, to) {
			owners, isHidden[to] = append(owners, to), hidden
		}
	}
	for i := 0; i < len(owners); i++ {
		owner := owners[i]
		if isHidden[owner] {
			if _, err := l.Tagged(owner, r.Repo, r.Tag); !errors.Is(err, ErrNotFound) {
				return fmt.Sprintf("the repository went to %s, who released the tag again", owner), err
			}
		}
		now, err := l.Ownership(owner, r.Repo)
		if err != nil {
			return "", err
		}
		follow(now.Transferred, isHidden[owner])
		if _, err := l.Fault(owner); errors.Is(err, ErrNotFound) {
			continue
		}
		all, err := l.Restrictions(owner)
		if err != nil {
			return "", err
		}
		for _, later := range all {
			if owner == e.Author && later.Index < e.Index {
				continue
			}
			switch s := later.Statement.(type) {
			case *Release:
				if s.Repo == r.Repo && s.Tag == r.Tag && s.Image.Digest != r.Image.Digest {
					return fmt.Sprintf("entry %d gave the tag to %s", later.Index, s.Image.Digest), nil
				}
			case *Transfer:
				if s.Repo == r.Repo {
					follow(s.To, true)
				}
			}
		}
	}
	return "", nil
}
