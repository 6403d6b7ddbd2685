package blobs

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	stdhash "hash"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/opencontainers/go-digest"
)

// UploadLimits bounds the resources of unfinished uploads.
type UploadLimits struct {
	// Sessions is the maximum number of open uploads. Beyond it, the longest-idle upload is evicted. Default 1024.
	Sessions int
	// Bytes is the maximum total size of open uploads. Default 256 GiB.
	Bytes int64
	// Idle is how long an upload may receive no data before it expires. Default one day.
	Idle time.Duration
	// Now is the clock. Default time.Now.
	Now func() time.Time
}

func (l UploadLimits) withDefaults() UploadLimits {
	if l.Sessions <= 0 {
		l.Sessions = 1024
	}
	if l.Bytes <= 0 {
		l.Bytes = 256 << 30
	}
	if l.Idle <= 0 {
		l.Idle = 24 * time.Hour
	}
	if l.Now == nil {
		l.Now = time.Now
	}
	return l
}

// Uploads manages chunked blob uploads, whose digest is known only at the end. Data is hashed as it arrives. An upload
// that was begun before a restart is read once more.
//
// Each upload belongs to a caller-defined scope, and is invisible in other scopes. Its file's size is its offset, also
// after a crash. A power failure may lose or corrupt data, in which case the digest does not match.
type Uploads struct {
	store  *Store
	limits UploadLimits
	tail   chan struct{} // lets only one upload at a time buffer in memory while the store is full

	mu    sync.Mutex
	open  map[string]*upload // the unfinished uploads, keyed by file name
	bytes atomic.Int64       // total size of open uploads
}

// upload is one open upload session.
type upload struct {
	path string
	lock chan struct{} // mutex that can be awaited with a context

	size      atomic.Int64
	lastWrite atomic.Int64 // when the upload last received data, in Unix nanoseconds
	gone      atomic.Bool  // set once the upload has been cancelled or committed

	// alg is the digest algorithm with which the upload is hashed as it arrives. The lock field guards alg and sum.
	alg digest.Algorithm
	sum stdhash.Hash // running hash of the content; nil after a restart
}

// OffsetError reports the offset at which an upload must continue. It matches ErrOffset.
type OffsetError struct{ Size int64 }

func (e *OffsetError) Error() string {
	return fmt.Sprintf("%v: it has %d bytes", ErrOffset, e.Size)
}

// Is makes errors.Is(err, ErrOffset) true.
func (e *OffsetError) Is(target error) bool { return target == ErrOffset }

// Uploads returns an upload manager that resumes the uploads found on disk. A store may have only one at a time.
func (s *Store) Uploads(limits UploadLimits) (*Uploads, error) {
	u := &Uploads{store: s, limits: limits.withDefaults(), tail: make(chan struct{}, 1), open: map[string]*upload{}}
	entries, err := os.ReadDir(s.uploadDir())
	if err != nil {
		return nil, fmt.Errorf("listing uploads: %w", err)
	}
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil || !info.Mode().IsRegular() {
			continue
		}
		up := u.newUpload(entry.Name())
		up.size.Store(info.Size())
		up.lastWrite.Store(s.modTime(info).UnixNano())
		u.bytes.Add(info.Size())
		u.open[entry.Name()] = up
	}
	_, err = u.Expire()
	s.mu.Lock()
	s.uploads = u
	s.mu.Unlock()
	return u, err
}

func (u *Uploads) newUpload(name string) *upload {
	up := &upload{path: filepath.Join(u.store.uploadDir(), name), lock: make(chan struct{}, 1), alg: digest.SHA256}
	up.lastWrite.Store(u.limits.Now().UnixNano())
	return up
}

// Begin creates an empty upload and returns its id, a random UUID. scope is a namespace of the caller's choice, which
// later calls must repeat. alg is the expected digest algorithm; committing with another one rereads the file.
func (u *Uploads) Begin(scope string, alg digest.Algorithm) (id string, err error) {
	if err := checkAlgorithm(alg); err != nil {
		return "", err
	}
	id = newID()
	name := uploadName(scope, id)
	up := u.newUpload(name)
	up.alg = alg
	if err := u.admit(name, up); err != nil {
		return "", err
	}
	if err := u.store.files.Begin(up.path); err != nil {
		u.unregister(up)
		return "", errors.Join(fmt.Errorf("beginning an upload: %w", noSpace(err)), u.store.discard(up.path))
	}
	return id, nil
}

