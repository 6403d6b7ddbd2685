package fetch

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	// maxPreviews limits the cache of images whose manifests and configs were fetched for registry clients.
	maxPreviews = 256
	// samePullWindow is how long after a manifest request a layer request counts as part of the same pull.
	samePullWindow = 30 * time.Second
)

// A preview is a released image of which only the manifests and configs have been fetched. Layers are downloaded when
// a client requests one, so inspecting an image downloads none.
type preview struct {
	key       string
	torrents  image.TorrentMap
	gate      *access.Gate            // opens the stored blobs that the author is known to have
	documents map[digest.Digest]int64 // indexes, manifests and configs, with their sizes
	platforms []seed.PlatformManifest

	mu        sync.Mutex
	target    authorlog.Target
	candidate *Candidate
	names     map[string]bool // the AUTHOR-ID/REPO names that clients used
	requests  int             // number of requests for the image
	read      []digest.Digest // manifests that clients read, most recent last
	pulls     []pendingPull
}

// pendingPull is a registry client's pull that has read the manifest and may request layers next.
type pendingPull struct {
	pull *transfers.TrackedPull
	at   time.Time
}

// release returns the reference by which the image was requested, and the signed release from which to download it.
func (s *preview) release() (authorlog.Target, *Candidate) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.target, s.candidate
}

func (s *preview) renew(by *preview) {
	t, c := by.release()
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(c.holders) == 0 {
		known := *c
		known.holders = s.candidate.holders
		c = &known
	}
	s.target, s.candidate = t, c
}

// recordRequest notes the name by which a client asked for the image.
func (s *preview) recordRequest(t authorlog.Target) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests++
	if t.Magnet == nil {
		s.names[authorlog.RepoName(t)] = true
	}
}

func (s *preview) requestCount() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.requests
}

// addPull remembers a tracked pull, so that the layer downloads that follow are attributed to it.
func (s *preview) addPull(o *transfers.TrackedPull) {
	if o == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pulls = slices.DeleteFunc(s.pulls, func(n pendingPull) bool { return n.pull == o || time.Since(n.at) > samePullWindow })
	if len(s.pulls) < transfers.MaxPulls {
		s.pulls = append(s.pulls, pendingPull{o, time.Now()})
	}
}

// takePulls empties the list of registry pulls that have read the image's manifest. It returns those added within the
// last samePullWindow, newest first.
func (s *preview) takePulls() (all []*transfers.TrackedPull) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, n := range slices.Backward(s.pulls) {
		if time.Since(n.at) <= samePullWindow {
			all = append(all, n.pull)
		}
	}
	s.pulls = nil
	return all
}

// recordRead notes which manifest a client reads.
func (s *preview) recordRead(d digest.Digest) {
	if !slices.ContainsFunc(s.platforms, func(b seed.PlatformManifest) bool { return b.Manifest == d }) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.read = append(slices.DeleteFunc(s.read, func(of digest.Digest) bool { return of == d }), d)
}

// manifestWith returns the platform manifest that contains layer, or "" if none does. Among several, it picks the most
// recently read, or else the first.
func (s *preview) manifestWith(layer digest.Digest) (manifest digest.Digest) {
	s.mu.Lock()
	defer s.mu.Unlock()
	last := -1
	for _, b := range s.platforms {
		if !slices.Contains(b.Layers, layer) {
			continue
		}
		if at := slices.Index(s.read, b.Manifest); manifest == "" || at > last {
			manifest, last = b.Manifest, at
		}
	}
	return manifest
}

// previews caches the images whose manifests and configs were fetched for registry clients.
type previews struct {
	mu    sync.Mutex // makes looking up and inserting an image one atomic step
	byKey *lru.LRU[string, *preview]
}

// add caches s, the description of an image's manifests and configs, and returns it. If the image is cached already,
// add updates and returns the existing entry.
func (ps *previews) add(s *preview) *preview {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	cached, ok := ps.byKey.Get(s.key)
	if !ok {
		ps.byKey.Set(s.key, s)
		return s
	}
	if cached != s {
		cached.renew(s)
	}
	return cached
}

// find returns the most recently added image that was requested as name and contains the blob d.
func (ps *previews) find(name string, d digest.Digest) (latest *preview, ok bool) {
	for _, s := range ps.byKey.All() {
		if s.has(name, d) {
			latest = s
		}
	}
	return latest, latest != nil
}

func (s *preview) has(name string, d digest.Digest) bool {
	s.mu.Lock()
	named := s.names[name]
	s.mu.Unlock()
	return named && s.lists(d)
}

func (s *preview) lists(d digest.Digest) bool {
	return slices.ContainsFunc(s.torrents.Blobs, func(b image.TorrentBlob) bool { return b.Digest == d })
}

// withBlob returns the images that contain the blob d.
func (ps *previews) withBlob(d digest.Digest) (images []metainfo.Infohash) {
	for _, s := range ps.byKey.All() {
		if s.lists(d) {
			ih, _ := metainfo.ParseInfohash(s.torrents.Infohash) // the map was validated
			images = append(images, ih)
		}
	}
	return images
}

// previewTask downloads the manifests and configs of one image, once for all registry clients that wait for them.
type previewTask struct{ result *preview }

