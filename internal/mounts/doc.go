// Package mounts is the service that mounts layers for podman: it runs as root, without a network, and follows the plan
// of a node (package node/internal/lazypull).
//
// A layer is an EROFS image of its index, which this package writes itself, with the layer's tar as a second device.
// Until the tar is whole, that device is a loop device over a FUSE file. Each piece is read from the node's download
// and verified here, and the node is asked only for those that are missing. So whatever is here can be read while the
// node is away. Then LOOP_CHANGE_FD puts the plain file under the device, and nothing of ours is in the way.
//
//	DIR/state.json   the layers, so that they are mounted after a restart without the node
//	DIR/layers/ID.*  the EROFS image of each, and its info dict until it is whole
//	DIR/store/       an additional image store of podman's: layers.json, and overlay/ID/diff, the mounts
//
// A layer stays for as long as an image or a container of podman's needs it.
package mounts

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// DefaultDir is where the service of dockchain setup podman --early has its files.
const DefaultDir = "/var/lib/dockchain-mounts"

// ErrCannot says that this machine cannot mount layers.
var ErrCannot = errors.New("this machine cannot start images early")

// ErrInUse says that podman still needs mounted layers.
var ErrInUse = errors.New("podman still uses layers that the node mounted")

// Config says where the service works.
type Config struct {
	Dir    string // its own directory
	Podman string // podman's graphroot
	// Socket is the node's. Only files of its owner are mounted: the node cannot have root read others for it.
	Socket string
	// Grace is how long a layer stays after a pull while nothing of podman's uses it. Default a minute.
	Grace time.Duration
	// ReadTimeout is how long a read waits for a node that does not answer. Default a minute.
	ReadTimeout time.Duration
	// Ready is called when the layers from before are mounted; it may be nil.
	Ready func()
}

// Node is what the service asks of a node.
type Node interface {
	SyncMounts(context.Context, api.MountsReport) (api.MountsPlan, error)
	MountSource(ctx context.Context, id string) (api.MountSource, error)
	ReadPiece(context.Context, api.PieceRequest) error
}

// StoreDir is the directory that podman's additionalimagestores names.
func StoreDir(dir string) string { return filepath.Join(dir, "store") }
