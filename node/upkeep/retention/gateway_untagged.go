package retention

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
)

// maxPushTime is how long a gateway that is short of space keeps a layer whose manifest has not come.
const maxPushTime = time.Hour

// An untaggedPush is a manifest in a gateway's repository that nothing leads to, or a layer that no manifest lists.
// Builds leave these behind, and nobody deletes them. So when space is short, a collection treats each as an image,
// together with the manifests that it lists and their referrers.
type untaggedPush struct {
	repository string
	state      pushState
	isEvicted  bool
}

// A pushState says how likely a job still needs an untagged push.
type pushState int

const (
	// spentPush is a replaced build cache, a failed push, or an index whose platforms have all been released. It is
	// evicted like any cached image.
	spentPush pushState = iota
	// failedMerge is an index whose push has failed within StorageConfig.Grace. Other jobs may have pushed its
	// platforms, which a second attempt could not upload again. It is evicted after the cached images.
	failedMerge
	// waitingPush was pushed by digest and is in no release, like a platform that waits for its merge. It is evicted
	// last, and only as far as the quota or the disk requires.
	waitingPush
)

// splitWaiting separates the waiting pushes from the other images in queue, and keeps their order.
func splitWaiting(queue []*storedImage) (others, waiting []*storedImage) {
	for _, u := range queue {
		if u.push != nil && u.push.state == waitingPush {
			waiting = append(waiting, u)
		} else {
			others = append(others, u)
		}
	}
	return others, waiting
}

// markUntaggedPushes moves the files of a gateway's untagged pushes from s.registry to new entries of s.images, which
// it returns. Call dropEvictedPushes before any file is deleted.
func (gc *Collector) markUntaggedPushes(ctx context.Context, s *liveSet) ([]*storedImage, error) {
	// Ask the registry what it would drop if everything without a tag were evicted.
	sweep := s.sweep
	sweep.DryRun = true
	sweep.IsCached = func(name string, d digest.Digest) bool {
		repo, isOwn := strings.CutPrefix(name, authorlog.SelfAuthor+"/")
		return isOwn && gc.deps.Pinner.deps.Gateway.Match(repo) && !sweep.Stays(d) && gc.isSettled(d)
	}
	var manifests, layers []pushedFile
	err := gc.markRegistry(ctx, s, sweep, func(i api.CollectedItem) {
		f := pushedFile{i.Name, digest.Digest(i.Digest)}
		if i.Kind == "manifest" {
			manifests = append(manifests, f)
		} else {
			layers = append(layers, f)
		}
	})
	if err != nil {
		return nil, err
	}
	pushes, err := gc.groupManifests(s, manifests)
	if err != nil {
		return nil, err
	}
	listed := filesOfPushes(pushes)
	for _, f := range layers {
		switch {
		case listed[f]:
		case gc.deps.Blobs.IsIdle(f.digest, time.Now().Add(-maxPushTime)):
			pushes = append(pushes, gc.newPush(f, []digest.Digest{f.digest}))
		default:
			s.registry[f.digest] = true
		}
	}
	gc.creditPushes(s, pushes)
	s.images = append(s.images, pushes...)
	return pushes, nil
}

func (gc *Collector) newPush(root pushedFile, files []digest.Digest) *storedImage {
	return &storedImage{
		root:     root.digest,
		files:    files,
		lastUsed: gc.deps.Blobs.LastUse(root.digest),
		push:     &untaggedPush{repository: root.repository, state: spentPush},
	}
}

