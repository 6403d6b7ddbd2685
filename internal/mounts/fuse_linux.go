package mounts

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// tarFile is the only file in a layer's FUSE mount. It serves the layer's tar.
type tarFile struct {
	fs.Inode
	pieces *pieceReader
}

func (f *tarFile) Getattr(_ context.Context, _ fs.FileHandle, out *fuse.AttrOut) syscall.Errno {
	out.Size, out.Mode = uint64(f.pieces.layout.Size), 0o400
	return 0
}

// Open disables FUSE flush requests. Otherwise a server that exits with its own file open would deadlock waiting for
// its own reply.
func (f *tarFile) Open(context.Context, uint32) (fs.FileHandle, uint32, syscall.Errno) {
	return nil, fuse.FOPEN_NOFLUSH, 0
}

func (f *tarFile) Read(_ context.Context, _ fs.FileHandle, into []byte, off int64) (fuse.ReadResult, syscall.Errno) {
	n, err := f.pieces.readAt(into, off)
	if err != nil {
		return nil, syscall.EIO
	}
	return fuse.ReadResultData(into[:n]), 0
}

// withFUSE mounts a FUSE file that reads from p below dir, and passes its descriptor to use. The mount is detached at
// once, and is served for as long as a loop device holds the file open.
func withFUSE(dir string, p *pieceReader, use func(file int) error) error {
	at := filepath.Join(dir, "fuse")
	_ = unix.Unmount(at, unix.MNT_DETACH) // left over if the service was killed in this function
	if err := os.MkdirAll(at, 0o700); err != nil {
		return err
	}
	root, forever, quiet := &fs.Inode{}, 24*time.Hour, log.New(io.Discard, "", 0)
	_, err := fs.Mount(at, root, &fs.Options{
		AttrTimeout: &forever, EntryTimeout: &forever, Logger: quiet,
		OnAdd: func(ctx context.Context) {
			root.AddChild("tar", root.NewPersistentInode(ctx, &tarFile{pieces: p}, fs.StableAttr{Mode: fuse.S_IFREG}), false)
		},
		MountOptions: fuse.MountOptions{DirectMountStrict: true, FsName: "dockchain", Name: "dockchain", MaxWrite: 512 << 10, MaxBackground: 64, Logger: quiet},
	})
	if err != nil {
		return fmt.Errorf("mounting FUSE: %w", err)
	}
	file, err := unix.Open(filepath.Join(at, "tar"), unix.O_RDONLY|unix.O_CLOEXEC, 0) // os.Open would add it to the poller
	if err := errors.Join(err, unix.Unmount(at, unix.MNT_DETACH)); err != nil {
		return fmt.Errorf("opening the FUSE file: %w", err)
	}
	return errors.Join(use(file), unix.Close(file))
}
