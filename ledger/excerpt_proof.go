package ledger

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger/statemap"
)

// Limits of one excerpt: its keys and entries together, and the bytes of those entries.
const maxExcerptItems, maxExcerptBytes = 1024, 4 << 20

// An excerptQuery names keys of an author's state, and entries of the log.
type excerptQuery struct {
	Keys    []string `json:"keys"`
	Entries []uint64 `json:"entries,omitempty"`
}

func (q excerptQuery) len() int { return len(q.Keys) + len(q.Entries) }

// with returns the union of two queries.
func (q excerptQuery) with(more excerptQuery) excerptQuery {
	keys, entries := slices.Concat(q.Keys, more.Keys), slices.Concat(q.Entries, more.Entries)
	slices.Sort(keys)
	slices.Sort(entries)
	return excerptQuery{slices.Compact(keys), slices.Compact(entries)}
}

// An excerptProof answers an excerptQuery at one checkpoint.
type excerptProof struct {
	Last    []byte         `json:"last"` // the log's last entry, as an encoded Proved
	Items   []excerptItem  `json:"items"`
	Entries []excerptEntry `json:"entries,omitempty"`
}

type excerptItem struct {
	Key   string `json:"key"`
	Value []byte `json:"value,omitempty"` // nil if the key is absent
	Proof []byte `json:"proof"`
}

type excerptEntry struct {
	Index uint64      `json:"index"`
	Entry []byte      `json:"entry"`
	Proof []tlog.Hash `json:"proof"`
}

// ProveExcerpt answers the untrusted query of an [Excerpt]. Both are JSON. It returns ErrFrozen for a frozen log.
func (l *Ledger) ProveExcerpt(ctx context.Context, author AuthorID, query []byte) ([]byte, error) {
	var q excerptQuery
	if err := json.Unmarshal(query, &q); err != nil {
		return nil, fmt.Errorf("reading a query for proofs: %w", err)
	}
	if q.len() > maxExcerptItems {
		return nil, fmt.Errorf("%w: a query for %d proofs, the limit is %d", ErrTooLarge, q.len(), maxExcerptItems)
	}
	var p excerptProof
	err := l.withLock(ctx, author, func(s *logState) (err error) {
		p, err = l.proveExcerpt(s, q)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("proving parts of the log of %s: %w", author, err)
	}
	return json.Marshal(p)
}

func (l *Ledger) proveExcerpt(s *logState, q excerptQuery) (p excerptProof, _ error) {
	if s.frozen {
		return p, ErrFrozen
	}
	last, err := l.prove(s.author, s.head.Size-1)
	if err != nil {
		return p, err
	}
	p.Last = last.Encode()
	for _, key := range q.Keys {
		proof := s.authorState.tree.Prove([]byte(key))
		p.Items = append(p.Items, excerptItem{key, s.authorState.get(key), proof.Encode()})
	}
	size := 0
	for _, index := range q.Entries {
		if index >= last.Index {
			continue
		}
		leaves, err := l.store.Leaves(s.author, index, index+1)
		if err != nil {
			return p, err
		}
		if size += len(leaves[0]); size > maxExcerptBytes {
			return p, ErrTooLarge
		}
		proof, err := tlog.ProveRecord(int64(s.head.Size), int64(index), l.hashReader(s.author))
		if err != nil {
			return p, err
		}
		p.Entries = append(p.Entries, excerptEntry{index, leaves[0], proof})
	}
	return p, nil
}

// verifyExcerpt returns a store with all that an untrusted answer proves.
func verifyExcerpt(network string, author AuthorID, answer []byte) (*excerptStore, error) {
	var p excerptProof
	if err := json.Unmarshal(answer, &p); err != nil {
		return nil, err
	}
	last, err := DecodeProved(p.Last)
	if err != nil {
		return nil, err
	}
	v, err := last.verifySigned()
	if err != nil {
		return nil, err
	}
	c, err := last.verifyLogged(v)
	switch {
	case err != nil:
		return nil, err
	case last.Index != c.Size-1:
		return nil, fmt.Errorf("%w: entry %d is not the last of %d", ErrBadProof, last.Index, c.Size)
	case c.Origin != Origin(network, author):
		return nil, ErrWrongAuthor
	case len(v.log.Keys) != 1: // a revoked one could have signed a state that denies its revocation
		return nil, errors.New("the author has several keys")
	}
	s := newExcerptStore(Head{author, c.Size, c.Root, last.Checkpoint}, v)
	for _, it := range p.Items {
		proof, err := statemap.DecodeProof(it.Proof)
		if err == nil {
			err = s.state.tree.Reveal([]byte(it.Key), it.Value, proof)
		}
		if err != nil {
			return nil, err
		}
		s.state.items[it.Key] = it.Value
	}
	if !bytes.Equal(s.state.items[itemKeys], v.log.encode()) {
		return nil, fmt.Errorf("%w: the state has other keys", ErrBadProof)
	}
	events := last.keyEventsWithEntry(v)
	for _, e := range events {
		p.Entries = append(p.Entries, excerptEntry(e))
	}
	for _, e := range append(p.Entries, excerptEntry{last.Index, last.Entry, last.Proof}) {
		if err := CheckInclusion(e.Proof, c, e.Index, e.Entry); err != nil {
			return nil, err
		}
		s.leaves[e.Index] = e.Entry
		s.addPath(0, c.Size, e)
	}
	return s, s.open(network, events)
}
