package contentstore

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/image"
)

const (
	// inflation is the size of a compressed layer's files, as a multiple of the layer. Manifests do not state it. With
	// too low a guess, the node deletes copies while the disk fills. With too high a guess, it keeps fewer.
	inflation = 3
	// After its last request, containerd gets minUnpackTime, and a second for each unpackRate bytes that it writes.
	minUnpackTime, unpackRate = 10 * time.Second, 50e6
)

// A Forecast tells the node's store what containerd is about to write to the same disk. It is safe for concurrent use.
type Forecast struct {
	layers *Overlay
	began  chan struct{}

	mu       sync.Mutex
	writes   map[digest.Digest]*expectedWrite // by layer
	discards bool
}

// An expectedWrite stands for a layer's blob and files.
type expectedWrite struct {
	root, manifest digest.Digest
	bytes          int64
	active         time.Time // when its pull was last seen running
	done           func()
}

func newForecast(layers *Overlay) *Forecast {
	return &Forecast{layers: layers, began: make(chan struct{}, 1), writes: map[digest.Digest]*expectedWrite{}}
}

// Add notes that containerd will store and unpack these layers of a manifest, in its pull of the image root.
func (f *Forecast) Add(root, manifest digest.Digest, layers []image.Descriptor) {
	if !f.SharesDisk() {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, l := range layers {
		w := f.writes[l.Digest]
		if w == nil {
			n := f.bytesFor(l)
			w = &expectedWrite{bytes: n, done: f.layers.own.Expect(n)}
			f.writes[l.Digest] = w
		}
		w.root, w.manifest, w.active = root, manifest, time.Now()
	}
	select {
	case f.began <- struct{}{}:
	default:
	}
}

func (f *Forecast) bytesFor(l image.Descriptor) int64 {
	const maxSize = 1 << 40 // a false size must not overflow
	size := min(l.Size, maxSize)
	files := inflation * size
	if strings.HasSuffix(l.MediaType, ".tar") {
		files = size + size/8 // small files take whole blocks
	}
	if _, ok := f.layers.Committed(l.Digest); ok {
		return files
	}
	return files + size
}

// Began returns a channel that receives after a call of Add.
func (f *Forecast) Began() <-chan struct{} { return f.began }

// Review ends the writes for which containerd has had enough time, and reports whether any remain. running has the roots
// of the pulls with open requests.
func (f *Forecast) Review(running []digest.Digest) (isWriting bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	seconds := map[digest.Digest]float64{}
	for _, w := range f.writes {
		seconds[w.root] += float64(w.bytes) / unpackRate
	}
	for d, w := range f.writes {
		if slices.Contains(running, w.root) {
			w.active = time.Now()
		}
		if (time.Since(w.active) - minUnpackTime).Seconds() < seconds[w.root] {
			continue
		}
		w.done()
		delete(f.writes, d)
		if _, hasImage := f.layers.Committed(w.manifest); hasImage {
			_, hasLayer := f.layers.Committed(d)
			f.discards = !hasLayer
		}
	}
	return len(f.writes) > 0
}

// Discards reports whether containerd's last pull has left a manifest without its layers.
func (f *Forecast) Discards() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.discards
}

// SharesDisk reports whether containerd's store is on the node's disk. It compares sizes, because the subvolumes of one
// disk have different device numbers.
func (f *Forecast) SharesDisk() bool {
	space, err := filesys.SpaceOf(f.layers.dir)
	return err == nil && int64(space.Size) == f.layers.own.Usage().Disk
}
