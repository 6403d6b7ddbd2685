package ledger

import (
	"fmt"
	"maps"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger/statemap"
)

// Item is a key-value pair in an author's state: the map of signing keys, tags, repositories and revocations that
// results from the author's log. The package comment lists the map's keys.
type Item struct {
	Key   string
	Value []byte // the key's value; in a list of changes, nil deletes the key
}

// authorState is the key-value state that results from applying a log's entries in order.
type authorState struct {
	keys    keyLog
	items   map[string][]byte // committed key-value pairs; copies made by the branch method share it read-only
	changed map[string][]byte // uncommitted changes; nil marks a deletion
	tree    statemap.Map      // Merkle tree over all key-value pairs, including uncommitted changes

	// require is set only in an excerpt. It records the use of a key, and fails if that is not proved.
	require func(key string) error
}

// An entryIterator calls fn with each entry of an author's log in the index range [0, to).
type entryIterator func(to uint64, fn func(*Entry) error) error

func newAuthorState() *authorState {
	return &authorState{items: map[string][]byte{}, changed: map[string][]byte{}}
}

// inceptionState returns the author's key-value state for a log that contains only the given first entry.
func inceptionState(in *Inception) *authorState {
	f := newAuthorState()
	f.keys = keyLog{KeyState: in.KeyState(), events: []uint64{0}, spent: in.keySet().cost()}
	f.set(itemKeys, f.keys.encode())
	return f
}

// loadAuthorState rebuilds an author's key-value state from its stored pairs.
func loadAuthorState(items []Item) (*authorState, error) {
	f := newAuthorState()
	for _, it := range items {
		f.items[it.Key] = it.Value
		f.tree.Set([]byte(it.Key), it.Value)
	}
	var err error
	f.keys, err = decodeKeyLog(f.items[itemKeys])
	return f, err
}

// branch returns a copy of f to which entries can be applied without changing f.
func (f *authorState) branch() *authorState {
	return &authorState{keys: f.keys, items: f.items, changed: maps.Clone(f.changed), tree: f.tree, require: f.require}
}

// changes returns the key-value pairs changed since the last commit, sorted by key.
func (f *authorState) changes() []Item {
	out := make([]Item, 0, len(f.changed))
	for _, key := range slices.Sorted(maps.Keys(f.changed)) {
		out = append(out, Item{key, f.changed[key]})
	}
	return out
}

// commit merges the pending changes into f.items. Copies made with authorState.branch share that map, and must not be
// used afterwards.
func (f *authorState) commit() {
	for key, value := range f.changed {
		if value == nil {
			delete(f.items, key)
		} else {
			f.items[key] = value
		}
	}
	f.changed = map[string][]byte{}
}

func (f *authorState) use(key string) error {
	if f.require == nil {
		return nil
	}
	return f.require(key)
}

func (f *authorState) get(key string) []byte {
	if err := f.use(key); err != nil {
		return nil // Excerpt.Read discards the result
	}
	if value, ok := f.changed[key]; ok {
		return value
	}
	return f.items[key]
}

func (f *authorState) set(key string, value []byte) {
	if err := f.use(key); err != nil {
		return // Excerpt.Read discards the result
	}
	f.changed[key] = value
	f.tree.Set([]byte(key), value)
}

// all returns all key-value pairs of the author's state, including uncommitted changes.
func (f *authorState) all() map[string][]byte {
	out := maps.Clone(f.items)
	for key, value := range f.changed {
		if value == nil {
			delete(out, key)
		} else {
			out[key] = value
		}
	}
	return out
}

// apply updates the author's key-value state with s, the statement at the given log index. past reads the earlier
// entries, in case s undoes some of them. Statements that the author was not entitled to make have no effect. An error
// means that the entry is invalid at this position; the state is then unchanged.
func (f *authorState) apply(index uint64, s Statement, past entryIterator) error {
	if f.get(itemRetired) != nil {
		return fmt.Errorf("%w: entry %d comes after its end", ErrRetired, index)
	}
	switch s := s.(type) {
	case keyEvent:
		return f.changeKeys(index, s, past)
	case *Release:
		f.release(index, s)
	case *Revoke:
		f.revoke(index, s)
	case *Transfer:
		if f.owns(s.Repo) {
			f.set(itemRepo+s.Repo, ownership{status: isTransferred, other: s.To, index: index}.encode())
		}
	case *Accept:
		if f.repo(s.Repo).status != isAccepted {
			f.set(itemRepo+s.Repo, ownership{status: isAccepted, other: s.From, transfer: s.Transfer, index: index}.encode())
		}
	}
	return nil
}

