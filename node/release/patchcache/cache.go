package patchcache

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image/patch"
)

const (
	// maxBytes and maxFiles limit the cache. The patches that were used longest ago go first.
	maxBytes, maxFiles = 512 << 20, 4096
	// MaxPatch limits one patch, in bytes.
	MaxPatch = maxBytes / 2
	// MaxChain limits the patches of a chain.
	MaxChain = 4
	// checkTTL is how long a patch is offered without checking its hash again.
	checkTTL = time.Minute

	markUnrelated, markNone = "unrelated", "none"
)

// Layers are the stored blobs.
type Layers interface {
	Open(digest.Digest) (*os.File, error)
	Stat(digest.Digest) (int64, error)
}

// A Pair names the layers of a patch.
type Pair struct {
	Base   digest.Digest `json:"base"`
	Target digest.Digest `json:"target"`
}

// IsValid reports whether both digests are SHA-256 sums. No other layers have patches.
func (p Pair) IsValid() bool { return isSHA256(p.Base) && isSHA256(p.Target) }

func isSHA256(d digest.Digest) bool { return d.Validate() == nil && d.Algorithm() == digest.SHA256 }

// A Step describes a patch. Makers may differ, so only Hash identifies its bytes.
type Step struct {
	Pair
	Hash       digest.Digest `json:"hash"`
	Size       int64         `json:"size"`
	TargetSize int64         `json:"target_size"`
	// These are from [patch.Info].
	Work    int64 `json:"work"`
	Scratch int64 `json:"scratch"`
}

// An entry is a file of the cache.
type entry struct {
	suffix  string // of its name
	size    int64
	used    time.Time
	step    *Step // set once the file has been checked
	checked time.Time
}

func (e *entry) isPatch() bool { return e.suffix != markUnrelated && e.suffix != markNone }

// A Cache stores patches. It is safe for concurrent use.
type Cache struct {
	dir    string
	layers Layers

	mu      sync.Mutex
	entries map[Pair]*entry // nil until it is first used
}

// New returns a Cache in dir, which it creates when it stores the first patch.
func New(dir string, layers Layers) *Cache { return &Cache{dir: dir, layers: layers} }

func (c *Cache) path(p Pair, suffix string) string {
	return filepath.Join(c.dir, p.Target.Encoded()+"-"+p.Base.Encoded()+"-"+suffix)
}

// lock locks mu, and reads the directory if that is still to do. It removes the files that a crash has left.
func (c *Cache) lock() {
	c.mu.Lock()
	if c.entries != nil {
		return
	}
	c.entries = map[Pair]*entry{}
	files, _ := os.ReadDir(c.dir) // a cache that cannot be read is empty
	for _, f := range files {
		target, rest, _ := strings.Cut(f.Name(), "-")
		base, suffix, _ := strings.Cut(rest, "-")
		p := Pair{digest.NewDigestFromEncoded(digest.SHA256, base), digest.NewDigestFromEncoded(digest.SHA256, target)}
		if info, err := f.Info(); err == nil && p.IsValid() && c.entries[p] == nil {
			c.entries[p] = &entry{suffix: suffix, size: info.Size(), used: info.ModTime()}
		} else {
			_ = os.Remove(filepath.Join(c.dir, f.Name())) // the next start tries again
		}
	}
}

// remove deletes the entry of p, if any. The caller holds mu.
func (c *Cache) remove(p Pair) {
	if e := c.entries[p]; e != nil {
		_ = os.Remove(c.path(p, e.suffix)) // the next start finds it again
		delete(c.entries, p)
	}
}

// suffixOf returns the end of the file name for p, or "".
func (c *Cache) suffixOf(p Pair) string {
	c.lock()
	defer c.mu.Unlock()
	if e := c.entries[p]; e != nil {
		return e.suffix
	}
	return ""
}

// IsEmpty reports whether the cache knows no pair of layers.
func (c *Cache) IsEmpty() bool {
	c.lock()
	defer c.mu.Unlock()
	return len(c.entries) == 0
}

// IsUnrelated reports whether the layers of p have been found to have little in common.
func (c *Cache) IsUnrelated(p Pair) bool { return c.suffixOf(p) == markUnrelated }

// IsKnown reports whether p has a patch, or has been found to have none.
func (c *Cache) IsKnown(p Pair) bool { return c.suffixOf(p) != "" }

// Step returns the patch for p. It forgets one that was deleted, or is damaged.
func (c *Cache) Step(p Pair) (_ Step, ok bool) {
	c.lock()
	e := c.entries[p]
	if e == nil || !e.isPatch() {
		c.mu.Unlock()
		return Step{}, false
	}
	step, isDue := e.step, time.Since(e.checked) > checkTTL
	c.mu.Unlock()

	_, err := os.Stat(c.path(p, e.suffix))
	if err == nil && isDue {
		step, err = c.check(p, e.suffix)
	}
	c.lock()
	defer c.mu.Unlock()
	if err != nil {
		if c.entries[p] == e {
			c.remove(p)
		}
		return Step{}, false
	}
	if isDue {
		e.step, e.checked = step, time.Now()
	}
	return *step, true
}

