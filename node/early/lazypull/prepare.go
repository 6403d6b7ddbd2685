package lazypull

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/node/release/documents"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

const (
	// prepareTimeout limits how long setting up a lazy pull may delay podman's manifest request.
	prepareTimeout = 20 * time.Second
	// maxLayers bounds the layers that are mounted: each takes two loop devices.
	maxLayers = 1000
	// maxOldPodmanLayers is the most layers that OldPodman can mount from an additional store, with a margin: their
	// paths must fit into one page of memory.
	maxOldPodmanLayers = 48
	// publishTime is how long the mount service may take to show mounted layers to podman.
	publishTime = 2 * time.Second
)

var errPrepareTimeout = errors.New("it took too long to prepare")

// Prepare is called while a client waits for a manifest; see [WithClient]. For podman it mounts the layers of a released
// image, so that containers can start before the download ends. If that is not possible, podman pulls normally and
// Fetches reports why. Prepare returns an error only to keep the client from reusing a layer that is mounted for another
// image and not yet verified.
func (s *Starter) Prepare(ctx context.Context, who access.Requester, name string, manifest image.Descriptor) error {
	isContainerd := clientFrom(ctx) == Containerd
	s.mu.Lock()
	isServed := s.service.isRunning() && (!isContainerd || s.service.snapshotter)
	wasServed := !s.service.lastSeen.IsZero() && (!isContainerd || s.service.snapshotter)
	idle := len(s.layers) == 0 && !isServed
	s.mu.Unlock()
	switch {
	case idle:
		if wasServed || (isContainerd && s.cfg.Site) {
			s.explain(clientFrom(ctx), name, manifest.Digest, errNoService)
		}
		return nil
	case isContainerd:
		return s.rememberPull(ctx, who, name, manifest)
	case !image.IsManifest(manifest.MediaType):
		return nil
	case s.deps.IsThirdParty(name):
		s.explain(clientFrom(ctx), name, manifest.Digest, errPodmanUpstream)
		return nil
	}
	defer s.deps.Blobs.NewLease().AddImage(manifest.Digest).Release()
	p, ok := s.planFor(ctx, who, name, manifest)
	if !ok {
		return nil
	}
	unlock, err := s.prepareLocks.Lock(ctx, manifest.Digest.String())
	if err != nil {
		return err
	}
	defer unlock()
	prepareCtx, cancel := context.WithTimeoutCause(ctx, prepareTimeout, errPrepareTimeout)
	defer cancel()
	mounted, err := s.mountForPodman(prepareCtx, p)
	if err != nil && ctx.Err() == nil {
		s.decline(p, err)
	}
	return s.awaitVerified(prepareCtx, p, mounted)
}

// mountForPodman mounts the image's lowest layers before ctx's deadline or never, and returns their number.
func (s *Starter) mountForPodman(ctx context.Context, p *mountPlan) (int, error) {
	layers := p.layers
	if p.client == OldPodman && len(layers) > maxOldPodmanLayers {
		return 0, fmt.Errorf("it has more than %d layers, which needs podman 5", maxOldPodmanLayers)
	}
	// "podman image mount" needs the top layer in podman's own store. That is worth a short wait, but not a long one.
	if top := len(layers) - 1; top > 0 && layers[top].Size < documents.MinIndexedSize {
		layers = layers[:top]
	}
	deadline, _ := ctx.Deadline()
	for _, l := range layers {
		l.Expires = deadline.Add(-publishTime).UTC()
	}
	mounted, err := s.mount(ctx, p, layers)
	if err == nil {
		err = s.awaitMounts(ctx, mounted)
	}
	if err != nil {
		return 0, err
	}
	return len(mounted), nil
}