// checkAllowed returns an error for a statement that would be valid in the log but that the author should not sign,
// such as a release into a transferred repository.
func (f *authorState) checkAllowed(index uint64, s Statement) error {
	switch s := s.(type) {
	case *Release:
		if o := f.repo(s.Repo); o.status == isTransferred {
			return fmt.Errorf("%w: %s was transferred to %s in entry %d", ErrTransferred, s.Repo, o.other, o.index)
		}
		if r, ok := f.revocation(itemRevokedDigest + string(s.Image.Digest)); ok {
			return fmt.Errorf("%w: %s, in entry %d", ErrRevoked, s.Image.Digest, r.index)
		}
	case *Revoke:
		if s.LastValid >= index {
			return fmt.Errorf("%w: revoking up to entry %d in entry %d", ErrBadEntry, s.LastValid, index)
		}
		if s.Key != "" && !f.keys.canRevoke(s.Key) {
			return fmt.Errorf("%w: too few keys would be left; rotate or recover instead", ErrBadEntry)
		}
	case *Transfer:
		if !f.owns(s.Repo) {
			return fmt.Errorf("%w: %s does not belong to the author", ErrTransferred, s.Repo)
		}
	case *Accept:
		if o := f.repo(s.Repo); o.status == isAccepted {
			return fmt.Errorf("%w: %s was accepted from %s in entry %d", ErrTransferred, s.Repo, o.other, o.index)
		}
	}
	return nil
}

func (f *authorState) release(index uint64, r *Release) {
	switch o := f.repo(r.Repo); o.status {
	case isTransferred:
		return
	case "":
		f.set(itemRepo+r.Repo, ownership{status: isOwned, index: index}.encode())
	}
	f.set(tagItem(r.Repo, r.Tag), tagValue{r.Image.Digest, r.Infohash, index}.encode())
}

func (f *authorState) revoke(index uint64, s *Revoke) {
	if s.Key != "" {
		if !f.keys.canRevoke(s.Key) {
			return
		}
		if f.keys.revoke(s.Key) {
			f.set(itemKeys, f.keys.encode())
		}
	}
	before, _ := f.revocation(s.item())
	f.set(s.item(), before.add(revocation{index, s.LastValid}).encode())
}

// item returns the key under which the state records s.
func (s *Revoke) item() string {
	switch {
	case s.Digest != "":
		return itemRevokedDigest + string(s.Digest)
	case s.Key != "":
		return itemRevokedKey + s.Key
	}
	return itemRevokedTag + s.Repo + ":" + s.Tag
}

func (f *authorState) changeKeys(index uint64, s keyEvent, past entryIterator) error {
	next, err := f.keys.after(index, s)
	if err != nil {
		return err
	}
	if r, ok := s.(*Recover); ok && r.VoidFrom < index {
		if err := f.rewind(r.VoidFrom, past); err != nil {
			return fmt.Errorf("revoking entries from %d: %w", r.VoidFrom, err)
		}
	}
	f.keys = next
	f.set(itemKeys, f.keys.encode())
	if _, ok := s.(*Retire); ok {
		f.set(itemRetired, retiredValue{index}.encode())
	}
	return nil
}

// rewind resets f to the state after the log's entries [0, to), which it reads through past. The entries being undone
// must not include a change of keys.
func (f *authorState) rewind(to uint64, past entryIterator) error {
	was := newAuthorState()
	err := past(to, func(e *Entry) error {
		if e.Inception != nil {
			was = inceptionState(e.Inception)
			return nil
		}
		if k, ok := e.Statement.(keyEvent); ok {
			was.keys, _ = was.keys.after(e.Index, k) // validated when it was appended
			was.set(itemKeys, was.keys.encode())
			return nil
		}
		if f.keys.isVoid(e.Index) {
			return nil
		}
		return was.apply(e.Index, e.Statement, nil)
	})
	if err != nil {
		return err
	}
	have, want := f.all(), was.all()
	for key := range have {
		if want[key] == nil {
			f.changed[key] = nil
		}
	}
	for key, value := range want {
		if string(have[key]) != string(value) {
			f.changed[key] = value
		}
	}
	f.tree = was.tree
	return nil
}

func (f *authorState) owns(repo string) bool {
	is := f.repo(repo).status
	return is == isOwned || is == isAccepted
}

// repo returns the ownership record of a repository. Decoding errors are ignored, because the values in f are either
// written locally or covered by a Merkle root that the author signed.
func (f *authorState) repo(name string) ownership {
	o, _ := decodeOwnership(f.get(itemRepo + name))
	return o
}

func (f *authorState) revocation(key string) (revocation, bool) {
	b := f.get(key)
	if b == nil {
		return revocation{}, false
	}
	r, err := decodeRevocation(b)
	return r, err == nil
}

func tagItem(repo, tag string) string { return itemTag + repo + ":" + tag }

// tagValue records a tag's current release in an author's key-value state.
type tagValue struct {
	digest   digest.Digest
	infohash string
	index    uint64
}
