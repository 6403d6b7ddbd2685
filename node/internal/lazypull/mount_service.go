package lazypull

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/layerindex"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// States of a mount.
const (
	Early    = "early"    // reads may wait for pieces
	Whole    = "whole"    // it reads the node's plain file
	Failed   = "failed"   // it could not be mounted, or is withdrawn
	Released = "released" // podman no longer uses it
)

const (
	// syncTimeout is how long the service waits for a new plan before it reports again.
	syncTimeout = 20 * time.Second
	// serviceTTL is how long after its last request the service counts as running.
	serviceTTL = 3 * time.Second
)

// MountsReport is a report by the service that mounts layers.
type MountsReport struct {
	Dir     string         `json:"dir"`            // its directory; when that is gone, so are its mounts
	Version uint64         `json:"version"`        // of the plan that it followed last; 0: none
	Mounts  []MountState   `json:"mounts"`         // what became of each layer in that plan
	Read    []PieceRequest `json:"read,omitempty"` // pieces that containers read for the first time since the last report
}

// MountState is the state of one mount.
type MountState struct {
	ID      string `json:"id"`
	Offered uint64 `json:"offered"` // as in the plan
	State   string `json:"state"`   // early, whole, failed or released
	Why     string `json:"why,omitempty"`
}

// MountsPlan is all layers that podman is to have.
type MountsPlan struct {
	Version uint64  `json:"version"`
	Mounts  []Mount `json:"mounts"`
}

// MountSource is the data from which a layer is mounted.
type MountSource struct {
	Index   []byte `json:"index"`
	Info    []byte `json:"info,omitempty"` // the info dict by which pieces are verified, unless it is whole
	File    string `json:"file"`           // that has the layer when it is whole
	Partial string `json:"partial"`        // that has its pieces until then
}

// mountService is what is known of it.
type mountService struct {
	dir      string
	mounts   map[string]MountState
	waiting  int
	lastSeen time.Time
}

func (m *mountService) isRunning() bool { return m.waiting > 0 || time.Since(m.lastSeen) < serviceTTL }

// SyncMounts hears a report, and gives the plan as soon as that is another than the report is about, or after some time.
func (s *Starter) SyncMounts(ctx context.Context, r MountsReport) (MountsPlan, error) {
	defer s.applyReport(r)()
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	_ = s.await(ctx, func() bool { return s.version != r.Version }) // else the same plan is given again
	if s.ctx.Err() != nil {
		return MountsPlan{}, errdefs.ErrOffline
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	plan := MountsPlan{Version: s.version, Mounts: []Mount{}}
	for _, id := range slices.Sorted(maps.Keys(s.layers)) {
		plan.Mounts = append(plan.Mounts, s.layers[id].Mount)
	}
	return plan, nil
}

func (s *Starter) applyReport(r MountsReport) (left func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.service.dir, s.service.mounts = r.Dir, map[string]MountState{}
	s.service.waiting++
	s.recordReads(r.Read)
	for _, m := range r.Mounts {
		l := s.layers[m.ID]
		if l != nil && m.State == Released && m.Offered == l.Offered {
			s.drop(l)
		} else if l != nil && m.State != Released {
			s.service.mounts[m.ID] = m
		}
	}
	s.wake()
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.service.waiting, s.service.lastSeen = s.service.waiting-1, time.Now()
	}
}

// MountSource gives what the layer with an ID is mounted from.
func (s *Starter) MountSource(ctx context.Context, id string) (src MountSource, err error) {
	s.mu.Lock()
	known, ok := s.layers[id]
	var l layer
	if ok {
		l = *known
	}
	s.mu.Unlock()
	if !ok || l.Broken != "" {
		return src, fmt.Errorf("%w: no such layer is to be mounted", errdefs.ErrNotFound)
	}
	src.File, src.Partial = s.deps.Blobs.Path(l.digest()), s.deps.Blobs.Partial(l.digest())
	if l.Whole {
		s.deps.Blobs.CheckLater(l.digest())
		found, err := s.server.metadataOf(ctx, l.digest())
		src.Index = found.index
		return src, err
	}
	if src.Index, err = s.deps.Seeder.ReadBlob(digest.Digest(l.Index), layerindex.MaxSize); err != nil {
		return src, err
	}
	src.Info, err = s.deps.Seeder.ReadBlob(l.Info, metainfo.MaxInfo)
	return src, err
}

// MountsStatus is the layers that podman has from this node.
type MountsStatus struct {
	Service bool          `json:"service"` // the service that mounts them is running
	Layers  []MountStatus `json:"layers"`
}

// MountStatus is one of them.
type MountStatus struct {
	Image  string `json:"image"` // that brought it
	Digest string `json:"digest"`
	Size   int64  `json:"size"`          // bytes
	State  string `json:"state"`         // early, whole or failed
	Why    string `json:"why,omitempty"` // why it failed, or why reads of it do
}

// Mounts lists them, by image.
func (s *Starter) Mounts(context.Context) (MountsStatus, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := MountsStatus{Service: s.service.isRunning(), Layers: []MountStatus{}}
	for id, l := range s.layers {
		m, said := MountStatus{Image: l.Image, Digest: l.Digest, Size: l.Size, State: Early}, s.service.mounts[id]
		switch c := s.pending[l.digest()]; {
		case l.Broken != "" || said.State == Failed:
			m.State, m.Why = Failed, cmp.Or(l.Broken, said.Why)
		case l.Whole && said.State != Early:
			m.State = Whole
		case c != nil:
			c.mu.Lock()
			m.Why = c.lastError
			c.mu.Unlock()
		}
		all.Layers = append(all.Layers, m)
	}
	slices.SortFunc(all.Layers, func(a, b MountStatus) int {
		return cmp.Or(cmp.Compare(a.Image, b.Image), cmp.Compare(a.Digest, b.Digest))
	})
	return all, nil
}
