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

	"github.com/dockchains/dockchain/node/api/errdefs"
	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// States of a mount.
const (
	Early    = "early"    // the layer is still downloading; reads may wait for pieces
	Whole    = "whole"    // the layer is complete; reads go directly to the blob file
	Failed   = "failed"   // mounting failed, or the layer may no longer be read
	Released = "released" // the layer is no longer used
)

const (
	// syncTimeout is how long SyncMounts waits for the list of layers to mount to change before it returns it anyway.
	syncTimeout = 20 * time.Second
	// serviceTTL is how long the process that mounts layers counts as running after its last request.
	serviceTTL = 3 * time.Second
	// serviceGoneAfter is how long that process must be silent to count as uninstalled.
	serviceGoneAfter = 24 * time.Hour
)

// MountsReport is the state that the mount service reports to the node.
type MountsReport struct {
	Dir     string         `json:"dir"`            // the service's directory; removing it removes the mounts
	Version uint64         `json:"version"`        // version of the last plan applied; 0: none
	Mounts  []MountState   `json:"mounts"`         // the state of each layer that the service was told to mount
	Read    []PieceRequest `json:"read,omitempty"` // pieces that containers read for the first time since the last report
	// Snapshotter is true if the service also serves containerd.
	Snapshotter bool `json:"snapshotter,omitempty"`
	// Users lists the containers and images that used each broken layer, by layer ID.
	Users map[string][]string `json:"users,omitempty"`
	// Verdicts says, by layer ID, how a downloaded layer differs from what was signed, or "" if it does not. If the field is
	// absent, the node verifies all layers itself.
	Verdicts map[string]string `json:"verdicts,omitzero"`
}

// MountState is the state of one mount.
type MountState struct {
	ID      string `json:"id"`
	Offered uint64 `json:"offered"` // the layer's "offered" value from the plan
	State   string `json:"state"`   // early (still downloading), whole (complete), failed or released (unused)
	Why     string `json:"why,omitempty"`
}

// MountsPlan lists all layers that the mount service should mount.
type MountsPlan struct {
	Version uint64  `json:"version"`
	Mounts  []Mount `json:"mounts"`
	// Holds lists the chain IDs that containerd must not use until a layer is verified, by that layer's ID.
	Holds map[string][]string `json:"holds,omitempty"`
	// Stranded lists the IDs of the layers whose download cannot finish without a new pull.
	Stranded []string `json:"stranded,omitempty"`
	// TakesVerdicts is true if reports may have the field "verdicts".
	TakesVerdicts bool `json:"takes_verdicts,omitempty"`
}

// MountSource is the data from which a layer is mounted.
type MountSource struct {
	Index   []byte `json:"index"`
	Info    []byte `json:"info,omitempty"` // the info dictionary that verifies pieces; absent for a complete layer
	File    string `json:"file"`           // path of the layer once it is complete
	Partial string `json:"partial"`        // path of the layer while it is downloading
	Blob    string `json:"blob,omitempty"` // path of the complete layer as the manifest names it, which may be a gzip file
}

// mountService holds the last reported state of the privileged process that mounts layers.
type mountService struct {
	dir         string
	mounts      map[string]MountState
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
	plan := MountsPlan{Version: s.version, Mounts: []Mount{}, Holds: map[string][]string{}, TakesVerdicts: true}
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

func (s *Starter) applyReport(r MountsReport) (left func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if isMissing(r.Dir) { // this node runs in a pod
		r.Dir = ""
	}
	s.service.dir, s.service.mounts = r.Dir, map[string]MountState{}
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
		if l != nil && m.State == Released && m.Offered == l.Offered {
			s.drop(l)
		} else if l != nil && m.State != Released {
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
	if err := s.deps.Blobs.Sync(l.digest(), l.blob()); err != nil { // the service saves these paths
		return src, err
	}
	src.File, src.Partial = s.deps.Blobs.SyncedPath(l.digest()), s.deps.Blobs.Partial(l.piecesKey())
	src.Blob = s.deps.Blobs.SyncedPath(l.blob())
	if l.Whole {
		indexed := l.blob()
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
		if said := s.service.mounts[id]; said.State == Whole && said.Why != "" {
			if i := slices.IndexFunc(all, func(f Fetch) bool { return f.Manifest == l.Manifest }); i >= 0 {
				all[i].Ended, all[i].Declined, all[i].Why = time.Time{}, false, said.Why
			}
		}
	}
	return all
}

// MountsStatus lists the layers that are mounted from this node.
type MountsStatus struct {
	Service bool          `json:"service"` // the mount service is running
	Layers  []MountStatus `json:"layers"`

	Snapshotter bool         `json:"snapshotter,omitempty"` // the service serves containerd
	Site        bool         `json:"site,omitempty"`        // images of other registries may start early
	FalseClaims []FalseClaim `json:"false_claims,omitempty"`
	// Held lists the unmounted layers whose tars stay on the disk until the containers that started early have ended.
	Held []MountStatus `json:"held,omitempty"`
}

// MountStatus is the status of one layer that is mounted.
type MountStatus struct {
	Image  string `json:"image"` // the image that the layer was pulled with
	Digest string `json:"digest"`
	Size   int64  `json:"size"`          // size of the layer, in bytes
	State  string `json:"state"`         // early (still downloading), whole (complete) or failed
	Why    string `json:"why,omitempty"` // why mounting, reading or unpacking the layer failed

	Containerd bool   `json:"containerd,omitempty"` // the layer is for containerd, not podman
	Users      string `json:"users,omitempty"`      // the containers and images that used a failed layer
}

// Mounts returns the status of the layers mounted, sorted by image.
func (s *Starter) Mounts(context.Context) (MountsStatus, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := MountsStatus{Service: s.service.isRunning(), Layers: []MountStatus{}, Site: s.cfg.Site}
	all.Snapshotter, all.Held = all.Service && s.service.snapshotter, s.heldLayers()
	for _, id := range slices.Sorted(maps.Keys(s.falseClaims)) {
		all.FalseClaims = append(all.FalseClaims, s.falseClaims[id])
	}
	for id, l := range s.layers {
		m, said := MountStatus{Image: l.Image, Digest: l.Digest, Size: l.Size, State: Early}, s.service.mounts[id]
		m.Containerd, m.Users = l.Chain != "", strings.Join(s.service.users[id], ", ")
		switch c := s.pending[l.digest()]; {
		case l.Broken != "" || said.State == Failed:
			m.State, m.Why = Failed, cmp.Or(l.Broken, said.Why)
		case l.Whole && said.State != Early:
			m.State, m.Why = Whole, said.Why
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
