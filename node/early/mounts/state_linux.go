package mounts

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/opencontainers/go-digest"
	"golang.org/x/sys/unix"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/early/lazypull"
)

// layer is the state of a layer that is mounted or about to be. Its exported fields are saved in state.json.
type layer struct {
	api.Mount
	File    string    `json:"file"`
	Partial string    `json:"partial"`
	Owner   uint32    `json:"owner"`          // uid of the node's user, who must own the layer's data files
	Loop    int       `json:"loop,omitempty"` // number of the tar's loop device, while mounted
	Boot    string    `json:"boot,omitempty"` // boot ID for which Loop is valid
	Plain   bool      `json:"plain"`          // the loop device reads File directly, not through FUSE
	Created time.Time `json:"created"`
	// Nested is false for layers that earlier versions mounted, whose EROFS image has the layer's files at its root.
	Nested bool `json:"nested,omitempty"`
	// Slot selects its inode numbers; see layerindex.Renumber.
	Slot int `json:"slot,omitempty"`
	// GraphRoot is the store of a podman 4 that has an alias for the layer; see addOwnAlias.
	GraphRoot string `json:"graph_root,omitempty"`

	// These fields are only for layers of containerd.
	Blob       string   `json:"blob,omitempty"`
	Lowers     []string `json:"lowers,omitempty"`     // directories of the snapshots below, parent first
	Namespaces []string `json:"namespaces,omitempty"` // that skipped the download
	Delivered  bool     `json:"delivered,omitempty"`  // all Namespaces have the blob
	Holds      []string `json:"holds,omitempty"`      // see api.MountsPlan
	Users      []string `json:"users,omitempty"`      // what has used the layer unverified
	Unsynced   bool     `json:"unsynced,omitempty"`   // a power cut may damage File
	Inexact    bool     `json:"inexact,omitempty"`    // its mount may differ from the unpacked layer

	attaching     int    // containerd's running requests for the layer
	attachedOffer uint64 // Offered at the last of them
	stranded      bool   // see api.MountsPlan

	verdict     *string // see api.MountsReport; nil until the blob has been judged
	readsOwnTar bool    // the loop device has the file at tarPath

	// These fields are only for complete layers.
	isDamaged, syncFailed   bool
	needsFiles, isReplacing bool
	isStale                 bool   // it must be mounted again, with a new image
	isAwaited               bool   // a snapshot waits for that
	bufferedLoop            string // see mountComplete

	settleErr   error
	settlePause time.Duration
	settleAt    time.Time // of the next attempt

	mounted        bool
	failed         string       // error of the last attempt to mount
	pieces         *pieceReader // reads the downloading layer for FUSE; nil if FUSE is not in use
	server         *tarServer   // serves pieces
	unplanned      bool         // the node's last plan lacks it
	cancelTarSplit func()       // stops writing the tar-split file; nil if not started
	lastUsed       time.Time    // when a pull last needed the layer, or the service started
	hiddenAt       time.Time    // when the unused layer was hidden from podman, ahead of its removal
}

// isAttached reports whether containerd has asked for l.
func (l *layer) isAttached() bool { return len(l.Namespaces) > 0 }

// checkMount verifies that the ID and digests of m are safe to use in paths, and that the ID follows from the other
// fields.
func checkMount(m api.Mount) error {
	d := digest.Digest(m.Digest)
	if d.Validate() != nil || d.Algorithm() != digest.SHA256 || m.ID != lazypull.MountIDFor(m, d) || (m.Chain != "" && m.Parent != "") ||
		(m.Parent != "" && digest.SHA256.Validate(m.Parent) != nil) || m.Size <= 0 || (m.Packed != "" && digest.Digest(m.Packed).Validate() != nil) {
		return fmt.Errorf("%.80q is not the ID of the layer %.80q", m.ID, m.Digest)
	}
	return nil
}

// checkPlanned is checkMount for a layer that the node names. It must not pass for a complete one.
func checkPlanned(m api.Mount) error {
	if m.Chain != "" && digest.Digest(m.Chain).Validate() != nil {
		return fmt.Errorf("%.80q is not a chain ID", m.Chain)
	}
	return checkMount(m)
}

// completePrefix begins the Chain of a complete layer, which has a random name instead of a chain ID.
const completePrefix = "complete:"

func (l *layer) isComplete() bool {
	return strings.HasPrefix(l.Chain, completePrefix) && l.isAttached()
}

// hasContent reports whether the file at path consists of b. That is much quicker than a durable write.
func hasContent(path string, b []byte) bool {
	old, err := os.ReadFile(path)
	return err == nil && bytes.Equal(old, b)
}

// open opens path if it is a regular file that belongs to the node's user.
func (l *layer) open(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err == nil && (!info.Mode().IsRegular() || ownerOf(info) != l.Owner) {
		err = fmt.Errorf("%s is not a file of the node's user", path)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

func ownerOf(info fs.FileInfo) uint32 { return info.Sys().(*syscall.Stat_t).Uid }