// mount offers as many of the given layers of p to the mount service as possible, lowest first, and returns them.
func (s *Starter) mount(ctx context.Context, p *mountPlan, layers []*layer) (_ []*layer, err error) {
	if layerindex.Is32Bit(p.architecture) {
		return nil, layerindex.Err32Bit
	}
	if p.client == Containerd && s.missingBytes(layers) < s.minMissing {
		return nil, fmt.Errorf("less than %s of it is missing", units.Bytes(s.minMissing))
	}
	p.lease = s.deps.Blobs.NewLease().AddImage(p.manifest)
	defer p.lease.Release() // the records of the mounts take over
	defer s.deps.ReadPriority.BeginRead()()
	var src sources
	asked := len(layers)
	if p.isUpstream() {
		layers, src, err = s.chooseLayers(ctx, p, layers)
	} else {
		layers, err = s.applySignedIndexes(ctx, p, layers)
	}
	if err != nil {
		return nil, err
	}
	for _, l := range layers {
		p.lease.Add(l.digest(), digest.Digest(l.Index))
	}
	missing, err := s.verifyLocal(ctx, layers)
	if err == nil && !p.isUpstream() {
		err = s.checkProven(ctx, p, layers)
	}
	if err == nil {
		err = s.checkSpace(p.request, layers)
	}
	if err != nil {
		return nil, err
	}
	var st *lazyFetch
	if len(missing) > 0 {
		if st, err = s.prepareFetch(ctx, p, missing, src); err != nil {
			return nil, err
		}
	}
	if st != nil && p.omitted != nil {
		st.update(func(f *Fetch) {
			f.Omitted = fmt.Sprintf("no early start for %d of %d layers: %v", asked-len(layers), asked, p.omitted)
		})
	}
	return layers, s.addMounts(layers, st)
}

func (s *Starter) missingBytes(layers []*layer) (n int64) {
	for _, l := range layers {
		if !s.hasBlob(blobOf(l.Mount), blobSizeOf(l.Mount)) {
			n += blobSizeOf(l.Mount)
		}
	}
	return n
}

// applySignedIndexes returns the lowest of the given layers for which p's author signed an index.
func (s *Starter) applySignedIndexes(ctx context.Context, p *mountPlan, layers []*layer) ([]*layer, error) {
	indexes, err := s.signedIndexes(ctx, p)
	if err != nil {
		return nil, err
	}
	n := 0
	for n < len(layers) && layers[n].applySignedIndex(indexes, p.Blobs) {
		n++
	}
	if n == 0 {
		return nil, errors.New("its lowest layer has no index")
	}
	if n < len(layers) {
		p.omitted = errors.New("the lowest of them has no index")
	}
	return layers[:n], nil
}

// applySignedIndex copies into l what the author signed about it: the digest of its file index, its torrent's infohash
// and, for a gzip layer, the digest and size of the uncompressed tar. It reports whether l can be mounted.
func (l *layer) applySignedIndex(indexes documents.Indexes, torrents []image.TorrentBlob) bool {
	index, ok := indexes.Layers[l.digest()]
	i := slices.IndexFunc(torrents, func(b image.TorrentBlob) bool { return b.Digest == l.digest() && b.Size == l.Size })
	if !ok || i < 0 {
		return false
	}
	l.Index, l.Pieces = index.String(), torrents[i].Infohash
	if tar, ok := indexes.Tars[l.digest()]; ok {
		l.Packed, l.PackedSize = l.Digest, l.Size
		l.Digest, l.Size, l.Pieces = tar.Digest.String(), tar.Size, tar.Infohash
	}
	return l.digest() == l.diffID
}

func (s *Starter) hasBlob(d digest.Digest, size int64) bool {
	has, err := s.deps.Blobs.Use(d)
	return err == nil && has == size
}

