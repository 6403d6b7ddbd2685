package authorlog

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/reconcile"
	"github.com/dockchains/dockchain/ledger/tiles"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/notices"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	// MaxExtras limits the result of [Syncer.Extras], in bytes.
	MaxExtras = 64 << 20
	// maxFileEntries limits the bytes of new entries that are read from a file. They are held in memory.
	maxFileEntries = 512 << 20
	// quotaCheckBytes is how much of a file is read between two checks of the author's quota.
	quotaCheckBytes = 1 << 20
	// maxFileSkew is how far the clock of a file's writer may be ahead.
	maxFileSkew = 24 * time.Hour
)

// A logFile is a copy of a log that is not a peer's: on a stick, at a host, or in a registry.
type logFile interface {
	Checkpoint() (c ledger.Checkpoint, signed []byte)
	// Entries calls fn with each entry from the index from on. fn must not retain leaf.
	Entries(ctx context.Context, from uint64, fn func(leaf []byte) error) error
	// ProveHead returns the newest entry with its proof. If the entries do not fit the quota, that shows which are
	// missing, and the author's releases are refused until they do.
	ProveHead(context.Context) (*ledger.Proved, error)
}

// extras is what a node knows about an author beyond the entries of her log.
type extras struct {
	Evidence []byte   `json:"evidence,omitempty"` // for which the log is frozen
	Notices  [][]byte `json:"notices,omitempty"`
}

// Extras returns what must travel with a copy of author's log: the evidence that has frozen it, and the revocations
// that it could not take any more.
func (syncer *Syncer) Extras(author ledger.AuthorID) []byte {
	return peers.Encode(syncer.extrasOf(author))
}

// ExtrasBeyondLog is [Syncer.Extras] for a copy of the whole log. It returns nil if the entries say everything.
func (syncer *Syncer) ExtrasBeyondLog(author ledger.AuthorID) []byte {
	if !syncer.hasExtrasBeyondLog(author) {
		return nil
	}
	return syncer.Extras(author)
}

func (syncer *Syncer) hasExtrasBeyondLog(author ledger.AuthorID) bool {
	isPending, _ := syncer.deps.Validator.notices.Pending(author)
	return isPending || syncer.deps.Validator.IsFrozen(author)
}

func (syncer *Syncer) extrasOf(author ledger.AuthorID) extras {
	fault, _ := syncer.deps.Ledger.Fault(author) // most logs have none
	return extras{Evidence: fault.Evidence, Notices: syncer.Notices.Restrictions(author)}
}

// FileDate returns the date of the newest file that has brought all of author's log, or the zero time.
func (syncer *Syncer) FileDate(author ledger.AuthorID) time.Time {
	date, _ := syncer.deps.Validator.notices.FileDate(author)
	return date.Written
}

// Import takes author's log from a file, with the checks of a peer's. An older log changes nothing, and another history
// freezes it. rest is the result of [Syncer.Extras], and written is the date that the file claims, which later
// verdicts name, also on the other nodes of a site. A date in the future is not recorded.
func (syncer *Syncer) Import(ctx context.Context, author ledger.AuthorID, log *tiles.Reader, rest []byte, written time.Time) error {
	var more extras
	if err := json.Unmarshal(rest, &more); err != nil {
		return fmt.Errorf("%w: the notices of a log: %v", api.ErrStickDamaged, err)
	}
	defer syncer.deps.Quotas.State.MarkAwaited(author)()
	before := syncer.LocalSize(ctx, author)
	err := syncer.addCopy(ctx, author, tiledLog{log, author, api.ErrStickDamaged}, more)
	syncer.deps.Validator.Invalidate()
	if err != nil {
		return err
	}
	syncer.deps.Quotas.Touch(author, true) // a log without images may carry only revocations, and must stay
	var isNewer bool
	if validator := syncer.deps.Validator; !written.After(validator.deps.Clock.Now().Add(maxFileSkew)) {
		checkpoint, _ := log.Checkpoint()
		isNewer, err = validator.notices.SetFileDate(author, notices.FileDate{Size: checkpoint.Size, Written: written})
	}
	hasGrown := syncer.LocalSize(ctx, author) > before
	if hasGrown || (isNewer && syncer.Notices.MayBeOfflineSite()) {
		syncer.Spread(ctx, author) // its offer carries the date
	}
	return err
}