// admit registers the upload up under its file name, name. If too many uploads are open, it first evicts idle ones.
func (u *Uploads) admit(name string, up *upload) error {
	full := func() bool {
		u.mu.Lock()
		defer u.mu.Unlock()
		if len(u.open) >= u.limits.Sessions {
			return true
		}
		u.open[name] = up
		return false
	}
	if !full() {
		return nil
	}
	if _, err := u.Expire(); err != nil {
		return err
	}
	for full() {
		if ok, err := u.evictIdle(true); err != nil {
			return err
		} else if !ok {
			return fmt.Errorf("%w: %d", ErrTooManyUploads, u.limits.Sessions)
		}
	}
	return nil
}

// Size returns the number of bytes that an upload has received, or [ErrNoUpload].
func (u *Uploads) Size(scope, id string) (int64, error) {
	up, err := u.find(scope, id)
	if err != nil {
		return 0, err
	}
	return up.size.Load(), nil
}

func (u *Uploads) find(scope, id string) (*upload, error) {
	if !idRegexp().MatchString(id) {
		return nil, fmt.Errorf("%w: invalid upload id", ErrNoUpload)
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	up, ok := u.open[uploadName(scope, id)]
	if !ok || up.gone.Load() {
		return nil, fmt.Errorf("%w: %s", ErrNoUpload, id)
	}
	return up, nil
}

// acquire finds an upload and locks it, waiting until ctx is done.
func (u *Uploads) acquire(ctx context.Context, scope, id string) (*upload, error) {
	up, err := u.find(scope, id)
	if err != nil {
		return nil, err
	}
	select {
	case up.lock <- struct{}{}:
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: %s: %w", ErrUploadBusy, id, ctx.Err())
	}
	if up.gone.Load() {
		<-up.lock
		return nil, fmt.Errorf("%w: %s", ErrNoUpload, id)
	}
	return up, nil
}

func (u *Uploads) release(up *upload) {
	up.lastWrite.Store(u.limits.Now().UnixNano())
	<-up.lock
}

// Cancel drops an upload, even one that is being written to.
func (u *Uploads) Cancel(scope, id string) error {
	up, err := u.find(scope, id)
	if err != nil {
		return err
	}
	if err := u.drop(up); err != nil {
		return fmt.Errorf("cancelling an upload: %w", err)
	}
	return nil
}

// drop removes an upload. A write in progress continues into the unlinked file.
func (u *Uploads) drop(up *upload) error {
	u.unregister(up)
	return u.store.discard(up.path)
}

// unregister removes up from the open uploads. It is idempotent.
func (u *Uploads) unregister(up *upload) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if up.gone.Swap(true) {
		return
	}
	delete(u.open, filepath.Base(up.path))
	u.bytes.Add(-up.size.Load())
}

// Expire removes uploads that exceeded the idle limit, and returns their number.
func (u *Uploads) Expire() (n int, err error) {
	err = u.collect(u.limits.Now().Add(-u.limits.Idle), false, func(string, int64) { n++ })
	return n, err
}

// collect removes the uploads that are not in use and have received no data since the time before. It calls gone for
// each. If dry is true, it only calls gone.
func (u *Uploads) collect(before time.Time, dry bool, gone func(id string, size int64)) error {
	var old []*upload
	u.mu.Lock()
	for _, up := range u.open {
		if up.lastWrite.Load() < before.UnixNano() && len(up.lock) == 0 {
			old = append(old, up)
		}
	}
	u.mu.Unlock()
	var errs []error
	for _, up := range old {
		_, id, _ := strings.Cut(filepath.Base(up.path), "-")
		size := up.size.Load()
		if !dry {
			if err := u.drop(up); err != nil {
				errs = append(errs, fmt.Errorf("removing an abandoned upload: %w", err))
				continue
			}
		}
		gone(id, size)
	}
	return errors.Join(errs...)
}

// Usage returns the number and total size of open uploads.
func (u *Uploads) Usage() (sessions int, bytes int64) {
	u.mu.Lock()
	defer u.mu.Unlock()
	return len(u.open), u.bytes.Load()
}

var idRegexp = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$`)
})

// newID is a random UUID (RFC 9562, version 4).
func newID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// uploadName returns an upload's file name: a hash of its scope, followed by its id.
func uploadName(scope, id string) string {
	sum := sha256.Sum256([]byte(scope))
	return hex.EncodeToString(sum[:8]) + "-" + id
}

// exists reports whether path is a regular file.
func exists(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode()&fs.ModeType == 0
}
