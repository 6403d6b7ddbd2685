package timestamps

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/dated"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/journal"
)

// stampable is an append-only log to timestamp: this node's author log or its journal.
type stampable interface {
	name() string
	// latest returns the newest checkpoint, and the log's size without trailing timestamp entries. The size is 0 if
	// there is nothing to timestamp.
	latest() (c ledger.Checkpoint, said uint64)
	hasPrefix(ledger.Checkpoint) bool
	// saveStamp permanently stores timestamp s of a checkpoint. certificates is the index of the log entry that holds
	// the timestamp authority's certificates from the previous call. saveStamp returns the index to pass next time.
	saveStamp(ctx context.Context, of ledger.Checkpoint, s dated.Stamp, certificates uint64) (uint64, error)
}

type ownLog struct {
	deps              Deps
	size, contentSize uint64 // cached log size, with and without trailing timestamp entries
}

func (*ownLog) name() string { return "log" }

func (l *ownLog) origin() string { return ledger.Origin(l.deps.Ledger.Network(), l.deps.Me.ID) }

func (l *ownLog) latest() (ledger.Checkpoint, uint64) {
	head, err := l.deps.Ledger.Head(l.deps.Me.ID)
	if err != nil {
		return ledger.Checkpoint{}, 0
	}
	if head.Size != l.size {
		for l.size, l.contentSize = head.Size, head.Size; l.contentSize > 1 && l.deps.Dates.IsStamp(l.deps.Me.ID, l.contentSize-1); {
			l.contentSize--
		}
	}
	if l.contentSize == 1 { // only the inception entry
		return ledger.Checkpoint{}, 0
	}
	return ledger.Checkpoint{Origin: l.origin(), Size: head.Size, Root: head.Root}, l.contentSize
}

func (l *ownLog) hasPrefix(c ledger.Checkpoint) bool {
	root, err := l.deps.Ledger.RootAt(l.deps.Me.ID, c.Size)
	return err == nil && root == c.Root && c.Origin == l.origin()
}

func (l *ownLog) saveStamp(ctx context.Context, of ledger.Checkpoint, s dated.Stamp, certificates uint64) (uint64, error) {
	e := dated.Entry{Size: of.Size}
	if len(s.Certificates) > 0 && slices.EqualFunc(s.Certificates, l.deps.Dates.CertificatesAt(l.deps.Me.ID, certificates), bytes.Equal) {
		s.Certificates, e.Certificates = nil, certificates
	}
	e.Stamp = s.Encode()
	out, err := l.deps.Signer.AppendStatement(ctx, e.Attest(l.deps.Me.ID), api.Way{}, func() (uint64, bool, error) { return 0, false, nil })
	switch {
	case err != nil:
		return certificates, fmt.Errorf("adding its stamp to your log: %w", err)
	case len(s.Certificates) > 0:
		return out.Entry, nil
	}
	return certificates, nil
}

type ownJournal struct{ *journal.Journal }

func (ownJournal) name() string { return "journal" }

func (j ownJournal) latest() (ledger.Checkpoint, uint64) {
	c, _ := j.Unsigned(j.Size()) // on error, the size is 0
	return c, c.Size
}

func (j ownJournal) hasPrefix(c ledger.Checkpoint) bool {
	now, err := j.Unsigned(c.Size)
	return err == nil && now == c
}

func (j ownJournal) saveStamp(_ context.Context, of ledger.Checkpoint, s dated.Stamp, _ uint64) (uint64, error) {
	return 0, j.AddDate(of, s)
}
