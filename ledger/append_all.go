package ledger

import (
	"context"
	"fmt"
)

// A Draft is a statement with the keys that are to sign it.
type Draft struct {
	Statement Statement
	Keys      []Key
}

// AppendAll is like [Ledger.Append], but atomically adds several entries under one checkpoint. If the log is frozen,
// for example after a fork, it succeeds only if the first draft changes the author's keys.
func (l *Ledger) AppendAll(ctx context.Context, author AuthorID, drafts []Draft) ([]*Proved, error) {
	return l.appendDrafts(ctx, author, drafts, l.guard.Load(), l.storeBatch)
}

// AppendUnguarded is [Ledger.AppendAll] without the [Ledger.Guard] check. It is for the owner of that check, which runs
// it beforehand and may make exceptions.
func (l *Ledger) AppendUnguarded(ctx context.Context, author AuthorID, drafts []Draft) ([]*Proved, error) {
	return l.appendDrafts(ctx, author, drafts, nil, l.storeBatch)
}

// SignAll is [Ledger.AppendUnguarded], but stores nothing. [Ledger.Extend] adds the entries later. Anyone who sees two
// results for the same position can prove a fork.
func (l *Ledger) SignAll(ctx context.Context, author AuthorID, drafts []Draft) ([]*Proved, error) {
	return l.appendDrafts(ctx, author, drafts, nil, func(context.Context, *logState, *batch, []byte) error { return nil })
}

// A storeFunc gets a signed batch for the log s, whose lock is held.
type storeFunc func(ctx context.Context, s *logState, b *batch, signed []byte) error

func (l *Ledger) appendDrafts(
	ctx context.Context, author AuthorID, drafts []Draft, g *signGuard, save storeFunc,
) ([]*Proved, error) {
	if len(drafts) == 0 {
		return nil, nil
	}
	jobs := make([]*appendJob, len(drafts))
	for i, d := range drafts {
		if err := d.Statement.Check(); err != nil {
			return nil, fmt.Errorf("appending %s: %w", d.Statement.Type(), err)
		}
		jobs[i] = &appendJob{statement: d.Statement, keys: d.Keys}
	}
	err := l.withGuard(ctx, author, g, func(s *logState) error {
		return l.appendAtomically(context.WithoutCancel(ctx), s, jobs, save)
	})
	if err != nil {
		return nil, fmt.Errorf("appending %s: %w", drafts[0].Statement.Type(), err)
	}
	proved := make([]*Proved, len(jobs))
	for i, j := range jobs {
		proved[i] = j.proved
	}
	return proved, nil
}

// withGuard calls fn with the author's log locked, provided that g allows appending to that log. g may be nil.
func (l *Ledger) withGuard(ctx context.Context, author AuthorID, g *signGuard, fn func(*logState) error) error {
	if g != nil && g.author == author {
		if err := g.check(ctx); err != nil {
			return err
		}
	}
	return l.withLock(ctx, author, fn)
}

// appendAtomically appends the statements in jobs to the log s, one entry each. If any entry is refused, it appends
// none. The caller holds the log's lock.
func (l *Ledger) appendAtomically(ctx context.Context, s *logState, jobs []*appendJob, save storeFunc) (err error) {
	if s.head.Size == 0 {
		return fmt.Errorf("%w: %s", ErrUnknownAuthor, s.author)
	}
	base := s
	if s.frozen {
		if _, thaws := jobs[0].statement.(keyEvent); s.final || !thaws {
			return ErrFrozen
		}
		if base, err = l.stateAt(s, s.head.Size); err != nil {
			return err
		}
	}
	b := &batch{first: s.frontier.clone(), frontier: s.frontier.clone(), authorState: base.authorState.branch()}
	signed, err := l.sign(base, b, jobs)
	if err != nil {
		return err
	}
	for _, j := range jobs {
		if j.err != nil {
			return j.err
		}
	}
	return save(ctx, s, b, signed)
}

func (l *Ledger) storeBatch(ctx context.Context, s *logState, b *batch, signed []byte) error {
	if s.frozen {
		return l.rewrite(ctx, s, s.head.Size, b, signed)
	}
	return l.commit(ctx, s, b, signed)
}
