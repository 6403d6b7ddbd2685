package mounts

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"
)

const (
	blockSize    = 512 // of a tar
	loopMajor    = 7
	loopChangeFD = 0x4C06 // LOOP_CHANGE_FD in linux/loop.h
)

// openLoop opens loop device n. It creates the device file if udev has not, as in a container.
func openLoop(n int) (*os.File, error) {
	path := "/dev/loop" + strconv.Itoa(n)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		_ = unix.Mknod(path, unix.S_IFBLK|0o600, int(unix.Mkdev(loopMajor, uint32(n)))) // may race with udev
	}
	return os.Open(path)
}

// newLoop attaches file to a free read-only loop device, and returns the device and its number. The kernel detaches
// the device once it is neither open nor mounted. If direct is true, the device uses direct I/O, so that data is not
// cached twice.
func newLoop(file int, direct bool) (device *os.File, n int, err error) {
	control, err := os.OpenFile("/dev/loop-control", os.O_RDWR, 0)
	if err != nil {
		return nil, 0, err
	}
	defer control.Close()
	cfg := unix.LoopConfig{Fd: uint32(file), Size: blockSize}
	if cfg.Info.Flags = unix.LO_FLAGS_READ_ONLY | unix.LO_FLAGS_AUTOCLEAR; direct { // avoids double caching
		cfg.Info.Flags |= unix.LO_FLAGS_DIRECT_IO
	}
	for range 100 { // another process may claim the free device first
		if n, err = unix.IoctlRetInt(int(control.Fd()), unix.LOOP_CTL_GET_FREE); err != nil {
			break
		}
		if device, err = openLoop(n); err != nil {
			break
		}
		if err = unix.IoctlLoopConfigure(int(device.Fd()), &cfg); err == nil {
			return device, n, nil
		}
		if _ = device.Close(); !errors.Is(err, unix.EBUSY) {
			break
		}
	}
	return nil, 0, fmt.Errorf("making a loop device: %w", err)
}

// growLoop gives a loop device the present size of its file.
func growLoop(device *os.File) error {
	return unix.IoctlSetInt(int(device.Fd()), unix.LOOP_SET_CAPACITY, 0)
}

// changeLoop replaces the backing file of loop device n with a file of the same size. Containers may keep reading
// meanwhile.
func changeLoop(n, file int) error {
	device, err := openLoop(n)
	if err != nil {
		return err
	}
	defer device.Close()
	if err := unix.IoctlSetInt(int(device.Fd()), loopChangeFD, file); err != nil {
		return fmt.Errorf("changing the file under %s: %w", device.Name(), err)
	}
	return nil
}

// mountEROFS mounts the EROFS file image on the directory at. tar is the descriptor of the archive that holds the
// files' content, and the result is the number of its loop device. The mount is nodev and nosuid. That does not affect
// containers, which see the flags of their overlayfs mount.
func mountEROFS(image storedImage, tar int, direct bool, at string) (loop int, err error) {
	names, err := image.open(true)
	if err != nil {
		return 0, err
	}
	defer names.Close()
	data, loop, err := newLoop(tar, direct)
	if err != nil {
		return 0, err
	}
	defer data.Close()
	return loop, mountDevices(names.Name(), data.Name(), at)
}

func mountDevices(image, tar, at string) error {
	options := "device=" + tar + selinuxOption("/")
	if err := unix.Mount(image, at, "erofs", unix.MS_RDONLY|unix.MS_NODEV|unix.MS_NOSUID, options); err != nil {
		return fmt.Errorf("mounting EROFS: %w", err)
	}
	return nil
}

// selinuxOption returns the mount option that labels a layer's files as readable for containers. It is empty unless
// the system in root has an SELinux policy that knows the label.
func selinuxOption(root string) string {
	const label = "system_u:object_r:container_ro_file_t:s0"
	f, err := os.OpenFile(filepath.Join(root, "sys/fs/selinux/context"), os.O_RDWR, 0)
	if err != nil {
		return ""
	}
	defer f.Close()
	_, noPolicy := os.Stat(filepath.Join(root, "sys/fs/selinux/class/file"))
	if _, err := f.WriteString(label); err != nil || noPolicy != nil { // see security_check_context(3)
		return ""
	}
	return ",context=" + strconv.Quote(label)
}

func isMounted(at string) bool {
	var s unix.Statfs_t
	return unix.Statfs(at, &s) == nil && uint32(s.Type) == unix.EROFS_SUPER_MAGIC_V1
}

// unmount lazily unmounts a layer, if it is mounted. Running containers keep access to it until they exit.
func unmount(at string) error {
	if !isMounted(at) {
		return nil
	}
	return unix.Unmount(at, unix.MNT_DETACH)
}
