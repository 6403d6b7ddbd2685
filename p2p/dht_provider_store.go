package p2p

import (
	"container/heap"
	"context"
	"encoding/binary"
	"path"
	"strings"
	"sync"

	ds "github.com/ipfs/go-datastore"
	"github.com/ipfs/go-datastore/query"
	"github.com/multiformats/go-base32"
	"github.com/multiformats/go-multihash"
)

// maxProviderRecords caps the DHT provider records that this node stores. It is enough for ten nodes with 10,000
// images each and takes about 60 MB when full.
const maxProviderRecords = 500_000

// providersPrefix starts kad-dht's datastore keys /providers/<multihash>/<peer>. Both parts are base32.
const providersPrefix = "/providers/"

// A providerStore is a compact in-memory datastore for provider records only. When it is full, it evicts the oldest
// record of the peer with the most records, so that one peer cannot displace the others.
type providerStore struct {
	maxRecords int

	mu      sync.Mutex
	records []providerRecord   // index 0 is unused and means "no record"
	free    int32              // index of the first unused record, which links to the next
	count   int                // records in use
	first   map[[32]byte]int32 // index of each key's first record
	byPeer  map[string]*provider
	largest providerHeap
}

// providerRecord records that a peer provides a key.
type providerRecord struct {
	key          [32]byte
	at           int64 // announcement time, in Unix nanoseconds
	by           *provider
	next         int32 // next record with the same key
	older, newer int32 // adjacent records of the same peer
}

// A provider is a peer with records in the store.
type provider struct {
	id             string // peer ID in base32
	count          int
	oldest, newest int32
	heapIndex      int // position in the heap that orders peers by record count
}

var _ ds.Batching = (*providerStore)(nil)

func newProviderStore(maxRecords int) *providerStore {
	return &providerStore{maxRecords: maxRecords, records: make([]providerRecord, 1), first: map[[32]byte]int32{}, byPeer: map[string]*provider{}}
}

// parseProviderKey splits the datastore key of a DHT provider record. The result of is the hash of the provided key,
// and by is the provider's peer ID in base32. It accepts only SHA-256, the only hash that this network looks up.
func parseProviderKey(key string) (of [32]byte, by string, ok bool) {
	rest, ok := strings.CutPrefix(key, providersPrefix)
	if !ok {
		return of, "", false
	}
	name, by, _ := strings.Cut(rest, "/")
	b, err := base32.RawStdEncoding.DecodeString(name)
	if err != nil || len(b) != 34 || b[0] != multihash.SHA2_256 || b[1] != 32 {
		return of, "", false
	}
	return [32]byte(b[2:]), by, true
}

// entry returns r as a datastore entry.
func (r *providerRecord) entry() query.Entry {
	name := base32.RawStdEncoding.EncodeToString(append([]byte{multihash.SHA2_256, 32}, r.key[:]...))
	value := binary.AppendVarint(nil, r.at)
	return query.Entry{Key: providersPrefix + name + "/" + r.by.id, Value: value, Size: len(value)}
}

// find returns the index of a record, or 0 if there is none. The caller holds mu.
func (s *providerStore) find(key string) int32 {
	of, by, ok := parseProviderKey(key)
	if !ok {
		return 0
	}
	i := s.first[of]
	for i != 0 && s.records[i].by.id != by {
		i = s.records[i].next
	}
	return i
}

func (s *providerStore) Get(_ context.Context, key ds.Key) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := s.find(key.String())
	if i == 0 {
		return nil, ds.ErrNotFound
	}
	return binary.AppendVarint(nil, s.records[i].at), nil
}

func (s *providerStore) Has(ctx context.Context, key ds.Key) (bool, error) {
	_, err := s.Get(ctx, key)
	return err == nil, nil
}

func (s *providerStore) GetSize(ctx context.Context, key ds.Key) (int, error) {
	v, err := s.Get(ctx, key)
	if err != nil {
		return -1, err
	}
	return len(v), nil
}

