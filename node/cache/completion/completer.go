package completion

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/store/contentstore"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// pullSettle is how long a client must be silent before its pull counts as finished.
	pullSettle = 5 * time.Second
	// maxCompletionAttempts limits the attempts at one image. With the queue's backoff, they take about half an hour.
	maxCompletionAttempts = 12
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
	requests map[requestKey]int // counts the running requests for manifests
}

// A requestKey has an agent only if the client's pulls are completed.
type requestKey struct{ agent, repository string }

// NewCompleter returns a Completer.
func NewCompleter(deps CompleterDeps) *Completer {
	return &Completer{deps: deps, requests: map[requestKey]int{}}
}

// OnPull notes who's request for a manifest or index. Call end with the result.
func (c *Completer) OnPull(who access.Requester, req transfers.PullRequest) (end func(image.Descriptor, error)) {
	ref, err := upstream.ParseRef(req.Target)
	if err != nil {
		return func(image.Descriptor, error) {}
	}
	isEngine := transfers.EngineOf(req.Client) != transfers.NoEngine && who.Role != access.Guest
	key := requestKey{repository: ref.Name()}
	if isEngine {
		key.agent = req.Client
	}
	c.countRequest(key, 1)
	return func(root image.Descriptor, err error) {
		defer c.countRequest(key, -1)
		if err == nil && isEngine {
			c.add(who, req, access.WithDigest(ref, ""), root)
		}
	}
}

func (c *Completer) countRequest(key requestKey, n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.requests[key] += n; c.requests[key] == 0 {
		delete(c.requests, key)
	}
}

// IsPulling reports whether any client is waiting for a manifest from the registry host.
func (c *Completer) IsPulling(host string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for key := range c.requests {
		if strings.HasPrefix(key.repository, host+"/") {
			return true
		}
	}
	return false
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
	c.deps.Clients.RecordEnginePull(req, who.Role, ref, documents)
}

// Jobs returns a job for each finished pull whose image is still cached, and incomplete.
func (c *Completer) Jobs(makeSpace MakeSpace) (jobs []Job) {
	for _, e := range c.deps.Clients.EnginePulls() {
		e, isFinished := c.review(e)
		switch {
		case !isFinished:
		case len(e.Incomplete) == 0 || !c.deps.Pulled.IsRecorded(e.Ref.Name(), e.Root()):
			c.deps.Clients.EndEnginePull(e)
		default:
			run := func(ctx context.Context, report func(api.Progress)) error {
				return c.attempt(ctx, e, makeSpace, report)
			}
			jobs = append(jobs, Job{Key: e.Ref.Name() + "@" + e.Root().String(), Run: run})
		}
	}
	return jobs
}

// Names is [transfers.PullList.Names], with the platforms of pulls that do not count as finished yet.
func (c *Completer) Names() []transfers.RecentImage {
	all := c.deps.Clients.Names()
	for i := range all {
		use := &all[i].Use
		for _, e := range use.Pulls {
			if a := c.activityOf(e); e.Incomplete == nil && len(a.Read) > 0 {
				stored := c.deps.Parts.storedPlatforms(e.Documents)
				manifests := pulledPlatforms(transfers.EngineOf(e.Client), stored, a, use.Platforms)
				use.AddPlatforms(e.Root(), platformNames(manifests))
			}
		}
	}
	return all
}

func (c *Completer) activityOf(e transfers.EnginePull) transfers.Activity {
	return c.deps.Clients.ActivityOf(e.Client, e.Ref.Name(), pulled.Digests(e.Documents), e.Began)
}

// review records which manifests the pull e has left incomplete, once it has finished.
func (c *Completer) review(e transfers.EnginePull) (_ transfers.EnginePull, isFinished bool) {
	if e.Incomplete != nil {
		return e, true
	}
	c.mu.Lock()
	isWaiting := c.requests[requestKey{e.Client, e.Ref.Name()}] > 0
	c.mu.Unlock()
	a, now := c.activityOf(e), c.deps.Clock.Now()
	if isWaiting || a.IsRunning || now.Sub(e.Last).Abs() < pullSettle || now.Sub(a.Last).Abs() < pullSettle {
		return e, false
	}

	platforms := c.deps.Parts.storedPlatforms(e.Documents)
	isUpToDate := !slices.ContainsFunc(platforms, func(s storedPlatform) bool {
		return slices.ContainsFunc(s.layers, func(d digest.Digest) bool { return a.Read[d] })
	})
	if len(a.Read) == 0 { // a client that has the whole image asks only for its index
		for _, d := range e.Documents {
			if image.IsManifest(d.MediaType) && d.Platform != nil {
				platforms = append(platforms, storedPlatform{manifest: d})
			}
		}
	}
	before := usedPlatforms(c.deps.Clients.NamesIn(e.Ref.Repository()), e.Name)
	manifests := pulledPlatforms(transfers.EngineOf(e.Client), platforms, a, before)
	if names := platformNames(manifests); names != nil && len(a.Read) > 0 {
		c.deps.Clients.RecordPlatforms(e.Name, e.Root(), names)
	}

	var incomplete []image.Descriptor
	for _, m := range manifests {
		// If a blob that the client read is missing, the node had no space for it.
		missing := c.deps.Parts.missingOfPlatform(e.Ref, m)
		if len(missing) > 0 && !slices.ContainsFunc(missing, func(b image.Descriptor) bool { return a.Read[b.Digest] }) {
			incomplete = append(incomplete, m)
		}
	}
	return c.deps.Clients.UpdateEnginePull(e, func(e *transfers.EnginePull) {
		e.Incomplete, e.IsUpToDate = incomplete, isUpToDate
	})
}

// attempt completes the manifests of e, and ends e unless another attempt could do better.
func (c *Completer) attempt(
	ctx context.Context, e transfers.EnginePull, makeSpace MakeSpace, report func(api.Progress),
) (err error) {
	e, isPending := c.deps.Clients.UpdateEnginePull(e, func(e *transfers.EnginePull) { e.Attempts++ })
	if !isPending {
		return nil // the queue has repeated a finished job
	}
	run := completion{deps: c.deps, pull: e, makeSpace: c.spaceRule(e, makeSpace), onProgress: ProgressTo(report)}
	for _, m := range e.Incomplete {
		err = errors.Join(err, run.complete(transfers.WithBackground(ctx), m))
	}
	if err == nil && run.hasDownloaded {
		c.deps.Clients.RecordCompleted(e.Name, e.Root())
	}
	if err == nil || e.Attempts >= maxCompletionAttempts || mirror.IsFinal(err) {
		c.deps.Clients.EndEnginePull(e)
	}
	if e.IsUpToDate && api.IsFull(err) {
		return nil // full is normal, and the forecast lists the image
	}
	return err
}

// spaceRule returns a function that fails unless the completion of e may store need more bytes. Clients repeat
// up-to-date pulls for ever, so those must not make images evict each other in turn.
func (c *Completer) spaceRule(e transfers.EnginePull, makeSpace MakeSpace) func(ctx context.Context, need int64) error {
	wasCompleted := func(img transfers.RecentImage) bool { return img.Use.Completed == e.Root() }
	return func(ctx context.Context, need int64) error {
		switch {
		case !e.IsUpToDate || need == 0:
			return nil
		case slices.ContainsFunc(c.deps.Clients.NamesIn(e.Ref.Repository()), wasCompleted):
			return fmt.Errorf("%w: the image was evicted", api.ErrStorageQuota)
		}
		return makeSpace(ctx, need, c.deps.Clock.Now().Add(-transfers.UseWindow))
	}
}
