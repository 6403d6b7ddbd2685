package lazypull

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	// syncTimeout is how long SyncMounts waits for the list of layers to mount to change before it returns it anyway.
	syncTimeout = 20 * time.Second
	// serviceTTL is how long the process that mounts layers counts as running after its last request.
	serviceTTL = 3 * time.Second
	// serviceGoneAfter is how long that process must be silent to count as uninstalled.
	serviceGoneAfter = 24 * time.Hour
)

// mountService holds the last reported state of the privileged process that mounts layers.
type mountService struct {
	dir         string
	mounts      map[string]api.MountState
	waiting     int
	lastSeen    time.Time
	version     uint64
	snapshotter bool
	users       map[string][]string
	verdicts    map[string]string
}

func (m *mountService) isRunning() bool { return m.waiting > 0 || time.Since(m.lastSeen) < serviceTTL }

// SyncMounts answers the long poll of the process that mounts layers. It records that process's report r,
// and returns the list of layers to mount as soon as the list's version differs from r.Version, or after syncTimeout.
func (s *Starter) SyncMounts(ctx context.Context, r api.MountsReport) (api.MountsPlan, error) {
	defer s.applyReport(r)()
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	_ = s.await(ctx, func() bool { return s.version != r.Version }) // on timeout, return the same plan
	if s.ctx.Err() != nil {
		return api.MountsPlan{}, api.ErrOffline
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	plan := api.MountsPlan{Version: s.version, Mounts: []api.Mount{}, Holds: map[string][]string{}, TakesVerdicts: true}
	for _, id := range slices.Sorted(maps.Keys(s.layers)) {
		plan.Mounts = append(plan.Mounts, s.layers[id].Mount)
		if c := s.pending[s.layers[id].digest()]; c != nil && c.refusals.isStranded {
			plan.Stranded = append(plan.Stranded, id)
		}
		if holds := s.layers[id].Holds; len(holds) > 0 {
			plan.Holds[id] = holds
		}
	}
	return plan, nil
}

func (s *Starter) applyReport(r api.MountsReport) (left func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if isMissing(r.Dir) { // this node runs in a pod
		r.Dir = ""
	}
	s.service.dir, s.service.mounts = r.Dir, map[string]api.MountState{}
	s.service.version, s.service.snapshotter, s.service.users = r.Version, r.Snapshotter, r.Users
	s.service.verdicts = r.Verdicts
	s.service.waiting++
	for id, users := range r.Users {
		if l := s.layers[id]; l != nil {
			s.recordUsers(l, users)
		}
	}
	s.recordReads(r.Read)
	for _, m := range r.Mounts {
		l := s.layers[m.ID]
		if l != nil && m.State == api.MountReleased && m.Offered == l.Offered {
			s.drop(l)
		} else if l != nil && m.State != api.MountReleased {
			s.service.mounts[m.ID] = m
			s.recordMountError(l, m)
		}
	}
	s.wake()
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.service.waiting, s.service.lastSeen = s.service.waiting-1, time.Now()
	}
}

// MountSource returns the file index and the paths needed to mount the layer with the given ID.
func (s *Starter) MountSource(ctx context.Context, id string) (src api.MountSource, err error) {
	s.mu.Lock()
	known, ok := s.layers[id]
	var l layer
	if ok {
		l = *known
	}
	s.mu.Unlock()
	if !ok || l.Broken != "" {
		return src, fmt.Errorf("%w: no such layer is to be mounted", api.ErrNotFound)
	}
	if err := s.deps.Blobs.Sync(l.digest(), blobOf(l.Mount)); err != nil { // the service saves these paths
		return src, err
	}
	src.File, src.Partial = s.deps.Blobs.SyncedPath(l.digest()), s.deps.Blobs.Partial(l.piecesKey())
	src.Blob = s.deps.Blobs.SyncedPath(blobOf(l.Mount))
	if l.Whole {
		indexed := blobOf(l.Mount)
		if s.hasBlob(l.digest(), l.Size) {
			indexed = l.digest()
			s.deps.Blobs.CheckLater(indexed)
		}
		found, err := s.server.metadataOf(ctx, indexed)
		src.Index = found.index
		return src, err
	}
	if src.Index, err = s.deps.Content.ReadBlob(digest.Digest(l.Index), layerindex.MaxSize); err != nil {
		return src, err
	}
	src.Info, err = s.deps.Content.ReadBlob(l.Info, metainfo.MaxInfo)
	return src, err
}

// addUnpackErrors marks the fetches as unfinished whose layers the mount service fails to unpack. The caller holds mu.
func (s *Starter) addUnpackErrors(all []Fetch) []Fetch {
	for id, l := range s.layers {
		if said := s.service.mounts[id]; said.State == api.MountWhole && said.Why != "" {
			if i := slices.IndexFunc(all, func(f Fetch) bool { return f.Manifest == l.Manifest }); i >= 0 {
				all[i].Ended, all[i].Declined, all[i].Why = time.Time{}, false, said.Why
			}
		}
	}
	return all
}

// Mounts returns the status of the layers mounted, sorted by image.
func (s *Starter) Mounts(context.Context) (api.MountsStatus, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := api.MountsStatus{Service: s.service.isRunning(), Layers: []api.MountStatus{}, Site: s.cfg.Site}
	all.Snapshotter, all.Held = all.Service && s.service.snapshotter, s.heldLayers()
	for _, id := range slices.Sorted(maps.Keys(s.falseClaims)) {
		all.FalseClaims = append(all.FalseClaims, s.falseClaims[id])
	}
	for id, l := range s.layers {
		m, said := api.MountStatus{Image: l.Image, Digest: l.Digest, Size: l.Size, State: api.MountEarly}, s.service.mounts[id]
		m.Containerd, m.Users = l.Chain != "", strings.Join(s.service.users[id], ", ")
		switch c := s.pending[l.digest()]; {
		case l.Broken != "" || said.State == api.MountFailed:
			m.State, m.Why = api.MountFailed, cmp.Or(l.Broken, said.Why)
		case l.Whole && said.State != api.MountEarly:
			m.State, m.Why = api.MountWhole, said.Why
		case c != nil:
			c.mu.Lock()
			m.Why = c.lastError
			c.mu.Unlock()
		}
		all.Layers = append(all.Layers, m)
	}
	slices.SortFunc(all.Layers, func(a, b api.MountStatus) int {
		return cmp.Or(cmp.Compare(a.Image, b.Image), cmp.Compare(a.Digest, b.Digest))
	})
	return all, nil
}
