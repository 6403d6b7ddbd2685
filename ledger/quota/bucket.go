package quota

import (
	"container/heap"
	"slices"
	"time"
)

// All times in this file are nanoseconds on the Quota's monotonic clock.

// limit is a Rate converted for token bucket arithmetic.
type limit struct {
	burst    int64
	perToken float64 // nanoseconds needed to refill one token
}

func (r Rate) limit() limit { return limit{r.Burst, float64(time.Second) / r.PerSecond} }

// duration returns the nanoseconds needed to refill n tokens. n must not exceed the token bucket's burst size.
func (l limit) duration(n int64) int64 { return int64(l.perToken * float64(n)) }

// take computes the effect of removing n tokens from a token bucket. The full argument is the time at which the bucket
// will be full again, and the after result is its new value. wait is how long the caller must wait for the tokens, or
// the constant never if n exceeds the burst size. Times are in nanoseconds.
func (l limit) take(full, now, n int64) (after, wait int64) {
	if n > l.burst {
		return full, never
	}
	after = max(full, now) + l.duration(n)
	return after, max(after-now-l.duration(l.burst), 0)
}

const never = -1

// Indexes of a peer's token buckets. Authors use only the first two.
const (
	bucketEntries = iota
	bucketBytes
	bucketAuthors
	bucketEvidence
	numBuckets
)

// subject holds the token buckets of one peer or author.
type subject struct {
	id        string
	full      [numBuckets]int64 // when each token bucket will be full, in nanoseconds since New
	heapIndex int               // position in the eviction heap, bucketTable.fullest
}

// fullAt returns when all of s's token buckets will be full, in nanoseconds since the Quota was created.
func (s *subject) fullAt() int64 { return slices.Max(s.full[:]) }

// bucketTable tracks the token buckets of a bounded number of peers or authors.
type bucketTable struct {
	limits   [numBuckets]limit
	max      int
	byID     map[string]*subject
	fullest  subjectHeap
	replaced uint64 // peers or authors evicted before their buckets had refilled
}

// newBucketTable returns a table of token buckets for up to max peers or authors. rates holds one rate per bucket
// index.
func newBucketTable(max int, rates ...Rate) *bucketTable {
	c := &bucketTable{max: max, byID: map[string]*subject{}}
	for i, r := range rates {
		c.limits[i] = r.limit()
	}
	return c
}

// take removes cost[i] tokens from each bucket i of the peer or author id, all or nothing. If a bucket has too few, it
// returns the nanoseconds to wait and that bucket's index. wait is the constant never if the cost exceeds a burst
// size.
func (c *bucketTable) take(id string, now int64, cost [numBuckets]int64) (wait int64, short int) {
	var full, after [numBuckets]int64
	s := c.byID[id]
	switch {
	case s != nil:
		full = s.full
	case len(c.byID) >= c.max:
		full = c.fullest[0].full
	}
	for i, n := range cost {
		var w int64
		after[i], w = c.limits[i].take(full[i], now, n)
		if w == never {
			return never, i
		}
		if w > wait {
			wait, short = w, i
		}
	}
	if wait > 0 {
		return wait, short
	}
	if s == nil {
		s = c.admit(id, now)
	}
	s.full = after
	heap.Fix(&c.fullest, s.heapIndex)
	return 0, 0
}

// refund gives one token back to the peer or author id, in the token bucket with the given index.
func (c *bucketTable) refund(id string, bucket int) {
	if s := c.byID[id]; s != nil {
		s.full[bucket] -= c.limits[bucket].duration(1)
		heap.Fix(&c.fullest, s.heapIndex)
	}
}

// admit starts tracking token buckets for the peer or author id. If the table is full, it evicts the entry with the
// fullest buckets, and id inherits their levels. Switching to a new identity thus creates no extra tokens.
func (c *bucketTable) admit(id string, now int64) *subject {
	if len(c.byID) < c.max {
		s := &subject{id: id}
		heap.Push(&c.fullest, s)
		c.byID[id] = s
		return s
	}
	s := c.fullest[0]
	if s.fullAt() > now {
		c.replaced++
	}
	delete(c.byID, s.id)
	s.id = id
	c.byID[id] = s
	return s
}

// subjectHeap is a min-heap of rate-limited peers or authors, ordered by when their token buckets are full again.
type subjectHeap []*subject

func (f subjectHeap) Len() int           { return len(f) }
func (f subjectHeap) Less(i, j int) bool { return f[i].fullAt() < f[j].fullAt() }
func (f subjectHeap) Swap(i, j int) {
	f[i], f[j] = f[j], f[i]
	f[i].heapIndex, f[j].heapIndex = i, j
}

func (f *subjectHeap) Push(x any) {
	s := x.(*subject)
	s.heapIndex = len(*f)
	*f = append(*f, s)
}

func (f *subjectHeap) Pop() any {
	last := len(*f) - 1
	s := (*f)[last]
	*f = (*f)[:last]
	return s
}
