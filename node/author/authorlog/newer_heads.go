package authorlog

import (
	"fmt"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/notices"
)

const (
	// catchUpGrace is how long a log may lack announced entries before answers from it carry a warning.
	catchUpGrace  = 10 * time.Second
	maxNewerHeads = 4096
)

// newerHeads remembers signed heads that the stored logs have not reached. Unlike rejectedHeads, they only cause
// warnings.
type newerHeads struct {
	mu       sync.Mutex // serializes changes
	byAuthor *lru.LRU[ledger.AuthorID, newerHead]
}

type newerHead struct {
	notices.Version
	due time.Time // when the stored log should have reached it
}

// ExpectHead records that author has signed the version v of her log. After grace, a stored log that is older counts as
// behind.
func (j *Validator) ExpectHead(author ledger.AuthorID, v notices.Version, grace time.Duration) {
	j.newer.mu.Lock()
	defer j.newer.mu.Unlock()
	head := newerHead{v, time.Now().Add(grace)}
	if old, ok := j.newer.byAuthor.Get(author); ok && old.After(j.notices.Status(author).Log) {
		if grace > 0 { // a busy log is always a little short of its newest head
			return
		}
		if old.After(v) {
			head.Version = old.Version
		}
	}
	j.newer.byAuthor.Set(author, head)
}

// pruneNewerHead forgets the head of author's log once the stored log has reached it.
func (j *Validator) pruneNewerHead(author ledger.AuthorID) {
	j.newer.mu.Lock()
	defer j.newer.mu.Unlock()
	if head, ok := j.newer.byAuthor.Peek(author); ok && !head.After(j.notices.Status(author).Log) {
		j.newer.byAuthor.Delete(author)
	}
}

// behindReason says why the stored log of author is known to lack entries, or returns "".
func (j *Validator) behindReason(author ledger.AuthorID) string {
	if lost := j.LostEntries(author); lost != "" {
		return lost
	}
	if gap, _ := j.rejected.gap(author); gap != nil { // the verdict reports errors
		return fmt.Sprintf("it has %d of at least %d entries, because of a quota or a full disk", gap.Have, gap.Want)
	}
	head, ok := j.newer.byAuthor.Peek(author)
	if !ok || time.Now().Before(head.due) {
		return ""
	}
	if log := j.notices.Status(author).Log; log.Rank > 0 && head.After(log) && !j.IsFrozen(author) {
		return fmt.Sprintf("it has %d entries, and newer ones have not arrived", log.Rank)
	}
	return ""
}

// HasRefusedBeyond reports whether a quota has refused an entry that author signed after her first size entries.
func (j *Validator) HasRefusedBeyond(author ledger.AuthorID, size uint64) bool {
	gap, _ := j.rejected.gap(author) // the verdict reports errors
	return gap != nil && gap.Want > size
}

// Behind returns a warning if the stored log of author is known to lack entries, or "". A log that is catching up for a
// moment gets none.
func (c *Catalog) Behind(author ledger.AuthorID) string {
	reason := c.deps.Validator.behindReason(author)
	if reason == "" {
		return ""
	}
	return fmt.Sprintf("this node's copy of the log of %s is behind: %s", c.NameOf(author), reason)
}