// groupManifests returns a push for each of the manifests that neither belongs to another one nor refers to one.
func (gc *Collector) groupManifests(s *liveSet, manifests []pushedFile) (pushes []*storedImage, _ error) {
	docs := map[pushedFile]*image.Document{}
	for _, f := range manifests {
		docs[f] = gc.documentOrEmpty(f.digest)
	}
	parts, isPart := map[pushedFile][]pushedFile{}, map[pushedFile]bool{}
	for f, doc := range docs {
		for _, m := range doc.Manifests {
			child := pushedFile{f.repository, m.Digest}
			parts[f], isPart[child] = append(parts[f], child), true
		}
		if doc.Subject == nil {
			continue
		}
		if subject := (pushedFile{f.repository, doc.Subject.Digest}); docs[subject] != nil {
			parts[subject], isPart[f] = append(parts[subject], f), true
		}
	}
	released := map[digest.Digest]bool{}
	for _, u := range s.confirmed {
		for _, d := range u.files {
			released[d] = true
		}
	}
	for _, f := range manifests {
		if isPart[f] {
			continue
		}
		u := gc.newPush(f, filesBelow(f, parts, docs))
		wasTagged, err := gc.deps.LocalRegistry.WasTagged(f.repository, f.digest)
		if err != nil {
			return nil, err
		}
		doc := docs[f]
		isUnreleased := func(m image.Descriptor) bool { return !released[m.Digest] }
		isIndex := len(doc.Manifests) > 0
		isMerged := released[f.digest] || (isIndex && !slices.ContainsFunc(doc.Manifests, isUnreleased))
		switch {
		case isMerged || image.IsBuildCache(doc):
		case !wasTagged:
			u.push.state = waitingPush
		case isIndex && time.Since(u.lastUsed) < gc.deps.PinState.Cfg.Grace:
			u.push.state = failedMerge
		}
		pushes = append(pushes, u)
	}
	return pushes, nil
}

// documentOrEmpty returns the manifest d, or an empty document if it is damaged. The registry keeps all layers of a
// repository until such a manifest is gone.
func (gc *Collector) documentOrEmpty(d digest.Digest) *image.Document {
	b, err := gc.deps.Content.ReadBlob(d, image.MaxManifest)
	if err != nil {
		return &image.Document{}
	}
	doc, err := image.Parse("", b)
	if err != nil {
		return &image.Document{}
	}
	return doc
}

// filesBelow returns root, its parts, their parts and so on, with the configs and layers of those that are in docs.
func filesBelow(
	root pushedFile, parts map[pushedFile][]pushedFile, docs map[pushedFile]*image.Document,
) (files []digest.Digest) {
	seen := map[pushedFile]bool{}
	for next := []pushedFile{root}; len(next) > 0; next = next[1:] {
		f := next[0]
		if seen[f] {
			continue
		}
		seen[f] = true
		files, next = append(files, f.digest), append(next, parts[f]...)
		doc := docs[f]
		if doc == nil {
			continue
		}
		if doc.Config != nil {
			files = append(files, doc.Config.Digest)
		}
		for _, l := range doc.Layers {
			files = append(files, l.Digest)
		}
	}
	return files
}

// creditPushes counts the use of a file that only pushes have as a use of one of them. A slow push may have found that
// layer in the registry, and rely on it.
func (gc *Collector) creditPushes(s *liveSet, pushes []*storedImage) {
	needed, reads := s.needed(), map[digest.Digest]time.Time{}
	for f := range filesOfPushes(pushes) {
		if !needed[f.digest] {
			reads[f.digest] = gc.deps.Blobs.LastUse(f.digest)
		}
	}
	creditReads(pushes, reads)
}

func filesOfPushes(pushes []*storedImage) map[pushedFile]bool {
	files := map[pushedFile]bool{}
	for _, u := range pushes {
		for _, d := range u.files {
			files[pushedFile{u.push.repository, d}] = true
		}
	}
	return files
}

// dropEvictedPushes lets the registry drop the evicted ones among pushes, and gives the files of the others back to
// s.registry. The registry keeps what a job has used or tagged meanwhile, and what another push lists.
func (c *collection) dropEvictedPushes(ctx context.Context, s *liveSet, pushes []*storedImage) error {
	s.images = slices.DeleteFunc(s.images, func(u *storedImage) bool { return u.push != nil })
	evicted := filesOfPushes(slices.DeleteFunc(pushes, func(u *storedImage) bool { return !u.push.isEvicted }))
	sweep := s.sweep
	sweep.IsCached = func(name string, d digest.Digest) bool {
		isReleased := s.sweep.IsCached != nil && s.sweep.IsCached(name, d)
		return isReleased || (evicted[pushedFile{name, d}] && c.gc.isSettled(d))
	}
	reported := map[api.CollectedItem]bool{} // a dry run finds the items of its first sweep again
	for _, i := range c.res.Items {
		reported[i] = true
	}
	return c.gc.markRegistry(ctx, s, sweep, func(i api.CollectedItem) {
		if !reported[i] {
			c.add(i)
		}
	})
}
