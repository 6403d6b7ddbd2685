package lazypull

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

const (
	// prepareTimeout limits how long setting up a lazy pull may delay podman's manifest request.
	prepareTimeout = 20 * time.Second
	// maxLayers bounds the layers that are mounted: each takes two loop devices.
	maxLayers = 1000
)

// mountPlan holds the release and layers of an image that podman is pulling.
type mountPlan struct {
	images.Previewed
	name     string // the requested AUTHOR-ID/REPO
	ref      string // the image's display name
	manifest digest.Digest
	layers   []*layer // the image's layers, base layer first
}

// Prepare mounts the layers of a released image while podman waits for its manifest, so that containers can start
// before the download ends. If mounting is not possible, podman pulls normally and Fetches reports why. Prepare
// returns an error only to keep podman from reusing a layer that is mounted for another image and not yet verified.
func (s *Starter) Prepare(ctx context.Context, name string, manifest image.Descriptor) error {
	s.mu.Lock()
	idle := !s.service.isRunning() && len(s.layers) == 0
	s.mu.Unlock()
	if idle || !image.IsManifest(manifest.MediaType) || s.deps.IsThirdParty(name) {
		return nil
	}
	defer s.deps.Blobs.Lease()()
	p, ok := s.planFor(ctx, name, manifest)
	if !ok {
		return nil
	}
	unlock, err := s.prepareLocks.Lock(ctx, manifest.Digest.String())
	if err != nil {
		return err
	}
	defer unlock()
	prepareCtx, cancel := context.WithTimeoutCause(ctx, prepareTimeout, errors.New("it took too long to prepare"))
	defer cancel()
	mounted, err := s.mount(prepareCtx, p)
	if err != nil && ctx.Err() == nil {
		s.decline(p, err)
	}
	return s.awaitVerified(prepareCtx, p, mounted)
}

// planFor reads an image's manifest and config. It returns false if podman cannot run the image.
func (s *Starter) planFor(ctx context.Context, name string, manifest image.Descriptor) (*mountPlan, bool) {
	t, err := s.deps.Catalog.ParseTarget(name + "@" + manifest.Digest.String())
	if err != nil {
		return nil, false
	}
	name = authorlog.RepoName(t)
	seen, ok := s.deps.Previewed(ctx, name, manifest.Digest)
	b, err := s.deps.Seeder.ReadDocument(ctx, manifest)
	if !ok || err != nil {
		return nil, false
	}
	doc, err := image.Parse(manifest.MediaType, b)
	if err != nil || doc.Config == nil {
		return nil, false
	}
	var config struct {
		RootFS struct {
			DiffIDs []digest.Digest `json:"diff_ids"`
		} `json:"rootfs"`
	}
	b, err = s.deps.Seeder.ReadDocument(ctx, *doc.Config)
	if err != nil || json.Unmarshal(b, &config) != nil || len(config.RootFS.DiffIDs) != len(doc.Layers) {
		return nil, false
	}
	r := seen.Release
	p := &mountPlan{Previewed: seen, name: name, ref: s.deps.Catalog.RefOf(seen.Author, r.Repo, r.Tag), manifest: manifest.Digest}
	parent := ""
	for i, d := range doc.Layers {
		diffID := config.RootFS.DiffIDs[i]
		if image.CheckDigest(diffID) != nil {
			return nil, false
		}
		l := &layer{Infohash: r.Infohash, Manifest: manifest.Digest, Author: seen.Author, Repo: r.Repo, Image: p.ref}
		l.Mount = Mount{ID: LayerID(parent, diffID), Parent: parent, Digest: d.Digest.String(), Size: d.Size}
		p.layers, parent = append(p.layers, l), l.ID
	}
	return p, len(p.layers) > 0
}

// mount mounts as many of the image's layers as possible, starting at the base layer, and returns their number.
func (s *Starter) mount(ctx context.Context, p *mountPlan) (int, error) {
	indexes, err := s.signedIndexes(ctx, p)
	if err != nil {
		return 0, err
	}
	var all, missing []*layer
	for _, l := range p.layers {
		if !l.applySignedIndex(indexes, p.Blobs) {
			break
		}
		all = append(all, l)
	}
	if len(all) == 0 {
		return 0, errors.New("its lowest layer has no index")
	}
	if missing, err = s.verifyLocal(ctx, all); err != nil {
		return 0, err
	}
	var st *lazyFetch
	if len(missing) > 0 {
		if st, err = s.prepareFetch(ctx, p, missing); err != nil {
			return 0, err
		}
	}
	if err := s.addMounts(all, st); err != nil {
		return 0, err
	}
	if err := s.awaitMounts(ctx, all); err != nil {
		return 0, err
	}
	return len(all), nil
}

// applySignedIndex copies into l what the author signed about it: the digest of its file index, its torrent's infohash
// and, for a gzip layer, the digest and size of the uncompressed tar. It reports whether l can be mounted.
func (l *layer) applySignedIndex(indexes images.Indexes, torrents []image.TorrentBlob) bool {
	index, ok := indexes.Layers[l.digest()]
	i := slices.IndexFunc(torrents, func(b image.TorrentBlob) bool { return b.Digest == l.digest() && b.Size == l.Size })
	if !ok || i < 0 {
		return false
	}
	l.Index, l.signedInfohash = index.String(), torrents[i].Infohash
	if tar, ok := indexes.Tars[l.digest()]; ok {
		l.Packed, l.PackedSize = l.Digest, l.Size
		l.Digest, l.Size, l.signedInfohash = tar.Digest.String(), tar.Size, tar.Infohash
	}
	return l.ID == LayerID(l.Parent, l.digest()) // the config's diff ID must match the tar
}

