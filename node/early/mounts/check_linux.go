package mounts

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/dockchains/dockchain/node/early/mountpaths"
	"github.com/dockchains/dockchain/node/image/layerindex"
)

var errSharedInodes = errors.New("overlayfs cannot keep the inode numbers of layers apart, which needs a 64-bit kernel")

// Check returns an error if this machine cannot mount layers. It mounts tiny test layers as a service in the state
// directory dir would, because the kernel version does not tell which features are available. dir need not exist.
func Check(dir string) error {
	if os.Geteuid() != 0 {
		return fmt.Errorf("%w: it needs root, and podman without root cannot use the mounts", ErrCannot)
	}
	for device, lacks := range map[string]string{"/dev/fuse": "FUSE", "/dev/loop-control": "loop devices"} {
		f, err := os.OpenFile(device, os.O_RDWR, 0)
		if err != nil {
			return fmt.Errorf("%w: it has no %s: %w", ErrCannot, lacks, err)
		}
		_ = f.Close() // nothing was written
	}
	for unix.Access(dir, unix.W_OK) != nil && dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
	}
	err := tryMounts(dir)
	if isDiskFull(err) { // stored layers need no space
		err = tryMounts(os.TempDir())
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrCannot, err)
	}
	return nil
}

func isDiskFull(err error) bool { return errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT) }

// tryMounts mounts an overlay of an arriving layer and a complete one, whose files are on the disk of dir.
func tryMounts(dir string) error {
	files, err := os.MkdirTemp(dir, "dockchain-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(files)
	at, err := os.MkdirTemp("", "dockchain-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(at)
	for _, name := range []string{"/early", "/whole"} {
		if err := errors.Join(writeTestLayer(files, name), os.Mkdir(at+name, 0o700)); err != nil {
			return err
		}
		defer unmount(at + name)
	}
	err = mountLoops(storedImage{files + "/early.erofs", 0}, files+"/early.tar", nil, at+"/early")
	if err == nil {
		_, err = mountComplete(storedImage{files + "/whole.erofs", layerindex.Slots - 1}, files+"/whole.tar", nil, at+"/whole")
	}
	if err != nil {
		return fmt.Errorf("it needs EROFS with blocks of 512 bytes, as in Linux 6.4 and later: %w", err)
	}
	options := fmt.Sprintf("lowerdir=%s/early:%[1]s/whole,%s", at, mountpaths.Xino)
	if err := unix.Mount("overlay", at, "overlay", unix.MS_RDONLY, options); err != nil {
		return fmt.Errorf("mounting overlayfs: %w", err)
	}
	defer unix.Unmount(at, unix.MNT_DETACH)
	for _, name := range []string{"/early", "/whole"} {
		if got, err := os.ReadFile(at + name); string(got) != name {
			return errors.Join(errors.New("a mounted test file has the wrong content"), err)
		}
	}
	if hasSeveralDevices(at) {
		return errSharedInodes
	}
	return nil
}

// writeTestLayer writes NAME.tar and NAME.erofs to dir. The layer has one file, which contains its name.
func writeTestLayer(dir, name string) error {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	_ = w.WriteHeader(&tar.Header{Name: name, Size: int64(len(name)), Mode: 0o644}) // writing to a buffer cannot fail
	_, _ = w.Write([]byte(name))
	_ = w.Close()
	index, size, err := layerindex.BuildFrom(context.Background(), bytes.NewReader(b.Bytes()))
	if err != nil {
		return err
	}
	tree, err := layerindex.Parse(index, size)
	if err != nil {
		return err
	}
	path := filepath.Join(dir, name)
	return errors.Join(writeTree(path+".erofs", tree), os.WriteFile(path+".tar", b.Bytes(), 0o600))
}

// hasSeveralDevices reports whether the overlay at root has layers on several file systems, and lacks [mountpaths.Xino].
// Only its directories have its own device then, so the first other file decides.
func hasSeveralDevices(root string) bool {
	devices := map[uint64]bool{}
	_ = filepath.Walk(root, func(_ string, info os.FileInfo, err error) error {
		if err != nil {
			return nil // a container has just deleted the file, or has ended
		}
		devices[uint64(info.Sys().(*syscall.Stat_t).Dev)] = true
		if !info.IsDir() {
			return filepath.SkipAll
		}
		return nil
	})
	return len(devices) > 1
}
