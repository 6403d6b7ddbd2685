package site

import (
	"slices"
	"sync"

	"github.com/dockchains/dockchain/internal/lru"
)

const (
	// maxQueues limits the queues that a tracker remembers.
	maxQueues = 4096
	// maxQueueLength is how many of the latest nodes a queue keeps. In a site of 1,000, a newcomer is usually connected
	// to one of them.
	maxQueueLength = 32
)

// A queueKey identifies a queue. Members have their own queues, which other neighbours can neither read nor join.
type queueKey struct {
	queueName
	members bool
}

// trackerQueues records which nodes have wanted a blob, in order of arrival. Entries are only hints, so they neither
// expire nor survive a restart. It is safe for concurrent use.
type trackerQueues struct {
	mu  sync.Mutex // makes join atomic
	all *lru.LRU[queueKey, []queueEntry]
}

func newTrackerQueues() *trackerQueues {
	return &trackerQueues{all: lru.New[queueKey, []queueEntry](maxQueues)}
}

// join returns the other nodes in a queue, and puts e at its end if e has a ticket.
func (t *trackerQueues) join(key queueKey, e queueEntry) (ahead []queueEntry) {
	t.mu.Lock()
	defer t.mu.Unlock()
	queue, _ := t.all.Get(key)
	ahead = slices.DeleteFunc(slices.Clone(queue), func(old queueEntry) bool { return old.Peer == e.Peer })
	if e.Ticket != 0 {
		kept := ahead[max(0, len(ahead)+1-maxQueueLength):]
		t.all.Set(key, append(slices.Clone(kept), e))
	}
	return ahead
}
