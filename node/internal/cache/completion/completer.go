package completion

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/cache/listing"
	"github.com/dockchains/dockchain/node/internal/cache/mirror"
	"github.com/dockchains/dockchain/node/internal/cache/pulled"
	"github.com/dockchains/dockchain/node/internal/cache/tags"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/storage/contentstore"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// pullSettle is how long a client must be silent before its pull counts as finished.
	pullSettle = 5 * time.Second
	// maxCompletionAttempts limits the attempts at one image. With the queue's backoff, they take about half an hour.
	maxCompletionAttempts = 12
	// maxCompletions limits the pulls that wait to be completed.
	maxCompletions = 1000
)

// CompleterDeps are the dependencies of [Completer].
type CompleterDeps struct {
	Clock      clock.Source
	Clients    *transfers.PullList
	Pulled     *pulled.Index
	Blobs      *blobs.Store
	Layers     *contentstore.Overlay
	Restricted *access.Repositories
	Client     *mirror.Client
	Tags       *tags.Resolver
	Puller     Puller
	Parts      *Parts
	Cache      *listing.Cache
	// CopyBlob gets a blob from a member.
	CopyBlob func(ctx context.Context, ref upstream.Ref, blob image.Descriptor, onProgress func(int64)) error
	// CheckOpen applies the user's rules to a blob.
	CheckOpen func(ctx context.Context, who access.Requester, name string, d digest.Digest) error
}

// A Completer gets the layers that a container engine skipped because it had them. It stops if the image
// is removed.
type Completer struct {
	deps CompleterDeps

	mu       sync.Mutex
	pending  map[pullKey]*enginePull
	requests map[pullKey]int // running requests for manifests, without a root
}

type pullKey struct {
	agent, name string
	root        digest.Digest
}

// An enginePull is a pull that may have left its image incomplete.
type enginePull struct {
	pullKey
	target    string // the name that the client asked for
	ref       upstream.Ref
	role      access.Role // a client's login is not kept
	documents []image.Descriptor
	began     time.Time

	// Completer.mu guards these.
	last       time.Time          // of the last request for a manifest
	manifests  []image.Descriptor // those to complete; nil until the pull has finished
	attempts   int
	isUpToDate bool // the client has read no layer; set with manifests
}

// NewCompleter returns a Completer.
func NewCompleter(deps CompleterDeps) *Completer {
	return &Completer{deps: deps, pending: map[pullKey]*enginePull{}, requests: map[pullKey]int{}}
}

// OnPull notes who's request for a manifest or index. Call end with the result.
func (c *Completer) OnPull(who access.Requester, req transfers.PullRequest) (end func(image.Descriptor, error)) {
	ref, err := upstream.ParseRef(req.Target)
	if err != nil || transfers.EngineOf(req.Client) == transfers.NoEngine || who.Role == access.Guest {
		return func(image.Descriptor, error) {}
	}
	key := pullKey{agent: req.Client, name: ref.Name()}
	c.countRequest(key, 1)
	return func(root image.Descriptor, err error) {
		defer c.countRequest(key, -1)
		if err == nil {
			c.add(who, req, access.WithDigest(ref, ""), root)
		}
	}
}

func (c *Completer) countRequest(key pullKey, n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.requests[key] += n; c.requests[key] == 0 {
		delete(c.requests, key)
	}
}

// add notes that a request to the repository ref has been answered with root.
func (c *Completer) add(who access.Requester, req transfers.PullRequest, ref upstream.Ref, root image.Descriptor) {
	documents := []image.Descriptor{root}
	if image.IsIndex(root.MediaType) {
		documents = append(documents, c.deps.Pulled.ListedBy(root)...)
	}
	if who.Login.IsFor(ref.Repository()) && transfers.EngineOf(req.Client) == transfers.ContainerdEngine {
		c.claimSkipped(who, ref, documents)
	}
	now, key := c.deps.Clock.Now(), pullKey{req.Client, ref.Name(), root.Digest}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.pending {
		isSame := e.manifests == nil && e.agent == key.agent && e.name == key.name
		if isSame && slices.Contains(pulled.Digests(e.documents), root.Digest) {
			e.last = now
			return
		}
	}
	if len(c.pending) < maxCompletions {
		c.pending[key] = &enginePull{
			pullKey: key, target: transfers.CanonicalName(req.Target), ref: ref,
			role: who.Role, documents: documents, began: now, last: now,
		}
	}
}

