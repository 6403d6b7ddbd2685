package snapshotter

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"

	"github.com/containerd/containerd/v2/core/mount"
	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// A gate delays access to the lower layers of a snapshot. Prepare and View cannot wait themselves: containerd calls
// them under a lock, so all other containers would wait too. They return paths that lead through the gate instead.
//
// The gate is a FUSE directory with a symbolic link for each snapshot ID. All links point to the directory of the
// snapshots, and resolving one blocks until that snapshot may use its layers. The gate also serves the [blankDir].
type gate struct {
	dir    string // the mount point
	target string
	wait   func(ctx context.Context, id string) error

	mu      sync.Mutex
	mounted bool
}

func gateDir(root string) string { return filepath.Join(root, "gate") }

// RemoveAll deletes the snapshots in the directory root, which no Snapshotter may have open.
func RemoveAll(root string) error {
	_ = unix.Unmount(gateDir(root), unix.MNT_DETACH) // mounted only after a crash
	return os.RemoveAll(root)
}

// redirect changes the mounts of a snapshot so that they reach its lower layers through g.
func (g *gate) redirect(id string, mounts []mount.Mount) error {
	paths := strings.NewReplacer(g.target+"/", filepath.Join(g.dir, id)+"/")
	for i, m := range mounts {
		mounts[i].Source = paths.Replace(m.Source) // a view of one layer is a bind mount
		for j, option := range m.Options {
			if strings.HasPrefix(option, "lowerdir=") {
				m.Options[j] = paths.Replace(option)
			}
		}
	}
	return g.mount()
}

// restore mounts g if an earlier run did, because clients may still hold paths from that run.
func (g *gate) restore() error {
	if _, err := os.Lstat(g.dir); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return g.mount()
}

func (g *gate) mount() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.mounted {
		return nil
	}
	_, _ = unix.Unmount(g.dir, unix.MNT_DETACH), os.Remove(g.dir) // left by an earlier run, if at all
	if err := os.MkdirAll(g.dir, 0o700); err != nil {
		return err
	}
	quiet := log.New(io.Discard, "", 0)
	_, err := fs.Mount(g.dir, &gateRoot{gate: g}, &fs.Options{
		Logger: quiet,
		MountOptions: fuse.MountOptions{
			DirectMountStrict: true,
			AllowOther:        true, // clients may run with another group ID
			FsName:            "dockchain",
			Name:              "dockchain",
			Logger:            quiet,
		},
	})
	if err != nil {
		return fmt.Errorf("mounting FUSE on %s: %w", g.dir, err)
	}
	g.mounted = true
	return nil
}

// unmount replaces g with a regular file, so that paths through it fail. Below an empty directory, containerd would
// take the lower layers to be empty.
func (g *gate) unmount() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.mounted {
		return nil
	}
	g.mounted = false
	return errors.Join(unix.Unmount(g.dir, unix.MNT_DETACH), os.Remove(g.dir), os.WriteFile(g.dir, nil, 0o600))
}

type gateRoot struct {
	fs.Inode
	gate *gate
}

// Lookup must not block, because the kernel holds the directory's lock.
func (r *gateRoot) Lookup(ctx context.Context, id string, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	if id == blankName {
		return lookupBlank(ctx, &r.Inode, id, out), 0
	}
	if link := r.GetChild(id); link != nil {
		return link, 0
	}
	return r.NewInode(ctx, &gateLink{gate: r.gate, id: id}, fs.StableAttr{Mode: fuse.S_IFLNK}), 0
}

type gateLink struct {
	fs.Inode
	gate *gate
	id   string
}

func (l *gateLink) Readlink(ctx context.Context) ([]byte, syscall.Errno) {
	switch err := l.gate.wait(ctx, l.id); {
	case err == nil:
		return []byte(l.gate.target), 0
	case ctx.Err() != nil: // the client got a signal
		return nil, syscall.EINTR
	default:
		return nil, syscall.EIO
	}
}
