package authorlog

import (
	"errors"
	"fmt"
	"sync"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
)

// rejectedHeadKey is a database key prefix, followed by an author id. The value is the newest entry of that author's
// log that a quota rejected, as an encoded ledger.Proved.
const rejectedHeadKey = "rejected-head/"

// rejectedHeads tracks the authors' logs whose local copy is incomplete because a quota rejected newer entries. This
// matters because the missing entries may be revocations.
//
// For each log it stores the newest rejected entry (the head) with its signature, not just the log's size. A head
// signed with a stolen key is then ignored once the author has replaced that key.
type rejectedHeads struct {
	bucket kv.Bucket
	ledger *ledger.Ledger

	writeMu sync.Mutex // serializes changes; readers do not wait for the disk
	// unsaved has a key for each author whose newest log entry was rejected by a quota. The value is that entry,
	// encoded, if writing it to the database failed, and a nil []byte otherwise.
	unsaved sync.Map
}

func openRejectedHeads(bucket kv.Bucket, l *ledger.Ledger) (*rejectedHeads, error) {
	r := &rejectedHeads{bucket: bucket, ledger: l}
	err := bucket.View(func(tx kv.Txn) error {
		for author := range tx.Each(rejectedHeadKey, "") {
			r.unsaved.Store(ledger.AuthorID(author), []byte(nil))
		}
		return tx.Err()
	})
	if err != nil {
		return nil, fmt.Errorf("reading the heads that quotas rejected: %w", err)
	}
	return r, nil
}

// gapTo verifies the log entry head, and returns how far the local copy of its log is behind it. It returns nil if
// head is invalid or not ahead, or if there is no local copy.
func (r *rejectedHeads) gapTo(head *ledger.Proved) *ledger.Behind {
	var gap *ledger.Behind
	if _, err := r.ledger.Check(head); errors.As(err, &gap) && gap.Have > 0 {
		return gap
	}
	return nil
}

// gap returns how far the local copy of author's log is behind the newest entry that a quota rejected, or nil if it is
// not behind.
func (r *rejectedHeads) gap(author ledger.AuthorID) (*ledger.Behind, error) {
	head, err := r.head(author)
	if head == nil {
		return nil, err
	}
	return r.gapTo(head), nil
}

// head returns the newest entry of author's log that a quota rejected, or nil.
func (r *rejectedHeads) head(author ledger.AuthorID) (*ledger.Proved, error) {
	value, ok := r.unsaved.Load(author)
	if !ok {
		return nil, nil
	}
	data, _ := value.([]byte)
	if data == nil {
		err := r.bucket.View(func(tx kv.Txn) (err error) {
			data, err = tx.Get(rejectedHeadKey + string(author))
			return err
		})
		if errors.Is(err, kv.ErrNotFound) { // just pruned
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
	}
	return ledger.DecodeProved(data)
}

// add records head, a log entry that a quota rejected, if it is valid and newer than any recorded for that log. first
// is true if the log was not known to be incomplete before. If the database write fails, head stays in memory until
// the node stops.
func (r *rejectedHeads) add(head *ledger.Proved) (first bool, err error) {
	r.writeMu.Lock()
	defer r.writeMu.Unlock()
	gap := r.gapTo(head)
	if gap == nil {
		return false, nil
	}
	old, _ := r.gap(gap.Author) // an unreadable record is replaced
	if old != nil && old.Want >= gap.Want {
		return false, nil
	}
	data := head.Encode()
	err = r.bucket.Update(func(tx kv.Txn) error { return tx.Set(rejectedHeadKey+string(gap.Author), data) })
	if err == nil {
		data = nil
	}
	r.unsaved.Store(gap.Author, data)
	return old == nil, err
}

// prune deletes the record that a quota rejected entries of author's log, if they are no longer missing. It reports
// whether it deleted the record.
func (r *rejectedHeads) prune(author ledger.AuthorID) (bool, error) {
	if _, ok := r.unsaved.Load(author); !ok {
		return false, nil
	}
	r.writeMu.Lock()
	defer r.writeMu.Unlock()
	if gap, _ := r.gap(author); gap != nil { // an unreadable record is dropped, now that the log has changed
		return false, nil
	}
	r.unsaved.Delete(author)
	return true, r.bucket.Update(func(tx kv.Txn) error { return tx.Delete(rejectedHeadKey + string(author)) })
}

// addToVerdict returns v with its "unrevoked" check marked as failed if a quota has rejected entries of author's log,
// because one of them may be a revocation. Otherwise it returns v unchanged.
func (r *rejectedHeads) addToVerdict(v ledger.Verdict, author ledger.AuthorID) ledger.Verdict {
	var text string
	switch gap, err := r.gap(author); {
	case err != nil:
		text = fmt.Sprintf("Cannot tell whether it was revoked: %v.", err)
	case gap != nil:
		text = fmt.Sprintf("Cannot tell whether it was revoked: the author's log is over quota, or the disk is full, "+
			"and this node has only %d of its %d entries. "+
			"A fetch reads it up to --limit-max-room; dockchain alias add lifts all limits.",
			gap.Have, gap.Want)
	default:
		return v
	}
	return withUnknownRevocation(v, text)
}

// withUnknownRevocation returns v with its "unrevoked" check failed, for the reason in text.
func withUnknownRevocation(v ledger.Verdict, text string) ledger.Verdict {
	for i, reason := range v.Reasons {
		if reason.Rule == ledger.RuleUnrevoked && reason.OK {
			v.Accepted, v.Reasons[i] = false, ledger.Reason{Rule: reason.Rule, Text: text}
		}
	}
	return v
}

// HasRejectedHead reports whether a quota has kept out entries of author's log that are still missing.
func (j *Validator) HasRejectedHead(author ledger.AuthorID) bool {
	gap, err := j.rejected.gap(author)
	return gap != nil || err != nil
}

// recordRejectedHead records that a quota rejected the log entry head. Its author's releases are then refused until
// the local log includes that entry, because the missing entries may be revocations.
func (j *Validator) recordRejectedHead(head *ledger.Proved) {
	first, err := j.rejected.add(head)
	if err != nil {
		j.log.Warn("cannot save a head that a quota rejected", "author", head.Author(), "err", err)
	}
	if first {
		j.InvalidateAuthor(head.Author())
	}
}

// pruneRejectedHead stops treating author's log as incomplete once the entries that a quota rejected are no longer
// missing. Call it after the log grew or was removed.
func (j *Validator) pruneRejectedHead(author ledger.AuthorID) {
	pruned, err := j.rejected.prune(author)
	if err != nil {
		j.log.Warn("cannot delete a head that a quota rejected", "author", author, "err", err)
	}
	if pruned {
		j.InvalidateAuthor(author)
	}
}