// preview returns a description of release c's manifests and configs, downloading them if they are missing. It
// downloads no layers. Concurrent callers share one download.
func (f *Fetcher) preview(ctx context.Context, t authorlog.Target, c *Candidate) (*preview, error) {
	if s, err := f.readPreview(ctx, t, c); err == nil {
		if err := f.checkFirstUse(ctx, t, c); err != nil {
			return nil, err
		}
		return f.previews.add(s), nil
	}
	task, leave, err := f.previewTasks.Join(c.Release.Infohash+"/"+string(c.Author),
		func() *previewTask { return &previewTask{} },
		func(ctx context.Context, task *transfers.Task[*previewTask]) (err error) {
			task.Value.result, err = f.fetchDocuments(ctx, t, c)
			return err
		})
	if err != nil {
		return nil, err
	}
	defer leave()
	select {
	case <-task.Done:
		if task.Err != nil {
			return nil, task.Err
		}
		return f.previews.add(task.Value.result), nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// fetchDocuments downloads the blob list, manifests and configs of release c, but no layers, and returns a description
// of them.
func (f *Fetcher) fetchDocuments(ctx context.Context, t authorlog.Target, c *Candidate) (s *preview, err error) {
	defer c.addTo(f.deps.Blobs.NewLease()).Release()
	stall, ctx := transfers.NewStall(ctx, f.deps.Transfers.PullConfig.Patience, api.ErrTimeout)
	defer stall.Cancel(nil)
	defer f.deps.Syncer.OnLogProgress(t, stall.Progressed)()
	stall.PauseWhile(f.deps.Pause.Active)
	ih, err := infohashOf(c.Release)
	if err != nil {
		return nil, err
	}
	const onlyCached = true
	report := transfers.OnAdvance(stall.Progressed)
	err = f.download(ctx, t, c, ih, onlyCached, report, func(ctx context.Context, dl *download) error {
		dl.mayOverflow = true
		m, _, err := dl.fetchMetadata(ctx, c)
		if err != nil {
			return err
		}
		if err := dl.checkNotices(ctx); err != nil { // once the documents are stored, pulls no longer wait
			return err
		}
		if err := dl.fetchDocuments(ctx, c, m); err != nil {
			return err
		}
		if s, err = f.readPreview(ctx, t, c); err == nil {
			c.holders = dl.holders.Holders()
		}
		return err
	})
	if err != nil {
		return nil, transfers.StallError(ctx, api.SpaceError(err))
	}
	return s, nil
}

// readPreview describes the manifests and configs of release c, using only local data. It fails if one is missing, or
// if the author's log is not synced up to the release.
func (f *Fetcher) readPreview(ctx context.Context, t authorlog.Target, c *Candidate) (*preview, error) {
	if head, err := f.deps.Ledger.Head(c.Author); err != nil || head.Size < c.size {
		return nil, errors.Join(err, api.ErrNotFound)
	}
	m, err := f.deps.Content.ReadMap(c.Release.Torrents.Digest)
	if err != nil {
		return nil, err
	}
	gate := f.deps.Gates.ReleaseGate(m.Blobs)
	get := f.deps.Content.DocumentsBehind(gate)
	img, err := image.Walk(ctx, c.root(), get)
	if err != nil {
		return nil, err
	}
	if m.Infohash != c.Release.Infohash || !seed.SameBlobs(img, m) {
		return nil, seed.ErrMapMismatch
	}
	s := &preview{
		key: c.Release.Infohash + "/" + string(c.Author), target: t, candidate: c, torrents: m, gate: gate,
		documents: map[digest.Digest]int64{}, names: map[string]bool{},
	}
	for _, b := range img.Blobs {
		if b.Role == image.RoleLayer {
			continue
		}
		if !f.deps.Content.HasDocument(b.Descriptor) {
			return nil, fmt.Errorf("%w: %s", api.ErrNotFound, b.Digest)
		}
		s.documents[b.Digest] = b.Size
	}
	s.platforms, err = seed.PlatformManifests(ctx, c.root(), get)
	return s, err
}

// Previewed is a release whose manifests a registry client has recently read.
type Previewed struct {
	Author  ledger.AuthorID
	Release *ledger.Release
	Blobs   []image.TorrentBlob
	Holders []peer.ID // peers known to have the image
}

// Previewed returns the release in the repository name (AUTHOR-ID/REPO) that contains manifest. It considers stored
// images, and images whose manifests a registry client has recently read.
func (f *Fetcher) Previewed(ctx context.Context, name string, manifest digest.Digest) (Previewed, bool) {
	if s, ok := f.previews.find(name, manifest); ok {
		_, c := s.release()
		isWithheld := func(b image.TorrentBlob) bool { return f.deps.Gates.IsWithheld(ctx, s.gate, self, b.Digest) }
		ok = c.Share == nil && !slices.ContainsFunc(s.torrents.Blobs, isWithheld)
		return Previewed{c.Author, c.Release, s.torrents.Blobs, c.holders}, ok
	}
	for _, ih := range f.deps.Inventory.WithBlob(manifest) {
		hold, ok := f.deps.Inventory.Get(ih)
		author, _, _ := strings.Cut(name, "/")
		places, err := f.deps.Store.ReleasesOfDigestBy(digest.Digest(ih.String()), ledger.AuthorID(author)) // indexed alike
		if !ok || err != nil {
			continue
		}
		for _, at := range places {
			e, revoked, err := f.deps.Catalog.EntryAt(store.EntryAt(at))
			if err == nil && revoked == "" && e.Release != nil && string(at.Author)+"/"+e.Release.Repo == name {
				return Previewed{Author: at.Author, Release: e.Release, Blobs: hold.Map.Blobs}, ctx.Err() == nil
			}
		}
	}
	return Previewed{}, false
}

// FetchDocuments downloads the torrent map, manifests and configs of a valid release, but no layer.
func (f *Fetcher) FetchDocuments(ctx context.Context, target string) error {
	t, err := f.deps.Catalog.ParseTarget(target)
	if err != nil {
		return err
	}
	c, t, err := f.findToPull(ctx, t)
	if err == nil {
		_, err = f.preview(ctx, t, c)
	}
	return err
}
