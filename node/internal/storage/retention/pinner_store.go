package retention

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/network/peers"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// pinRecord is the database record of a pin.
type pinRecord struct {
	Digest   digest.Digest   `json:"digest"`
	Infohash string          `json:"infohash,omitempty"`
	Author   ledger.AuthorID `json:"author,omitempty"`
	Name     string          `json:"name,omitempty"` // the pinned image's name, as REPO:TAG
	Size     int64           `json:"size"`
	Added    time.Time       `json:"added"`
	Follows  string          `json:"follows,omitempty"` // the followed repository or tag that created this pin

	platforms platforms
	names     pinNames
}

func decodePin(b []byte) (p pinRecord, err error) {
	if err := peers.DecodeStrict(b, &p); err != nil {
		return p, err
	}
	if p.Infohash != "" {
		_, err = metainfo.ParseInfohash(p.Infohash)
	}
	return p, errors.Join(err, image.CheckDigest(p.Digest))
}

// target returns the magnet link of the pinned image, or "" if it has none.
func (p pinRecord) target() string {
	ih, err := metainfo.ParseInfohash(p.Infohash)
	if err != nil {
		return ""
	}
	m := metainfo.Magnet{Infohash: ih, Name: p.Name, Size: p.Size, Author: string(p.Author)}
	if len(p.platforms) > 0 {
		m.Size = 0 // the full image's size is unknown
	}
	return m.String()
}

// pinList is the in-memory copy of the saved pins, and of the repositories and tags whose newest image is kept pinned.
type pinList struct {
	fetchLocks transfers.KeyedMutex // one per followed repository or tag; held while fetching its newest release

	mu      sync.Mutex
	byRoot  map[digest.Digest]pinRecord
	named   map[string]int          // how many pins have each of the pinNames
	follows map[string]followRecord // followed names, keyed by AUTHOR-ID/REPO[:TAG] or HOST/REPO:TAG
	Changed chan struct{}           // wakes keepWanted, which computes the wanted set again
}

// List returns all pins, oldest first.
func (p *pinList) List() []pinRecord {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.SortedFunc(maps.Values(p.byRoot), func(a, b pinRecord) int { return a.Added.Compare(b.Added) })
}

func (p *pinList) pin(root digest.Digest) (pinRecord, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	rec, ok := p.byRoot[root]
	return rec, ok
}

func (p *pinList) followed(key string) (followRecord, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f, ok := p.follows[key]
	return f, ok
}

// followedPin returns the pin of root, and whether the followed repository or tag key has already moved to it.
func (p *pinList) followedPin(key string, root digest.Digest) (pinRecord, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	rec, ok := p.byRoot[root]
	return rec, ok && p.follows[key].Digest == root && rec.platforms.cover(p.follows[key].platforms)
}

// setFailure records why the last fetch for the followed name key failed. A nil error clears that.
func (p *pinList) setFailure(key string, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if f, ok := p.follows[key]; ok {
		f.failed = ""
		if err != nil {
			f.failed = err.Error()
		}
		p.follows[key] = f
	}
}

// allFollowed returns a copy of the records of all followed repositories and tags, by canonical name.
func (p *pinList) allFollowed() map[string]followRecord {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.follows)
}

func (p *pinList) wake() {
	select {
	case p.Changed <- struct{}{}:
	default: // a wake-up is already pending
	}
}

// PinState holds what this package's services share: the storage settings, the pinned images, and how many nodes have
// each image.
type PinState struct {
	Cfg    StorageConfig
	Pins   pinList
	counts *cache.LRU[metainfo.Infohash, holderCount]
	wanted atomic.Pointer[wantedSet]

	lastEvicted atomic.Pointer[evictedRelease]
}

// IsPinned reports whether the image with this root digest is pinned.
func (s *PinState) IsPinned(root digest.Digest) bool {
	_, ok := s.Pins.pin(root)
	return ok
}

