package quota

import (
	"container/heap"
	"slices"
	"time"
)

// Times are nanoseconds on a clock of our own that never goes back.

// limit is a Rate as buckets use it.
type limit struct {
	burst    int64
	perToken float64 // nanoseconds
}

func (r Rate) limit() limit { return limit{r.Burst, float64(time.Second) / r.PerSecond} }

// duration is how long n tokens last, n at most burst.
func (l limit) duration(n int64) int64 { return int64(l.perToken * float64(n)) }

// take returns when a bucket that is full at the given time will be full after
// it gave n tokens, and how long to wait before it can; never: it holds less.
func (l limit) take(full, now, n int64) (after, wait int64) {
	if n > l.burst {
		return full, never
	}
	after = max(full, now) + l.duration(n)
	return after, max(after-now-l.duration(l.burst), 0)
}

const never = -1

// The buckets of a subject. Authors have the first two.
const (
	bucketEntries = iota
	bucketBytes
	bucketAuthors
	bucketEvidence
	numBuckets
)

// subject is a peer or an author with its buckets.
type subject struct {
	id        string
	full      [numBuckets]int64 // when each is full again
	heapIndex int               // in the heap
}

// fullAt is when all are full.
func (s *subject) fullAt() int64 { return slices.Max(s.full[:]) }

// bucketTable remembers some subjects of one kind.
type bucketTable struct {
	limits   [numBuckets]limit
	max      int
	byID     map[string]*subject
	fullest  subjectHeap
	replaced uint64 // subjects that gave up a bucket that was not full
}

// newBucketTable has a rate for each bucket, in their order.
func newBucketTable(max int, rates ...Rate) *bucketTable {
	c := &bucketTable{max: max, byID: map[string]*subject{}}
	for i, r := range rates {
		c.limits[i] = r.limit()
	}
	return c
}

// take charges a subject for all or nothing. It returns how long to wait if it
// cannot pay now (never: not at once, ever), and which bucket is short.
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

// refund puts a token back into a bucket.
func (c *bucketTable) refund(id string, bucket int) {
	if s := c.byID[id]; s != nil {
		s.full[bucket] -= c.limits[bucket].duration(1)
		heap.Fix(&c.fullest, s.heapIndex)
	}
}

// admit makes a subject known, if need be with the bucket of the fullest.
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

// subjectHeap is a heap of subjects, first the one that is full first.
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
