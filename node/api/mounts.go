package api

import (
	"context"
	"time"
)

// ChainRequest names a layer that containerd lacks.
//
// See [Client.MountChain].
type ChainRequest struct {
	Chain string `json:"chain"` // the layer's chain ID
	// Free and Disk are the free and total bytes of the snapshotter's disk, or 0 if they are unknown.
	Free int64 `json:"free,omitempty"`
	Disk int64 `json:"disk,omitempty"`
	// Owed is true if containerd has a snapshot of the layer from an earlier early start, and so never downloads it.
	Owed bool `json:"owed,omitempty"`
}

// FalseClaim is the proof that a member of the site misstated the content of a layer.
type FalseClaim struct {
	Peer   string    `json:"peer"`
	Image  string    `json:"image"`  // the image that the layer was pulled with
	Digest string    `json:"digest"` // digest of the layer's gzip file
	Why    string    `json:"why"`
	Time   time.Time `json:"time"`
	Users  []string  `json:"users,omitempty"` // the containers and images that used the layer
	Claim  []byte    `json:"claim"`           // the member's signed statement
}

// Mount describes a layer that the mount service should mount.
//
// See [Client.MountChain].
type Mount struct {
	ID     string `json:"id"`               // podman's layer ID, or a hash of the chain ID
	Parent string `json:"parent,omitempty"` // the ID of the layer below
	Digest string `json:"digest"`
	Size   int64  `json:"size"`  // size of the layer's uncompressed tar, in bytes
	Index  string `json:"index"` // digest of the layer's file index
	// Packed is the digest of the gzip-compressed layer, if the image uses one. The other fields describe the tar.
	Packed     string `json:"packed,omitempty"`
	PackedSize int64  `json:"packed_size,omitempty"` // size of the gzip-compressed layer, in bytes
	// Whole is true once the layer is fully downloaded and matches its digest and file index.
	Whole  bool   `json:"whole,omitempty"`
	Broken string `json:"broken,omitempty"` // why the layer may no longer be read
	// Offered is a version number that increases with each pull that uses the layer.
	Offered uint64 `json:"offered"`
	// Expires is when podman stops waiting. A layer that appeared later would break its ordinary pull.
	Expires time.Time `json:"expires,omitzero"`
	// Pieces is the infohash that verifies reads until the layer is complete. If it changes, the layer is mounted again.
	Pieces string `json:"pieces,omitempty"`
	// Chain is the chain ID of a layer for containerd. It is empty for podman.
	Chain string `json:"chain,omitempty"`
	// OldPodman is true if the client may be older than podman 5.
	OldPodman bool `json:"old_podman,omitempty"`
}

// States of a mount.
const (
	MountEarly    = "early"    // the layer is still downloading; reads may wait for pieces
	MountWhole    = "whole"    // the layer is complete; reads go directly to the blob file
	MountFailed   = "failed"   // mounting failed, or the layer may no longer be read
	MountReleased = "released" // the layer is no longer used
)

// MountsReport is the state that the mount service reports to the node.
//
// See [Client.SyncMounts].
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
//
// See [Client.SyncMounts].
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
//
// See [Client.MountSource].
type MountSource struct {
	Index   []byte `json:"index"`
	Info    []byte `json:"info,omitempty"` // the info dictionary that verifies pieces; absent for a complete layer
	File    string `json:"file"`           // path of the layer once it is complete
	Partial string `json:"partial"`        // path of the layer while it is downloading
	Blob    string `json:"blob,omitempty"` // path of the complete layer as the manifest names it, which may be a gzip file
}

// MountsStatus lists the layers that are mounted from this node.
//
// See [Client.Mounts].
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

// PieceRequest names a piece that a container waits for.
//
// See [Client.ReadPiece]. Set Digest to the layer's digest, and Piece to the piece's index.
type PieceRequest struct {
	Digest string `json:"digest"` // digest of the layer
	Piece  int    `json:"piece"`
}

// Mounts lists the layers that are mounted for early starts.
func (c *Client) Mounts(ctx context.Context) (MountsStatus, error) {
	return call(ctx, c, RouteMounts, None{})
}

// SyncMounts sends the node r, the state of the layers that the caller has mounted for early starts. It then waits for the
// node's next list of layers to mount.
func (c *Client) SyncMounts(ctx context.Context, r MountsReport) (MountsPlan, error) {
	return call(ctx, c, RouteSyncMounts, r)
}

// MountSource returns the data needed to mount the layer with the given id.
func (c *Client) MountSource(ctx context.Context, id string) (MountSource, error) {
	return call(ctx, c, RouteMountSource, IDParams{id})
}

// ReadPiece blocks until a piece of a mounted layer has been downloaded to the layer's file.
func (c *Client) ReadPiece(ctx context.Context, req PieceRequest) error {
	return send(ctx, c, RouteReadPiece, req)
}

// MountChain starts a lazy pull of a layer that containerd lacks. It returns the layer to mount, or ErrNotFound if
// containerd should download it.
func (c *Client) MountChain(ctx context.Context, req ChainRequest) (Mount, error) {
	return call(ctx, c, RouteMountChain, req)
}
