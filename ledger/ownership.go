package ledger

import (
	"errors"
	"fmt"
)

// Ownership is a repository's ownership status according to one author's log.
type Ownership struct {
	Owned       bool     // the author may release into the repository and transfer it
	Transferred AuthorID // new owner, if the author transferred the repository
	Accepted    AuthorID // previous owner, if the author accepted the repository
	Transfer    uint64   // index of the Transfer entry in the previous owner's log
	Index       uint64   // index of the entry that set this status
}

// Ownership returns the status of repo in the author's log, or the zero value if the repository or author is unknown.
func (l *Ledger) Ownership(author AuthorID, repo string) (Ownership, error) {
	value, err := l.store.State(author, itemRepo+repo)
	if errors.Is(err, ErrNotFound) {
		return Ownership{}, nil
	}
	if err != nil {
		return Ownership{}, fmt.Errorf("looking up %s/%s: %w", author, repo, err)
	}
	o, err := decodeOwnership(value)
	if err != nil {
		return Ownership{}, fmt.Errorf("looking up %s/%s: %w", author, repo, err)
	}
	return o.public(), nil
}

func (o ownership) public() Ownership {
	p := Ownership{Owned: o.status == isOwned || o.status == isAccepted, Index: o.index}
	switch o.status {
	case isTransferred:
		p.Transferred = o.other
	case isAccepted:
		p.Accepted, p.Transfer = o.other, o.transfer
	}
	return p
}

// Accepted returns the index of the log entry in which author accepted ownership of repo, or ErrNotFound. The from
// argument is the previous owner, and transfer is the index of the entry in that owner's log that offered the
// repository. Later transfers do not affect the result.
func (l *Ledger) Accepted(author AuthorID, repo string, from AuthorID, transfer uint64) (uint64, error) {
	o, err := l.Ownership(author, repo)
	if err != nil {
		return 0, err
	}
	if o.Accepted == from && o.Transfer == transfer {
		return o.Index, nil
	}
	if o.Transferred == "" { // only a later transfer can have overwritten the acceptance
		return 0, fmt.Errorf("%w: %s did not accept %s from %s", ErrNotFound, author, repo, from)
	}
	return l.acceptedBefore(author, repo, from, transfer)
}

// acceptedBefore scans the author's log for the entry that accepted a transfer of repo, and returns its index. The
// scan is needed when later entries have overwritten the repository's ownership record. The from and transfer
// arguments identify the offer: the previous owner, and the index in that owner's log.
func (l *Ledger) acceptedBefore(author AuthorID, repo string, from AuthorID, transfer uint64) (uint64, error) {
	head, err := l.store.Head(author)
	if err != nil {
		return 0, err
	}
	value, err := l.store.State(author, itemKeys)
	if err != nil {
		return 0, err
	}
	keys, err := decodeKeyLog(value)
	if err != nil {
		return 0, err
	}
	f, at := newAuthorState(), uint64(0)
	err = l.entries(author, 0, head.Size, func(e *Entry) error {
		switch s := e.Statement.(type) {
		case *Release:
			if s.Repo != repo {
				return nil
			}
		case *Transfer:
			if s.Repo != repo {
				return nil
			}
		case *Accept:
			if s.Repo != repo {
				return nil
			}
			if s.From == from && s.Transfer == transfer && f.repo(repo).status != isAccepted && !keys.isVoid(e.Index) && at == 0 {
				at = e.Index
			}
		default:
			return nil
		}
		if keys.isVoid(e.Index) {
			return nil
		}
		return f.apply(e.Index, e.Statement, nil)
	})
	if err != nil {
		return 0, fmt.Errorf("looking for the acceptance of %s by %s: %w", repo, author, err)
	}
	if at == 0 {
		return 0, fmt.Errorf("%w: %s did not accept %s from %s", ErrNotFound, author, repo, from)
	}
	return at, nil
}