// addCopy takes what is new in a copy of author's log and in its extras.
func (syncer *Syncer) addCopy(ctx context.Context, author ledger.AuthorID, log logFile, more extras) error {
	err := syncer.catchUp(ctx, author, "", &prefetchedPart{file: log})
	if wasCompared(err) { // the verdicts tell of the fork
		err = nil
	}
	if more.Evidence != nil {
		syncer.deps.Forks.verifyEvidence(ctx, "", more.Evidence)
	}
	return errors.Join(err, syncer.Notices.AddRestrictions(author, more.Notices))
}

// readFile returns all entries of the file from index from on.
func (p *LogFetch) readFile(ctx context.Context, from uint64) (*reconcile.Part, error) {
	checkpoint, signed := p.file.Checkpoint()
	part, size := &reconcile.Part{Size: checkpoint.Size, Checkpoint: signed}, 0
	if from >= checkpoint.Size {
		return part, nil
	}
	checked := 0
	err := p.file.Entries(ctx, from, func(leaf []byte) error {
		size += len(leaf)
		if size > maxFileEntries {
			return fmt.Errorf("%w: the log has more than %d bytes", ledger.ErrTooLarge, maxFileEntries)
		}
		part.Leaves = append(part.Leaves, bytes.Clone(leaf))
		if isComparison := from != p.Head.Size; isComparison || size-checked < quotaCheckBytes {
			return nil
		}
		checked = size
		inception, err := p.inception(part.Leaves)
		if err != nil {
			return err
		}
		return p.Syncer.deps.Quotas.Fits(ctx, p.Author, inception, uint64(len(part.Leaves)), size)
	})
	return part, err
}

// A tiledLog is a logFile in the format of package tiles.
type tiledLog struct {
	*tiles.Reader
	author    ledger.AuthorID
	errUnread error // for a tile that cannot be read
}

func (l tiledLog) Entries(ctx context.Context, from uint64, fn func(leaf []byte) error) error {
	checkpoint, _ := l.Checkpoint()
	var refusal error
	err := l.Reader.Entries(ctx, from, checkpoint.Size, func(_ uint64, leaf []byte) error {
		refusal = fn(leaf)
		return refusal
	})
	if err != nil && refusal == nil {
		return fmt.Errorf("%w: %v", l.errUnread, err)
	}
	return err
}

func (l tiledLog) ProveHead(ctx context.Context) (*ledger.Proved, error) {
	checkpoint, signed := l.Checkpoint()
	head := &ledger.Proved{Index: checkpoint.Size - 1, Checkpoint: signed}
	err := l.Reader.Entries(ctx, 0, checkpoint.Size, func(index uint64, leaf []byte) error {
		if index == 0 {
			head.Inception = bytes.Clone(leaf)
		}
		entry, err := ledger.DecodeEntry(l.author, index, leaf)
		if err != nil {
			return err
		}
		switch entry.Statement.(type) {
		case *ledger.Rotate, *ledger.Recover, *ledger.Retire:
		default:
			if index != head.Index {
				return nil
			}
		}
		proof, err := l.Prove(ctx, index)
		switch {
		case err != nil:
		case index == head.Index:
			head.Entry, head.Proof = bytes.Clone(leaf), proof.Hashes
		default:
			head.KeyEvents = append(head.KeyEvents, ledger.KeyEvent{Index: index, Entry: bytes.Clone(leaf), Proof: proof.Hashes})
		}
		return err
	})
	return head, err
}

// runFromFile is run for a log in a file.
func (p *LogFetch) runFromFile(ctx context.Context) error {
	if _, err := p.Syncer.deps.Ledger.Staged(p.Author); err == nil { // a peer's download was interrupted
		if err := p.Syncer.deps.Ledger.Unstage(ctx, p.Author); err != nil {
			return err
		}
	}
	part, err := p.readFile(ctx, p.Head.Size)
	if err != nil {
		return err
	}
	return p.extend(ctx, part)
}