func (s *Starter) hasBlob(d digest.Digest, size int64) bool {
	has, err := s.deps.Blobs.Use(d)
	return err == nil && has == size
}

func (s *Starter) signedIndexes(ctx context.Context, p *mountPlan) (images.Indexes, error) {
	s.mu.Lock()
	running := s.service.isRunning()
	s.mu.Unlock()
	if !running {
		return images.Indexes{}, errors.New("the service dockchain-mounts is not running")
	}
	signed, err := s.deps.Documents.Of(images.IndexesKind, p.Author, p.Release.Image.Digest)
	switch {
	case err != nil:
		return images.Indexes{}, err
	case signed == nil && p.Release.Size < images.MinIndexedSize:
		return images.Indexes{}, fmt.Errorf("it is smaller than %s", units.Bytes(images.MinIndexedSize))
	case signed == nil:
		return images.Indexes{}, errors.New("its author signed no index: " +
			"its layers are neither tars nor gzip files, or an older program published it")
	}
	b, err := s.deps.Documents.Get(ctx, *signed, p.Release.Infohash)
	if err != nil {
		return images.Indexes{}, fmt.Errorf("getting the list of its indexes: %w", err)
	}
	return images.DecodeIndexes(b)
}

// checkAuthorSuffices returns an error unless the author's signature is enough to run the image in p lazily.
// Containers then read layers before their digests can be verified, relying only on piece hashes that the author
// signed.
func (s *Starter) checkAuthorSuffices(p *mountPlan) error {
	if !s.deps.Approver.AuthorSuffices(p.name, p.Author) {
		return errors.New("your rules need the signatures of others, which count only for the whole image")
	}
	// podman reuses a layer for every image that lists its digest, so an untrusted author could inject files into
	// other images.
	if names, err := s.deps.Aliases(p.Author); err != nil || len(names) == 0 && !s.deps.Approver.Trusts(p.Author) {
		return errors.New("its author is a stranger; dockchain alias add gives them a name")
	}
	return nil
}

// addMounts adds all to the layers to mount for podman. Unless st is nil, it also starts st, the download of the
// layers that are not stored yet.
func (s *Starter) addMounts(all []*layer, st *lazyFetch) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if st != nil {
		defer s.cancelUnneeded()
		s.startFetch(st)
	}
	added := 0
	for i, l := range all {
		for _, known := range s.layers {
			if s.conflicts(known, l) {
				return fmt.Errorf("%s has one of its layers in another form", known.Image)
			}
		}
		if known := s.layers[l.ID]; known == nil {
			added++
		} else if known.isPending() {
			same := *known
			all[i] = &same
		}
		all[i].Offered, all[i].Dir = s.version+1, s.service.dir
	}
	if len(s.layers)+added > maxLayers {
		return fmt.Errorf("%d layers are mounted already", len(s.layers))
	}
	return s.put(all...)
}

// conflicts reports whether the already mounted layer known is unsafe to reuse for l: both claim the same digest, but
// known's content may differ from what l's author signed. The caller must hold mu.
func (s *Starter) conflicts(known, l *layer) bool {
	if known.Digest != l.Digest || known.Broken != "" {
		return false
	}
	if !known.isSame(l) {
		return known.isPending() || !l.Whole
	}
	// An index does not cover file contents. Until the layer is complete, only its piece hashes do.
	c := s.pending[known.digest()]
	return known.isPending() && known.Author != l.Author && (c == nil || c.signedInfohash != l.signedInfohash)
}

// awaitMounts waits until podman can find the layers.
func (s *Starter) awaitMounts(ctx context.Context, all []*layer) error {
	var failed error
	err := s.await(ctx, func() bool {
		for _, l := range all {
			state, ok := s.service.mounts[l.ID]
			if !ok || state.Offered < l.Offered {
				return false
			}
			if state.State == Failed {
				failed = errors.New(state.Why)
				break
			}
		}
		return true
	})
	return cmp.Or(err, failed)
}

// awaitVerified keeps podman from reusing another image's unverified layer for the image in p. mounted is the number
// of p's layers that are already mounted. For each remaining layer, it waits until no unverified mount matches it.
// Mounts from the same author are exempt if lazy pulls are allowed for that author.
func (s *Starter) awaitVerified(ctx context.Context, p *mountPlan, mounted int) error {
	mayRely := s.checkAuthorSuffices(p) == nil
	other := ""
	err := s.await(ctx, func() bool {
		return !slices.ContainsFunc(p.layers[mounted:], func(l *layer) bool {
			for _, known := range s.layers { // podman matches layers by ID, blob digest or tar digest
				isFound := known.ID == l.ID || known.blob() == l.blob() || known.digest() == l.blob()
				if isFound && known.isPending() && !(mayRely && known.Author == p.Author) {
					other = known.Image
					return true
				}
			}
			return false
		})
	})
	if err != nil {
		return fmt.Errorf("%w: it shares a layer with %s, which is not verified yet; "+
			"try again when dockchain fetches shows that as done", transfers.ErrBusy, other)
	}
	return nil
}

// decline records why an image is pulled normally instead of lazily.
func (s *Starter) decline(p *mountPlan, why error) {
	s.log.Debug("an image does not start early", "image", p.ref, "err", why)
	text := strings.TrimPrefix(why.Error(), errdefs.ErrNotFound.Error()+": ")
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.deps.Clock.Now().UTC()
	s.addHistory(Fetch{Image: p.ref, Manifest: p.manifest, Started: now, Ended: now, Declined: true, Why: text})
}
