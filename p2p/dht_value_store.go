package p2p

import (
	"container/list"
	"context"
	"path"
	"strings"
	"sync"

	ds "github.com/ipfs/go-datastore"
	"github.com/ipfs/go-datastore/query"
	"github.com/multiformats/go-base32"
)

// Limits on the DHT value records that this node stores. See providerStore for provider records.
const (
	maxValueEntries   = 20_000
	maxValueBytes     = 24 << 20
	ownerShareDivisor = 8 // DHT records whose keys end in the same path element may fill 1/8 of the store's slots
)

// boundedStore is an in-memory datastore for DHT records, limited in entries and bytes, which evicts the oldest entry
// first. Anyone can write to the DHT, so each entry counts against an owner, which is derived from its key. An owner
// that exceeds its quota evicts only its own entries.
type boundedStore struct {
	maxEntries, maxBytes int
	owner                func(key string) string

	mu      sync.Mutex
	bytes   int
	depth   int                                 // most path elements in the parent of any key stored so far
	dirs    map[string]map[string]*list.Element // the stored records, by parent key and then by last key element
	byAge   *list.List                          // *storedRecord elements, oldest first
	byOwner map[string]*list.List               // each owner's *storedRecord elements, oldest first
}

type storedRecord struct {
	key     string
	value   []byte
	owner   string
	inOwned *list.Element
}

var _ ds.Batching = (*boundedStore)(nil)

func newBoundedStore(maxEntries, maxBytes int, owner func(string) string) *boundedStore {
	return &boundedStore{
		maxEntries: maxEntries, maxBytes: maxBytes, owner: owner,
		dirs: map[string]map[string]*list.Element{}, byAge: list.New(), byOwner: map[string]*list.List{},
	}
}

// writerOf returns the owner of a value record: the last path element of its DHT key, which kad-dht stores in base32.
func writerOf(key string) string {
	b, err := base32.RawStdEncoding.DecodeString(path.Base(key))
	if err != nil {
		return ""
	}
	return path.Base(string(b))
}

func splitKey(key string) (dir, name string) {
	dir, name = path.Split(key)
	return strings.TrimSuffix(dir, "/"), name
}

func (s *boundedStore) find(key string) *list.Element {
	dir, name := splitKey(key)
	return s.dirs[dir][name]
}

func (s *boundedStore) Get(_ context.Context, key ds.Key) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.find(key.String()); e != nil {
		return e.Value.(*storedRecord).value, nil
	}
	return nil, ds.ErrNotFound
}

func (s *boundedStore) Has(ctx context.Context, key ds.Key) (bool, error) {
	_, err := s.Get(ctx, key)
	return err == nil, nil
}

func (s *boundedStore) GetSize(ctx context.Context, key ds.Key) (int, error) {
	v, err := s.Get(ctx, key)
	if err != nil {
		return -1, err
	}
	return len(v), nil
}

func (s *boundedStore) Put(_ context.Context, key ds.Key, value []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	k := key.String()
	if e := s.find(k); e != nil {
		s.drop(e)
	}
	b := &storedRecord{key: k, value: append([]byte(nil), value...), owner: s.owner(k)}
	if b.size() > s.maxBytes {
		return nil // would push out everything and still not fit
	}
	s.evict(b)
	dir, name := splitKey(k)
	s.depth = max(s.depth, strings.Count(dir, "/"))
	if s.dirs[dir] == nil {
		s.dirs[dir] = map[string]*list.Element{}
	}
	s.dirs[dir][name] = s.byAge.PushBack(b)
	if s.byOwner[b.owner] == nil {
		s.byOwner[b.owner] = list.New()
	}
	b.inOwned = s.byOwner[b.owner].PushBack(b)
	s.bytes += b.size()
	return nil
}

func (b *storedRecord) size() int { return len(b.key) + len(b.value) }

func (s *boundedStore) evict(b *storedRecord) {
	own := s.byOwner[b.owner]
	if b.owner != "" && own != nil && own.Len() >= max(1, s.maxEntries/ownerShareDivisor) {
		s.drop(s.find(own.Front().Value.(*storedRecord).key))
	}
	for s.byAge.Len() >= s.maxEntries || s.bytes+b.size() > s.maxBytes {
		s.drop(s.byAge.Front())
	}
}

func (s *boundedStore) drop(e *list.Element) {
	b := s.byAge.Remove(e).(*storedRecord)
	s.bytes -= b.size()
	dir, name := splitKey(b.key)
	if delete(s.dirs[dir], name); len(s.dirs[dir]) == 0 {
		delete(s.dirs, dir)
	}
	own := s.byOwner[b.owner]
	if own.Remove(b.inOwned); own.Len() == 0 {
		delete(s.byOwner, b.owner)
	}
}

func (s *boundedStore) Delete(_ context.Context, key ds.Key) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.find(key.String()); e != nil {
		s.drop(e)
	}
	return nil
}

// Query returns a snapshot of the matching entries.
func (s *boundedStore) Query(_ context.Context, q query.Query) (query.Results, error) {
	prefix := strings.TrimSuffix(ds.NewKey(q.Prefix).String(), "/")
	s.mu.Lock()
	defer s.mu.Unlock()
	found := s.entries(nil, s.dirs[prefix], q.KeysOnly)
	if strings.Count(prefix, "/") < s.depth { // deeper keys may exist
		for dir, names := range s.dirs {
			if strings.HasPrefix(dir, prefix+"/") {
				found = s.entries(found, names, q.KeysOnly)
			}
		}
	}
	q.Prefix = "" // already filtered by prefix
	return query.NaiveQueryApply(q, query.ResultsWithEntries(q, found)), nil
}

func (s *boundedStore) entries(dst []query.Entry, names map[string]*list.Element, keysOnly bool) []query.Entry {
	for _, e := range names {
		b := e.Value.(*storedRecord)
		entry := query.Entry{Key: b.key, Size: len(b.value)}
		if !keysOnly {
			entry.Value = b.value
		}
		dst = append(dst, entry)
	}
	return dst
}

func (s *boundedStore) Sync(context.Context, ds.Key) error { return nil }
func (s *boundedStore) Close() error                       { return nil }

func (s *boundedStore) Batch(context.Context) (ds.Batch, error) { return ds.NewBasicBatch(s), nil }