// check reads the patch whose name ends with hash.
func (c *Cache) check(p Pair, hash string) (*Step, error) {
	f, file, err := open(os.Open(c.path(p, hash)))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	s := &Step{Pair: p, Size: file.Size()}
	info, infoErr := patch.ReadInfo(file)
	s.Work, s.Scratch = info.Work, info.Scratch
	var sizeErr error
	s.TargetSize, sizeErr = c.layers.Stat(p.Target)
	s.Hash, err = digest.SHA256.FromReader(file)
	if err == nil && s.Hash.Encoded() != hash {
		err = errors.New("the patch is damaged")
	}
	return s, errors.Join(infoErr, sizeErr, err)
}

// open adds a reader of all its bytes to the result of opening a file.
func open(f *os.File, err error) (*os.File, *io.SectionReader, error) {
	if err != nil {
		return nil, nil, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, nil, errors.Join(err, f.Close())
	}
	return f, io.NewSectionReader(f, 0, info.Size()), nil
}

// Chain returns the chain from one of bases to target that has the fewest patches, and then the fewest bytes. All its
// bases pass mayRead.
func (c *Cache) Chain(target digest.Digest, bases []digest.Digest, mayRead func(digest.Digest) bool) (best []Step) {
	c.lock()
	pairs := slices.Collect(maps.Keys(c.entries))
	c.mu.Unlock()
	rest := map[digest.Digest][]Step{target: nil} // the chain from each layer that is reached
	for length := 0; length < MaxChain && best == nil; length++ {
		for _, p := range pairs {
			after, isReached := rest[p.Target]
			if _, isKnown := rest[p.Base]; !isReached || len(after) != length || isKnown || !mayRead(p.Base) {
				continue
			}
			step, ok := c.Step(p)
			if !ok {
				continue
			}
			chain := append([]Step{step}, after...)
			rest[p.Base] = chain
			if slices.Contains(bases, p.Base) && (best == nil || SizeOf(chain) < SizeOf(best)) {
				best = chain
			}
		}
	}
	return best
}

// SizeOf returns the bytes of all patches of a chain.
func SizeOf(chain []Step) (n int64) {
	for _, s := range chain {
		n += s.Size
	}
	return n
}

// Open opens the patch for p with that hash, and marks it as used.
func (c *Cache) Open(p Pair, hash digest.Digest) (*os.File, error) {
	c.lock()
	defer c.mu.Unlock()
	e := c.entries[p]
	if e == nil || e.step == nil || e.step.Hash != hash {
		return nil, fs.ErrNotExist
	}
	e.used = time.Now()
	_ = os.Chtimes(c.path(p, e.suffix), e.used, e.used) // it only orders evictions after a restart
	return os.Open(c.path(p, e.suffix))
}

// errTooLarge means that a patch has more bytes than it may.
var errTooLarge = errors.New("the patch is too large")

// Put stores what write writes as the patch for p, unless that has more than limit bytes.
func (c *Cache) Put(p Pair, limit int64, write func(io.Writer) error) error {
	c.lock() // so that the first reading of the directory does not remove the new file
	c.mu.Unlock()
	if err := os.MkdirAll(c.dir, 0o700); err != nil {
		return err
	}
	f, err := os.CreateTemp(c.dir, "part")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	hash := digest.SHA256.Digester()
	out := &limitedWriter{io.MultiWriter(f, hash.Hash()), min(limit, MaxPatch), 0}
	if err := errors.Join(write(out), f.Close()); err != nil {
		return err
	}
	return c.add(p, &entry{suffix: hash.Digest().Encoded(), size: out.written}, func(path string) error {
		return os.Rename(f.Name(), path)
	})
}

// mark notes that p has no patch.
func (c *Cache) mark(p Pair, mark string) error {
	return c.add(p, &entry{suffix: mark}, func(path string) error { return os.WriteFile(path, nil, 0o600) })
}

// add evicts patches until e fits, and calls create to write its file.
func (c *Cache) add(p Pair, e *entry, create func(path string) error) error {
	c.lock()
	defer c.mu.Unlock()
	c.remove(p)
	total := e.size
	for _, other := range c.entries {
		total += other.size
	}
	byUse := func(a, b Pair) int {
		return cmp.Or(c.entries[a].used.Compare(c.entries[b].used), cmp.Compare(a.Target, b.Target))
	}
	for total > maxBytes || len(c.entries) >= maxFiles {
		oldest := slices.MinFunc(slices.Collect(maps.Keys(c.entries)), byUse)
		total -= c.entries[oldest].size
		c.remove(oldest)
	}
	if err := create(c.path(p, e.suffix)); err != nil {
		return fmt.Errorf("storing a patch: %w", err)
	}
	e.used = time.Now()
	c.entries[p] = e
	return nil
}

// Sweep removes the patches of layers that are gone. They hold parts of those layers, and nobody may get them.
func (c *Cache) Sweep() {
	c.lock()
	defer c.mu.Unlock()
	for p := range c.entries {
		_, baseErr := c.layers.Stat(p.Base)
		_, targetErr := c.layers.Stat(p.Target)
		if baseErr != nil || targetErr != nil {
			c.remove(p)
		}
	}
}

type limitedWriter struct {
	w              io.Writer
	limit, written int64
}

func (l *limitedWriter) Write(b []byte) (int, error) {
	if l.written+int64(len(b)) > l.limit {
		return 0, errTooLarge
	}
	n, err := l.w.Write(b)
	l.written += int64(n)
	return n, err
}
