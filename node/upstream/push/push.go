// Package push uploads images to registries, as the OCI distribution specification describes under "Push". Only
// commands use it, so that the node never has a login that can write.
//
// It finds logins as pulls do, with [login.Reader], and tries each until one may write. It repeats failed requests by
// the policy of package authorretry, and speaks only TLS.
package push

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"
)

// parallelBlobs limits the concurrent uploads to one repository.
const parallelBlobs = 6

// An Image is an OCI manifest, and those of its blobs that the registry may lack.
type Image struct {
	Tag      string
	Manifest []byte
	Blobs    []Blob
	// MountFrom lists repositories (HOST/REPO) that may have the blobs, best guess first. Those that are on another
	// host, missing or unreadable are ignored.
	MountFrom []string
}

// A Blob is a layer or a config.
type Blob struct {
	Digest digest.Digest
	Size   int64
	Open   func() (io.ReadCloser, error) // called for each attempt, and never if the blob is present or mounted

	inMemory bool
}

// BlobOf returns a blob with the content data. It counts as small: it is never mounted, and has the timeout of a tag.
func BlobOf(data []byte) Blob {
	open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(data)), nil }
	return Blob{Digest: digest.FromBytes(data), Size: int64(len(data)), Open: open, inMemory: true}
}

// A Repository is a session with one repository of a registry. It is safe for concurrent use.
type Repository struct {
	registry *registry
	accounts func() ([]*account, error) // never empty; the error lists the sources of logins that are unreadable
	slots    *semaphore.Weighted

	mu     sync.Mutex
	blobs  map[digest.Digest]*blobState
	pushes map[context.Context]context.CancelCauseFunc // those that are running
}

// A blobState lets images that share a blob upload it once.
type blobState struct {
	lock     *semaphore.Weighted
	isStored bool
}

// Open returns a session with repository, which has the form HOST/REPO. It sends no request.
func Open(repository, userAgent string) (*Repository, error) {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.MaxIdleConnsPerHost = 2 * parallelBlobs
	return open(repository, userAgent, transport)
}

func open(repository, userAgent string, transport http.RoundTripper) (*Repository, error) {
	reg, err := newRegistry(repository, userAgent, transport)
	if err != nil {
		return nil, err
	}
	return &Repository{
		registry: reg,
		accounts: sync.OnceValues(func() ([]*account, error) { return findAccounts(reg) }),
		slots:    semaphore.NewWeighted(parallelBlobs),
		blobs:    map[digest.Digest]*blobState{},
		pushes:   map[context.Context]context.CancelCauseFunc{},
	}, nil
}

// Has reports whether the tag of img is known to point to it.
func (r *Repository) Has(ctx context.Context, img Image) bool {
	head := request{method: http.MethodHead, url: r.registry.url("manifests/" + img.Tag), want: []int{http.StatusOK}}
	var res *http.Response
	err := r.withEachAccount(func(a *account) (err error) {
		res, err = a.pull.do(ctx, head)
		return err
	})
	return err == nil && res.Header.Get("Docker-Content-Digest") == digest.FromBytes(img.Manifest).String()
}

// Push uploads or mounts the blobs of img that the registry lacks, and then sets its tag. If the registry is silent,
// all running pushes fail together, because they would otherwise wait for it one after the other.
func (r *Repository) Push(ctx context.Context, img Image) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	r.mu.Lock()
	r.pushes[ctx] = cancel
	r.mu.Unlock()

	err := r.push(ctx, img)

	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.pushes, ctx)
	if errors.Is(err, errSilent) {
		for _, cancelOther := range r.pushes {
			cancelOther(err)
		}
	}
	return err
}

func (r *Repository) push(ctx context.Context, img Image) error {
	sources := r.registry.otherRepos(img.MountFrom)
	g, uploading := errgroup.WithContext(ctx)
	for _, b := range img.Blobs {
		g.Go(func() error {
			if err := r.store(uploading, b, sources); err != nil {
				return fmt.Errorf("uploading blob %s: %w", b.Digest, err)
			}
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	put := request{
		method:      http.MethodPut,
		url:         r.registry.url("manifests/" + img.Tag),
		contentType: ocispec.MediaTypeImageManifest,
		body:        BlobOf(img.Manifest),
		want:        []int{http.StatusOK, http.StatusCreated, http.StatusAccepted},
	}
	return r.withEachAccount(func(a *account) error {
		_, err := a.push.do(ctx, put)
		return err
	})
}

// store makes sure that the repository has b. sources are other repositories of the registry that may have it.
func (r *Repository) store(ctx context.Context, b Blob, sources []string) error {
	r.mu.Lock()
	if r.blobs[b.Digest] == nil {
		r.blobs[b.Digest] = &blobState{lock: semaphore.NewWeighted(1)}
	}
	state := r.blobs[b.Digest]
	r.mu.Unlock()

	if err := acquire(ctx, state.lock); err != nil {
		return err
	}
	defer state.lock.Release(1)
	if state.isStored {
		return nil
	}
	if err := acquire(ctx, r.slots); err != nil {
		return err
	}
	defer r.slots.Release(1)
	err := r.withEachAccount(func(a *account) error { return (&upload{account: a, blob: b}).run(ctx, sources) })
	state.isStored = err == nil
	return err
}

// withEachAccount calls try until an account is not denied, starting with one that has written. If all are denied, it
// returns the first denial.
func (r *Repository) withEachAccount(try func(*account) error) error {
	accounts, lookupErr := r.accounts()
	if i := slices.IndexFunc(accounts, func(a *account) bool { return a.push.hasWritten.Load() }); i > 0 {
		accounts = slices.Concat(accounts[i:], accounts[:i])
	}
	var first error
	for _, a := range accounts {
		err := try(a)
		if !IsDenied(err) {
			return err
		}
		if first == nil {
			first = err
		}
	}
	if lookupErr != nil {
		return fmt.Errorf("%w; %w", first, lookupErr)
	}
	return first
}

// acquire takes one unit of s, or returns why ctx has ended.
func acquire(ctx context.Context, s *semaphore.Weighted) error {
	if s.Acquire(ctx, 1) != nil {
		return context.Cause(ctx)
	}
	return nil
}