func (s *Starter) signedIndexes(ctx context.Context, p *mountPlan) (documents.Indexes, error) {
	s.mu.Lock()
	running := s.service.isRunning()
	s.mu.Unlock()
	if !running {
		return documents.Indexes{}, errNoService
	}
	signed, err := s.deps.Documents.Of(documents.IndexesKind, p.Author, p.Release.Image.Digest)
	switch {
	case err != nil:
		return documents.Indexes{}, err
	case signed == nil && p.Release.Size < documents.MinIndexedSize:
		return documents.Indexes{}, fmt.Errorf("it is smaller than %s", units.Bytes(documents.MinIndexedSize))
	case signed == nil:
		return documents.Indexes{}, errors.New("its author signed no index: " +
			"its layers are neither tars nor gzip files, or an older program published it")
	}
	b, err := s.deps.Documents.Get(ctx, *signed, p.Release.Infohash)
	if err != nil {
		return documents.Indexes{}, fmt.Errorf("getting the list of its indexes: %w", err)
	}
	return documents.DecodeIndexes(b)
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
	if names, err := s.deps.Aliases(p.Author); err != nil || (len(names) == 0 && !s.deps.Approver.Trusts(p.Author)) {
		return errors.New("its author is a stranger; dockchain alias add gives them a name")
	}
	return nil
}

// addMounts adds all to the layers to mount. Unless st is nil, it also starts st, the download of the layers that are
// not stored yet.
func (s *Starter) addMounts(all []*layer, st *lazyFetch) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if st != nil {
		defer s.cancelUnneeded()
		s.startFetch(st)
	}
	added, records := 0, make([]*layer, len(all))
	for i, l := range all {
		if err := s.checkMountable(l); err != nil {
			return err
		}
		l.Offered = s.version + 1
		record := *l
		if l.Whole {
			record.Pieces = "" // nobody has checked them
		}
		switch known := s.layers[l.ID]; {
		case known == nil:
			added++
		case known.isPending() || (known.Whole && l.Whole && known.isSame(l)):
			record = *known
		}
		if record.isPending() { // several layers may share one download, which checks one claim
			c := s.pending[l.digest()]
			if c == nil {
				return errors.New("an earlier pull of it is still running")
			}
			record.Info, record.Claim, record.SecretKey = c.info, c.claim, c.secretKey
		}
		record.Offered, record.Expires, record.Dir = l.Offered, l.Expires, s.service.dir
		record.OldPodman = record.OldPodman || l.OldPodman
		records[i] = &record
	}
	if len(s.layers)+added > maxLayers {
		return fmt.Errorf("%d layers are mounted already", len(s.layers))
	}
	return s.put(records...)
}

// checkMountable returns an error if mounting l could show other bytes to an image than those that it may trust. The
// caller holds mu.
func (s *Starter) checkMountable(l *layer) error {
	for _, known := range s.layers {
		if known.ID == l.ID && known.Chain != "" && known.Broken != "" {
			return errors.New("an earlier early start of one of its layers has failed")
		}
		if conflicts(known, l) {
			return fmt.Errorf("%s has one of its layers in another form", known.Image)
		}
	}
	return s.checkOtherPulls(l)
}

// conflicts reports whether the mounted layer known is unsafe to reuse for l: both claim the same digest, but known's
// content may differ from what was signed for l.
func conflicts(known, l *layer) bool {
	if known.Digest != l.Digest || known.Broken != "" {
		return false
	}
	if !known.isSame(l) {
		return known.isPending() || !l.Whole
	}
	// An index does not cover file contents. Until the layer is complete, only its piece hashes do.
	return known.isPending() && known.Pieces != l.Pieces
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
			if state.State == api.MountFailed {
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
	other := ""
	err := s.await(ctx, func() bool {
		return !slices.ContainsFunc(p.layers[mounted:], func(l *layer) bool {
			for _, known := range s.layers { // podman matches layers by ID, blob digest or tar digest
				isFound := known.ID == l.ID || blobOf(known.Mount) == blobOf(l.Mount) || known.digest() == blobOf(l.Mount)
				if isFound && known.Chain == "" && known.isPending() && !p.mayUse(known) {
					other = known.Image
					return true
				}
			}
			return false
		})
	})
	if err != nil {
		return fmt.Errorf("%w: it has a layer of %s, which is not verified yet; "+
			"try again when dockchain fetches shows that as done", transfers.ErrBusy, other)
	}
	return nil
}