// Jobs returns a job for each finished pull whose image is still cached, and incomplete.
func (c *Completer) Jobs(makeSpace MakeSpace) (jobs []Job) {
	c.mu.Lock()
	all := slices.Collect(maps.Values(c.pending))
	c.mu.Unlock()
	for _, e := range all {
		switch manifests, isFinished := c.review(e); {
		case !isFinished:
		case len(manifests) == 0 || !c.deps.Pulled.IsRecorded(e.name, e.root):
			c.forget(e)
		default:
			run := func(ctx context.Context, report func(transfers.Progress)) error {
				return c.attempt(ctx, e, manifests, makeSpace, report)
			}
			jobs = append(jobs, Job{Key: e.name + "@" + e.root.String(), Run: run})
		}
	}
	return jobs
}

// review returns the manifests that the pull e has left incomplete, once it has finished.
func (c *Completer) review(e *enginePull) (manifests []image.Descriptor, isFinished bool) {
	c.mu.Lock()
	manifests, last, isWaiting := e.manifests, e.last, c.requests[pullKey{agent: e.agent, name: e.name}] > 0
	c.mu.Unlock()
	if manifests != nil {
		return manifests, true
	}
	a, now := c.deps.Clients.ActivityOf(e.agent, e.name, pulled.Digests(e.documents), e.began), c.deps.Clock.Now()
	if isWaiting || a.IsRunning || now.Sub(last).Abs() < pullSettle || now.Sub(a.Last).Abs() < pullSettle {
		return nil, false
	}
	platforms := c.deps.Parts.storedPlatforms(e.documents)
	isUpToDate := !slices.ContainsFunc(platforms, func(s storedPlatform) bool {
		return slices.ContainsFunc(s.layers, func(d digest.Digest) bool { return a.Read[d] })
	})
	if len(a.Read) == 0 { // a client that has the whole image asks only for its index
		for _, d := range e.documents {
			if image.IsManifest(d.MediaType) && d.Platform != nil {
				platforms = append(platforms, storedPlatform{manifest: d})
			}
		}
	}
	names := c.deps.Clients.NamesIn(e.ref.Repository())
	for _, m := range pulledPlatforms(transfers.EngineOf(e.agent), platforms, a, usedPlatforms(names, e.target)) {
		if m.Platform != nil && len(a.Read) > 0 {
			c.deps.Clients.RecordPlatform(e.target, image.FormatPlatform(*m.Platform))
		}
		// If a blob that the client read is missing, the node had no space for it.
		missing := c.deps.Parts.missingOfPlatform(e.ref, m)
		if len(missing) > 0 && !slices.ContainsFunc(missing, func(b image.Descriptor) bool { return a.Read[b.Digest] }) {
			manifests = append(manifests, m)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if !e.last.Equal(last) {
		return nil, false
	}
	e.manifests, e.isUpToDate = manifests, isUpToDate
	return manifests, true
}

func (c *Completer) forget(e *enginePull) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.pending[e.pullKey] == e {
		delete(c.pending, e.pullKey)
	}
}

// attempt completes the manifests of e, and forgets e unless another attempt could do better.
func (c *Completer) attempt(
	ctx context.Context, e *enginePull, manifests []image.Descriptor,
	makeSpace MakeSpace, report func(transfers.Progress),
) (err error) {
	c.mu.Lock()
	e.attempts++
	isPending, isLast := c.pending[e.pullKey] == e, e.attempts >= maxCompletionAttempts
	c.mu.Unlock()
	if !isPending {
		return nil // the queue has repeated a finished job
	}
	run := completion{deps: c.deps, pull: e, makeSpace: c.spaceRule(e, makeSpace), onProgress: ProgressTo(report)}
	for _, m := range manifests {
		err = errors.Join(err, run.complete(transfers.WithBackground(ctx), m))
	}
	if err == nil && run.hasDownloaded {
		c.deps.Clients.RecordCompleted(e.target, e.root)
	}
	if err == nil || isLast || mirror.IsFinal(err) {
		c.forget(e)
	}
	if e.isUpToDate && errdefs.IsFull(err) {
		return nil // full is normal, and the forecast lists the image
	}
	return err
}

// spaceRule returns a function that fails unless the completion of e may store need more bytes. Clients repeat
// up-to-date pulls for ever, so those must not make images evict each other in turn.
func (c *Completer) spaceRule(e *enginePull, makeSpace MakeSpace) func(ctx context.Context, need int64) error {
	wasCompleted := func(img transfers.RecentImage) bool { return img.Use.Completed == e.root }
	return func(ctx context.Context, need int64) error {
		switch {
		case !e.isUpToDate || need == 0:
			return nil
		case slices.ContainsFunc(c.deps.Clients.NamesIn(e.ref.Repository()), wasCompleted):
			return fmt.Errorf("%w: the image was evicted", errdefs.ErrStorageQuota)
		}
		return makeSpace(ctx, need, c.deps.Clock.Now().Add(-transfers.UseWindow))
	}
}
