package transfers

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
)

const (
	// RecentTTL is how long the node remembers that an image was pulled or fetched.
	RecentTTL = 30 * 24 * time.Hour
	// maxRecent limits the records of recently pulled or fetched images. Beyond it, the oldest tenth is dropped.
	maxRecent = 100_000
	// recentKey is the key prefix of RecentImage records in store.Upstream. "pull/NAME", "fetch/NAME" or
	// "use/NAME" follows it.
	recentKey = "recent/"
)

// A RecentImage records the digest to which an image name resolved when it was last pulled or fetched.
type RecentImage struct {
	// Name is what the client asked for. For a fetch, it is AUTHOR-ID/REPO:TAG or HOST/REPO:TAG.
	Name     string        `json:"name"`
	Digest   digest.Digest `json:"digest"`
	Infohash string        `json:"infohash,omitempty"` // set only for a fetch
	At       time.Time     `json:"at"`
	Use      Use           `json:"use,omitzero"` // set only for the names of [PullList.Names]
}

func (img RecentImage) key() string {
	if img.Use.State != "" {
		return usePrefix + img.Name
	}
	if img.Infohash != "" {
		return "fetch/" + img.Name
	}
	return "pull/" + img.Name
}

// recentImages remembers the names in use, the images that were fetched recently, and those whose pulls were dropped
// from the size-limited pull history.
type recentImages struct {
	mu        sync.Mutex
	byKey     map[string]RecentImage
	dirty     map[string]bool // keys to save, or to delete if byKey lacks them
	withPulls map[string]bool // the keys that may have Use.Pulls
}

func newRecentImages() *recentImages {
	return &recentImages{byKey: map[string]RecentImage{}, dirty: map[string]bool{}, withPulls: map[string]bool{}}
}

func (r *recentImages) add(img RecentImage) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if key := img.key(); !img.At.Before(r.byKey[key].At) {
		r.byKey[key], r.dirty[key] = img, true
	}
	r.trim()
}

// trim enforces maxRecent. The caller holds mu.
func (r *recentImages) trim() {
	if len(r.byKey) <= maxRecent {
		return
	}
	all := slices.SortedFunc(maps.Values(r.byKey), func(a, b RecentImage) int { return a.At.Compare(b.At) })
	for _, old := range all[:maxRecent/10] {
		delete(r.byKey, old.key())
		r.dirty[old.key()] = true
	}
}

// expire drops the images that are older than RecentTTL.
func (r *recentImages) expire(now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for key, img := range r.byKey {
		if now.Sub(img.At) >= RecentTTL {
			delete(r.byKey, key)
			r.dirty[key] = true
		}
	}
}

func (r *recentImages) snapshot() map[string]RecentImage {
	r.mu.Lock()
	defer r.mu.Unlock()
	return maps.Clone(r.byKey)
}

// load reads the saved images. The next flush deletes damaged records.
func (r *recentImages) load(bucket kv.Bucket) error {
	return bucket.View(func(tx kv.Txn) error {
		for key, b := range tx.Each(recentKey, "") {
			var img RecentImage
			if json.Unmarshal(b, &img) != nil || img.key() != key {
				r.dirty[key] = true
				continue
			}
			r.byKey[key] = img
		}
		return tx.Err()
	})
}

// flush saves the changes. After an error, the next call tries again.
func (r *recentImages) flush(bucket kv.Bucket) error {
	r.mu.Lock()
	dirty := r.dirty
	r.dirty = map[string]bool{}
	r.mu.Unlock()
	for keys := range slices.Chunk(slices.Collect(maps.Keys(dirty)), 500) { // a transaction holds about 1 MB
		// Names change while their pulls run, which a sync would slow down.
		if err := kv.UpdateUnsynced(bucket, func(tx kv.Txn) error { return r.write(tx, keys) }); err != nil {
			r.mu.Lock()
			maps.Copy(r.dirty, dirty)
			r.mu.Unlock()
			return err
		}
	}
	return nil
}

func (r *recentImages) write(tx kv.Txn, keys []string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	var errs []error
	for _, key := range keys {
		if img, ok := r.byKey[key]; ok {
			b, err := json.Marshal(img)
			errs = append(errs, err, tx.Set(recentKey+key, b))
		} else {
			errs = append(errs, tx.Delete(recentKey+key))
		}
	}
	return errors.Join(errs...)
}

// image returns the image of a pull, and whether a client got it or is still getting it.
func (o *TrackedPull) image() (RecentImage, bool) {
	img := RecentImage{Name: o.Name, Digest: digest.Digest(o.Digest), At: o.Started}
	return img, o.State != api.PullFailed && o.Client != SelfClient && o.Digest != ""
}

// RecordFetch adds a fetched image to the result of [PullList.Recent].
func (p *PullList) RecordFetch(name string, d digest.Digest, infohash string) {
	p.recent.add(RecentImage{Name: name, Digest: d, Infohash: infohash, At: p.now().UTC()})
}

// Recent returns the last pull and the last fetch of each name within RecentTTL, in no particular order.
func (p *PullList) Recent() []RecentImage {
	p.mu.Lock()
	all := p.recent.snapshot()
	for _, o := range p.list {
		if img, ok := o.image(); ok && o.State == api.PullDone && !img.At.Before(all[img.key()].At) {
			all[img.key()] = img
		}
	}
	p.mu.Unlock()
	now := p.now()
	maps.DeleteFunc(all, func(_ string, img RecentImage) bool {
		return img.Use.State != "" || now.Sub(img.At) >= RecentTTL
	})
	return slices.Collect(maps.Values(all))
}
