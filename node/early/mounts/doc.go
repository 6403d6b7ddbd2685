// Package mounts implements the service that mounts lazily pulled layers for podman and containerd. It runs as root
// without network access, and mounts the layers that a node lists in its plan (package node/early/lazypull).
//
// Each layer is an EROFS image, generated here from the layer's index, with the layer's tar as a second device. While
// the tar is downloading, that device is a loop device backed by a FUSE file. The service reads each piece from the
// node's partial download and verifies it, and asks the node only for missing pieces. Downloaded data thus stays
// readable while the node is down. Once the tar is complete, LOOP_CHANGE_FD switches the device to the regular file,
// and reads bypass the service.
//
//	DIR/state.json   the layers, so that they can be mounted after a restart without the node
//	DIR/state.log    the journal: changes that state.json lacks; see stateFile
//	DIR/layers/ID.*  each layer's EROFS image, and its torrent info dict until the download is complete
//	DIR/mounts/ID    each layer's mount, with its files in diff/
//	DIR/store/       an additional image store for podman: layers.json, and links to the mounts
//	DIR/containerd/  containerd's snapshots (package node/early/snapshotter)
//
// A layer stays mounted for as long as a podman image or container needs it. For containerd, the service makes its own
// tar from the downloaded blob, and tells the node whether that is what was signed. The tar then becomes a complete layer:
// one that belongs to a snapshot, has its own mount, and is unknown to the node. A verified pull makes only such layers.
//
// A complete layer equals the one that containerd would unpack. An inexact layer (see package layerindex) is therefore
// mounted only while it arrives, and unpacked afterwards. An EROFS image of another version is stale, and is rebuilt from
// its tar. Running containers keep the old mount.
package mounts

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// ErrCannot means that this machine cannot mount layers.
var ErrCannot = errors.New("this machine cannot start images early")

// ErrInUse means that podman or containerd still needs mounted layers.
var ErrInUse = errors.New("layers that the node mounted are still in use")

// Config configures the mount service.
type Config struct {
	Dir    string // the service's state directory
	Podman string // podman's storage directory (graphroot)
	// Socket is the path of the node's API socket. Only files that belong to the socket's owner are mounted, so the
	// node cannot use this root service to read other users' files.
	Socket string
	// Containerd is the path of containerd's socket. If it is set, the service is also a snapshotter. That listens on
	// the socket from systemd, or else on Listen.
	Containerd, Listen string
	// Grace is how long an unused layer stays mounted after a pull. The default is one minute.
	Grace time.Duration
	// ReadTimeout is how long a read waits for an unresponsive node. The default is one minute.
	ReadTimeout time.Duration
	// Ready, if not nil, is called once the layers of the previous run are mounted again.
	Ready func()
}

// Node is the part of the node's API that the mount service uses.
type Node interface {
	SyncMounts(context.Context, api.MountsReport) (api.MountsPlan, error)
	MountSource(ctx context.Context, id string) (api.MountSource, error)
	MountChain(context.Context, api.ChainRequest) (api.Mount, error)
	ReadPiece(context.Context, api.PieceRequest) error
}

// StoreDir returns the directory to list in podman's additionalimagestores, given the service's state directory.
func StoreDir(dir string) string { return filepath.Join(dir, "store") }