// OpenPinState loads the pins and followed names from records.
func OpenPinState(cfg StorageConfig, records kv.Bucket) (*PinState, error) {
	state := &PinState{Cfg: cfg.withDefaults(), counts: cache.New[metainfo.Infohash, holderCount](maxCounts)}
	state.wanted.Store(&wantedSet{})
	state.lastEvicted.Store(&evictedRelease{})
	p := &state.Pins
	p.Changed, p.named = make(chan struct{}, 1), map[string]int{}
	p.byRoot, p.follows = map[digest.Digest]pinRecord{}, map[string]followRecord{}
	err := records.View(func(tx kv.Txn) error {
		for key, b := range tx.Each(pinKey, "") {
			rec, err := decodePin(b)
			if err != nil {
				return fmt.Errorf("%s%s: %w", pinKey, key, err)
			}
			rec.platforms, rec.names = readPlatforms(tx, pinKey+key), readPinNames(tx, rec)
			p.set(rec)
		}
		for _, prefix := range []string{followKey, followTagKey, followPatternKey} {
			for key, b := range tx.Each(prefix, "") {
				rec, err := decodeFollow(b)
				if err != nil {
					return fmt.Errorf("%s%s: %w", prefix, key, err)
				}
				rec.platforms = readPlatforms(tx, prefix+key)
				p.follows[key] = rec
			}
		}
		return tx.Err()
	})
	if err != nil {
		return nil, fmt.Errorf("reading pins: %w", err)
	}
	return state, nil
}

// putPin merges rec with any earlier pin of the same image and saves it.
func (pn *Pinner) putPin(rec pinRecord) (pinRecord, error) {
	p := &pn.deps.PinState.Pins
	p.mu.Lock()
	defer p.mu.Unlock()
	if old, known := p.byRoot[rec.Digest]; known {
		rec.Added, rec.names = old.Added, old.names.with(rec.names...)
		if old.Infohash == "" && old.platforms == nil {
			// Earlier versions of dockchain saved no platform in the pin of an upstream image. Do not read that as a
			// pin of all platforms.
			old.platforms = rec.platforms
		}
		if rec.platforms != nil && old.platforms == nil {
			rec.Size = old.Size // all platforms stay pinned
		}
		rec.platforms = rec.platforms.with(old.platforms)
		if rec.Follows != "" && old.Follows == "" {
			rec.Follows = "" // the user also pinned it explicitly
			if rec.Infohash == "" && len(old.names) > 0 {
				rec.Name = old.names[0]
			}
		}
	} else if len(p.byRoot) >= maxPins {
		return rec, fmt.Errorf("%w: at most %d images can be pinned", errdefs.ErrBadRequest, maxPins)
	}
	return rec, pn.savePin(rec)
}

// updatePin applies change to the pin of root and saves it, unless the image was unpinned meanwhile.
func (pn *Pinner) updatePin(root digest.Digest, change func(*pinRecord)) error {
	p := &pn.deps.PinState.Pins
	p.mu.Lock()
	defer p.mu.Unlock()
	rec, ok := p.byRoot[root]
	if !ok {
		return nil
	}
	change(&rec)
	return pn.savePin(rec)
}

// savePin stores rec. The caller holds the pinList's mutex.
func (pn *Pinner) savePin(rec pinRecord) error {
	err := pn.deps.Records.Update(func(tx kv.Txn) error {
		key := pinKey + rec.Digest.String()
		return errors.Join(tx.Set(key, peers.Encode(rec)), rec.platforms.write(tx, key), rec.names.write(tx, rec.Digest))
	})
	if err != nil {
		return fmt.Errorf("saving the pin: %w", errdefs.SpaceError(err))
	}
	pn.deps.PinState.Pins.set(rec)
	return nil
}

func (pn *Pinner) dropPin(root digest.Digest) error {
	p := &pn.deps.PinState.Pins
	p.mu.Lock()
	defer p.mu.Unlock()
	rec := p.byRoot[root]
	err := kv.MakeRoom(pn.deps.Records, func(tx kv.Txn) error {
		key := pinKey + root.String()
		return errors.Join(tx.Delete(key), platforms(nil).write(tx, key), pinNames(nil).write(tx, root))
	})
	if err != nil {
		return fmt.Errorf("removing the pin: %w", errdefs.SpaceError(err))
	}
	p.remove(root)
	if ih, err := metainfo.ParseInfohash(rec.Infohash); err == nil && pn.deps.Swarm != nil {
		pn.deps.Swarm.Keep(ih, false)
	}
	return nil
}

// Recheck makes the Pinner work out again what its pins need. It does not block.
func (s *PinState) Recheck() { s.Pins.wake() }
