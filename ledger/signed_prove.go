package ledger

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/opencontainers/go-digest"
	"golang.org/x/mod/sumdb/tlog"
)

// ProveSigned returns a proof of the author's log entries at indexes, which sign image d, and of their current
// revocation status. It returns ErrFrozen if the log is frozen for a rule violation, because its state cannot be
// trusted then.
func (l *Ledger) ProveSigned(ctx context.Context, author AuthorID, d digest.Digest, indexes ...uint64) (*SignedLog, error) {
	var p *SignedLog
	err := l.withLock(ctx, author, func(s *logState) (err error) {
		switch {
		case s.head.Size == 0:
			return ErrUnknownAuthor
		case s.frozen:
			return ErrFrozen
		}
		p, err = l.proveSigned(s, d, indexes)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("proving what %s signed: %w", author, err)
	}
	return p, nil
}

func (l *Ledger) proveSigned(s *logState, d digest.Digest, indexes []uint64) (_ *SignedLog, err error) {
	f := s.authorState
	show := func(key string) StateProof { return StateProof{f.get(key), f.tree.Prove([]byte(key))} }
	p := &SignedLog{Keys: show(itemKeys), Digest: show(itemRevokedDigest + string(d))}
	if p.Last, err = l.prove(s.author, s.head.Size-1); err != nil {
		return nil, err
	}
	for _, index := range slices.Compact(slices.Sorted(slices.Values(indexes))) {
		e, err := l.entry(s.author, index)
		if err != nil {
			return nil, err
		}
		var one SignedEntry
		if index != p.Last.Index {
			proof, err := tlog.ProveRecord(int64(s.head.Size), int64(index), l.hashReader(s.author))
			if err != nil {
				return nil, err
			}
			one.KeyEvent = KeyEvent{index, e.Leaf, proof}
		}
		if r := e.Release; r != nil {
			one.Tag, one.Repo = show(tagItem(r.Repo, r.Tag)), show(itemRepo+r.Repo)
			one.TagRevoked = show(itemRevokedTag + r.Repo + ":" + r.Tag)
		}
		for _, fingerprint := range e.signers() {
			one.Signers = append(one.Signers, show(itemRevokedKey+fingerprint))
		}
		p.Entries = append(p.Entries, one)
	}
	return p, nil
}

// NewSigned combines the proofs of different authors' logs in the given order, skipping those that would exceed the
// size limits. It also returns the number of logs included.
func NewSigned(repository string, d digest.Digest, logs ...*SignedLog) (*Signed, int) {
	p := &Signed{Repository: repository, Digest: d}
	room, left, n := MaxSigned-len(p.Encode()), MaxSignedSignatures, 0
	for _, log := range logs {
		if size := log.Size(); size <= room && len(log.Entries) <= left {
			room, left, n = room-size, left-len(log.Entries), n+1
			p.Logs = append(p.Logs, *log)
		}
	}
	slices.SortFunc(p.Logs, func(a, b SignedLog) int {
		return cmp.Compare(a.Last.Author(), b.Last.Author())
	})
	return p, n
}
