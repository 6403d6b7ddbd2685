package lazypull

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"time"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// containerd requests an image's manifest from the registry, and then asks its snapshotter for each layer that it
// lacks, by chain ID. So Prepare only remembers the image, and MountChain mounts it if the snapshotter asks.

const (
	// planTTL is how long after a manifest request the image counts as being pulled.
	planTTL  = 10 * time.Minute
	maxPlans = 256
)

var errNoEarlyStart = fmt.Errorf("%w: the layer does not start early", api.ErrNotFound)

// A recentPull is an image whose manifest containerd has requested.
type recentPull struct {
	*mountPlan // never changed

	// The Starter's lock for the manifest guards these.
	tried   bool
	mounted []*layer
	owed    map[string]error // the state of each mendLayer, by chain ID; guarded by the Starter's mu
}

// rememberPull records the image with the manifest or index root.
func (s *Starter) rememberPull(ctx context.Context, who access.Requester, name string, root image.Descriptor) error {
	subject, why := root.Digest, errNoManifest
	for _, manifest := range s.nativeManifests(ctx, root) {
		p, ok := s.planFor(ctx, who, name, manifest)
		if !ok {
			continue
		}
		if err := s.addPull(ctx, p); err != nil || (p.isAttestation && manifest.Digest == root.Digest) {
			return err
		}
		subject, why = manifest.Digest, errNotAsked
	}
	s.explain(Containerd, name, subject, why)
	return nil
}

// nativeManifests returns root or, if it is an index, its manifests for this machine. containerd does not request those
// again if it has them.
func (s *Starter) nativeManifests(ctx context.Context, root image.Descriptor) []image.Descriptor {
	if image.IsManifest(root.MediaType) {
		return []image.Descriptor{root}
	}
	index, err := s.readManifest(ctx, root)
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(index.Manifests, func(m image.Descriptor) bool {
		return m.Platform == nil || m.Platform.OS != runtime.GOOS || m.Platform.Architecture != runtime.GOARCH
	})
}

// addPull records p. If the image shares an unverified layer that it may not use, addPull tells the snapshotter to hold
// the image back. Delaying the manifest would not do: containerd would get it from the next registry.
func (s *Starter) addPull(ctx context.Context, p *mountPlan) error {
	s.mu.Lock()
	s.pulls = slices.DeleteFunc(s.pulls, func(old *recentPull) bool { return old.manifest == p.manifest && old.name == p.name })
	s.pulls = append(s.pulls[max(0, len(s.pulls)+1-maxPlans):], &recentPull{mountPlan: p, owed: map[string]error{}})
	s.forgetRefusals(p)
	held := s.holdsFor(p)
	if len(held) == 0 {
		s.mu.Unlock()
		return nil
	}
	err := s.put(held...)
	version := s.version
	s.mu.Unlock()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, prepareTimeout)
	defer cancel()
	return s.await(ctx, func() bool { return s.service.version >= version })
}

// holdsFor returns updated records of the unverified layers for which p's containers must wait. The caller holds mu.
func (s *Starter) holdsFor(p *mountPlan) (held []*layer) {
	top := p.layers[len(p.layers)-1].Chain
	for _, l := range p.layers {
		known := s.layers[l.ID]
		if known == nil || !known.isPending() || p.mayUse(known) {
			continue
		}
		if known = new(*known); !slices.Contains(known.Holds, top) {
			known.Holds = append(slices.Clip(known.Holds), top)
		}
		held = append(held, known)
	}
	return held
}

// checkOtherPulls returns an error if an image that is being pulled has layer l, and may not use it unverified. The
// caller holds mu.
func (s *Starter) checkOtherPulls(l *layer) error {
	for _, p := range s.pulls {
		if l.isPending() && p.indexOf(l.Chain) >= 0 && !p.mayUse(l) {
			return fmt.Errorf("it has a layer of %s, which must be verified before it runs", p.ref)
		}
	}
	return nil
}

// indexOf returns the position of the layer with a chain ID, or -1 if there is none or the pull is long past.
func (p *recentPull) indexOf(chain string) int {
	if time.Since(p.requested) > planTTL {
		return -1
	}
	return slices.IndexFunc(p.layers, func(l *layer) bool { return l.Chain == chain })
}

// snapshotBytes returns what containerd and the snapshotter write for layers: each blob and its files.
func snapshotBytes(layers ...*layer) (n int64) {
	for _, l := range layers {
		n += blobSizeOf(l.Mount) + l.Size + l.Size/8 // small files take whole blocks
	}
	return n
}

// checkSpace returns an error unless the snapshotter's disk can take layers, and those that are still arriving. If it
// is not the node's disk, it keeps the same percentage free.
func (s *Starter) checkSpace(req api.ChainRequest, layers []*layer) error {
	u, need := s.deps.Blobs.Usage(), snapshotBytes(layers...)
	if req.Disk == 0 || u.Disk == 0 {
		return nil
	}
	keep := int64(float64(u.KeepFree) / float64(u.Disk) * float64(req.Disk))
	if u.Disk == req.Disk {
		keep += u.Expected
	} else {
		need += s.arrivingBytes(layers)
	}
	if need > req.Free-keep {
		return fmt.Errorf("that needs %s on containerd's disk; %s are free, and %s must stay free",
			units.Bytes(need), units.Bytes(req.Free), units.Bytes(keep))
	}
	return nil
}

// arrivingBytes returns the snapshotBytes of containerd's pending layers, except the given ones.
func (s *Starter) arrivingBytes(except []*layer) (n int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, l := range s.layers {
		if l.Chain != "" && l.isPending() && !slices.ContainsFunc(except, func(e *layer) bool { return e.ID == id }) {
			n += snapshotBytes(l)
		}
	}
	return n
}

// MountChain starts a lazy pull of a layer that containerd lacks, and of those above it. It returns the layer to mount,
// or ErrNotFound if containerd should download it.
func (s *Starter) MountChain(ctx context.Context, req api.ChainRequest) (api.Mount, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, prepareTimeout, errPrepareTimeout)
	defer cancel()
	pull, from := s.findPull(req.Chain)
	if pull == nil {
		return api.Mount{}, errNoEarlyStart
	}
	unlock, err := s.prepareLocks.Lock(ctx, pull.manifest.String())
	if err != nil {
		return api.Mount{}, errors.Join(errNoEarlyStart, err)
	}
	defer unlock()
	if !pull.tried {
		p := pull.clone()
		p.request = req
		mounted, err := s.mount(ctx, p, p.layers[from:])
		if pull.tried = true; err != nil {
			s.decline(p, err)
		} else {
			pull.mounted = mounted
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dropProvisional(pull.requestedAs)
	isMounted := slices.ContainsFunc(pull.mounted, func(l *layer) bool { return l.Chain == req.Chain })
	if l := s.layers[pull.layers[from].ID]; isMounted && l != nil && l.Broken == "" {
		s.deps.ReadPriority.BeginRead()() // the first reads follow soon
		return l.Mount, nil
	}
	if req.Owed {
		return s.mountOwed(pull, pull.layers[from])
	}
	return api.Mount{}, errNoEarlyStart
}

// findPull returns the newest pull that has the layer with a chain ID, and that layer's position.
func (s *Starter) findPull(chain string) (*recentPull, int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range slices.Backward(s.pulls) {
		if i := p.indexOf(chain); i >= 0 {
			return p, i
		}
	}
	return nil, -1
}
