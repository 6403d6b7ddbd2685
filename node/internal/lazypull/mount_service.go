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
	Early    = "early"    // the layer is still downloading; reads may wait for pieces
	Whole    = "whole"    // the layer is complete; reads go directly to the blob file
	Failed   = "failed"   // mounting failed, or the layer may no longer be read
	Released = "released" // podman no longer uses the layer
)

const (
	// syncTimeout is how long SyncMounts waits for the list of layers to mount to change before it returns it anyway.
	syncTimeout = 20 * time.Second
	// serviceTTL is how long the process that mounts layers for podman counts as running after its last request.
	serviceTTL = 3 * time.Second
)

// MountsReport is the state that the mount service reports to the node.
type MountsReport struct {
	Dir     string         `json:"dir"`            // the service's directory; removing it removes the mounts
	Version uint64         `json:"version"`        // version of the last plan applied; 0: none
	Mounts  []MountState   `json:"mounts"`         // the state of each layer that the service was told to mount
	Read    []PieceRequest `json:"read,omitempty"` // pieces that containers read for the first time since the last report
}

// MountState is the state of one mount.
type MountState struct {
	ID      string `json:"id"`
	Offered uint64 `json:"offered"` // the layer's "offered" value from the plan
	State   string `json:"state"`   // early (still downloading), whole (complete), failed or released (unused)
	Why     string `json:"why,omitempty"`
}

// MountsPlan lists all layers that the mount service should mount for podman.
type MountsPlan struct {
	Version uint64  `json:"version"`
	Mounts  []Mount `json:"mounts"`
}

// MountSource is the data from which a layer is mounted.
type MountSource struct {
	Index   []byte `json:"index"`
	Info    []byte `json:"info,omitempty"` // the info dictionary that verifies pieces; absent for a complete layer
	File    string `json:"file"`           // path of the layer once it is complete
	Partial string `json:"partial"`        // path of the layer while it is downloading
}

// mountService holds the last reported state of the privileged process that mounts layers for podman.
type mountService struct {
	dir      string
	mounts   map[string]MountState
	waiting  int
	lastSeen time.Time
}

func (m *mountService) isRunning() bool { return m.waiting > 0 || time.Since(m.lastSeen) < serviceTTL }

// SyncMounts answers the long poll of the process that mounts layers for podman. It records that process's report r,
// and returns the list of layers to mount as soon as the list's version differs from r.Version, or after syncTimeout.
func (s *Starter) SyncMounts(ctx context.Context, r MountsReport) (MountsPlan, error) {
	defer s.applyReport(r)()
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	_ = s.await(ctx, func() bool { return s.version != r.Version }) // on timeout, return the same plan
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

// MountSource returns the file index and the paths needed to mount the layer with the given podman ID.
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

// MountsStatus lists the layers that podman mounts from this node.
type MountsStatus struct {
	Service bool          `json:"service"` // the mount service is running
	Layers  []MountStatus `json:"layers"`
}

// MountStatus is the status of one layer that is mounted for podman.
type MountStatus struct {
	Image  string `json:"image"` // the image that the layer was pulled with
	Digest string `json:"digest"`
	Size   int64  `json:"size"`          // size of the layer, in bytes
	State  string `json:"state"`         // early (still downloading), whole (complete) or failed
	Why    string `json:"why,omitempty"` // why mounting or reading the layer failed
}

// Mounts returns the status of the layers mounted for podman, sorted by image.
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
