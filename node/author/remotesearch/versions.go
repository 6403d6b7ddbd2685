package remotesearch

import (
	"cmp"
	"sync"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/notices"
)

// A version orders the heads of one log. Key changes count first, because a thief can sign any size with replaced keys.
// The zero version is older than every head.
type version struct {
	KeyChanges int    `json:"key_changes"`
	Size       uint64 `json:"size"`
}

func (v version) compare(w version) int {
	return cmp.Or(cmp.Compare(v.KeyChanges, w.KeyChanges), cmp.Compare(v.Size, w.Size))
}

func (v version) before(w version) bool { return v.compare(w) < 0 }

// provenVersion returns the version of the verified proof p, whose entry is e and whose checkpoint is c.
func provenVersion(e *ledger.Entry, p *ledger.Proved, c ledger.Checkpoint) version {
	v := version{KeyChanges: len(p.KeyEvents), Size: c.Size}
	switch e.Statement.(type) {
	case *ledger.Rotate, *ledger.Recover, *ledger.Retire:
		v.KeyChanges++
	}
	return v
}

// storedVersion returns the version of author's log in l, and whether l has a readable copy.
func storedVersion(l *ledger.Ledger, author ledger.AuthorID) (version, bool) {
	head, err := l.Head(author)
	if err != nil {
		return version{}, false
	}
	changes, err := l.KeyChanges(author)
	if err != nil {
		return version{}, false
	}
	return version{KeyChanges: changes, Size: head.Size}, true
}

const maxVersions = 8192

// newestVersions remembers the newest version that any peer has proven of each log.
type newestVersions struct {
	mu       sync.Mutex // makes observe atomic
	byAuthor *lru.LRU[ledger.AuthorID, version]
}

func (n *newestVersions) observe(author ledger.AuthorID, v version) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.of(author).before(v) {
		n.byAuthor.Set(author, v)
	}
}

func (n *newestVersions) of(author ledger.AuthorID) version {
	v, _ := n.byAuthor.Get(author)
	return v
}

// observe records that a peer has proven the version v of author's log.
func (c *Client) observe(author ledger.AuthorID, v version) {
	c.deps.Validator.ExpectHead(author, notices.Version{Keys: v.KeyChanges, Rank: v.Size}, 0)
	if !c.deps.Quotas.IsInUse(author) { // pulls that work must not start to wait for MinLogSize
		c.newest.observe(author, v)
	}
}

// MinLogSize returns how many entries the local copy of author's log needs before its releases may be used, because an
// index node has proven a newer head. It returns 0 if none has, or if c is nil.
func (c *Client) MinLogSize(author ledger.AuthorID) uint64 {
	if c == nil {
		return 0
	}
	newest := c.newest.of(author)
	if newest.Size == 0 || c.deps.Validator.IsFrozen(author) {
		return 0
	}
	if stored, _ := storedVersion(c.deps.Ledger, author); !stored.before(newest) {
		return 0
	}
	return newest.Size
}