// Put stores a provider record. It ignores malformed records and keys other than SHA-256.
func (s *providerStore) Put(_ context.Context, key ds.Key, value []byte) error {
	of, id, ok := parseProviderKey(key.String())
	at, n := binary.Varint(value)
	if !ok || n <= 0 || id == "" {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := s.find(key.String()); i != 0 {
		s.drop(i)
	}
	who := s.byPeer[id]
	if who == nil {
		who = &provider{id: id}
	}
	if s.count >= s.maxRecords {
		if who.count == 0 || who.count < s.largest[0].count {
			s.drop(s.largest[0].oldest)
		} else {
			s.drop(who.oldest)
		}
	}
	s.add(providerRecord{key: of, at: at, by: who})
	return nil
}

// add inserts a record. The caller holds mu.
func (s *providerStore) add(r providerRecord) {
	who := r.by
	if who.count == 0 {
		s.byPeer[who.id] = who
		heap.Push(&s.largest, who)
	}
	r.next, r.older = s.first[r.key], who.newest
	i := s.free
	if i != 0 {
		s.free = s.records[i].next
		s.records[i] = r
	} else {
		i = int32(len(s.records))
		s.records = append(s.records, r)
	}
	if s.first[r.key] = i; r.older != 0 {
		s.records[r.older].newer = i
	} else {
		who.oldest = i
	}
	who.newest = i
	s.count++
	who.count++
	heap.Fix(&s.largest, who.heapIndex)
}

// drop removes the record at index i. The caller holds mu.
func (s *providerStore) drop(i int32) {
	r := s.records[i]
	if at := s.first[r.key]; at != i {
		for s.records[at].next != i {
			at = s.records[at].next
		}
		s.records[at].next = r.next
	} else if r.next != 0 {
		s.first[r.key] = r.next
	} else {
		delete(s.first, r.key)
	}
	if r.older != 0 {
		s.records[r.older].newer = r.newer
	} else {
		r.by.oldest = r.newer
	}
	if r.newer != 0 {
		s.records[r.newer].older = r.older
	} else {
		r.by.newest = r.older
	}
	s.records[i] = providerRecord{next: s.free}
	s.free = i
	s.count--
	if r.by.count--; r.by.count > 0 {
		heap.Fix(&s.largest, r.by.heapIndex)
		return
	}
	heap.Remove(&s.largest, r.by.heapIndex)
	delete(s.byPeer, r.by.id)
}

func (s *providerStore) Delete(_ context.Context, key ds.Key) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := s.find(key.String()); i != 0 {
		s.drop(i)
	}
	return nil
}

// Query returns a snapshot for a single DHT key. Wider queries iterate lazily, because there may be many records.
func (s *providerStore) Query(_ context.Context, q query.Query) (query.Results, error) {
	prefix := path.Clean("/" + q.Prefix)
	if of, by, ok := parseProviderKey(prefix); ok && by == "" {
		var found []query.Entry
		s.mu.Lock()
		for i := s.first[of]; i != 0; i = s.records[i].next {
			found = append(found, s.records[i].entry())
		}
		s.mu.Unlock()
		return query.NaiveQueryApply(q, query.ResultsWithEntries(q, found)), nil
	}
	next := 0
	return query.NaiveQueryApply(q, query.ResultsFromIterator(q, query.Iterator{Next: func() (query.Result, bool) {
		s.mu.Lock()
		defer s.mu.Unlock()
		for next++; next < len(s.records); next++ {
			if r := &s.records[next]; r.by != nil {
				return query.Result{Entry: r.entry()}, true
			}
		}
		return query.Result{}, false
	}, Close: func() error { return nil }})), nil
}

func (s *providerStore) Sync(context.Context, ds.Key) error { return nil }
func (s *providerStore) Close() error                       { return nil }

func (s *providerStore) Batch(context.Context) (ds.Batch, error) { return ds.NewBasicBatch(s), nil }

// providerHeap is a max-heap of providers, ordered by record count.
type providerHeap []*provider

func (l providerHeap) Len() int           { return len(l) }
func (l providerHeap) Less(i, j int) bool { return l[i].count > l[j].count }
func (l providerHeap) Swap(i, j int) {
	l[i], l[j] = l[j], l[i]
	l[i].heapIndex, l[j].heapIndex = i, j
}

func (l *providerHeap) Push(x any) {
	p := x.(*provider)
	p.heapIndex = len(*l)
	*l = append(*l, p)
}

func (l *providerHeap) Pop() any {
	last := len(*l) - 1
	p := (*l)[last]
	(*l)[last], *l = nil, (*l)[:last]
	return p
}
