package mounts

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// maxReadAhead limits the read-ahead in a complete layer, in bytes. Newer kernels give a loop device megabytes, which they
// would read around each page that a starting program touches.
const maxReadAhead = 512 << 10

// mountComplete mounts a tar that is never replaced. It prefers loop devices with direct I/O, with which data is cached
// once and files can be opened with O_DIRECT. Otherwise it mounts the files themselves, which needs Linux 6.12.
//
// Direct I/O would wait until a new tar is on the disk. Such a tar comes with a buffered loop device; else that is nil.
// The result is the path of that device if it awaits useDirectIO.
func mountComplete(image storedImage, tar string, buffered *os.File, at string) (string, error) {
	if err := os.MkdirAll(at, 0o700); err != nil {
		return "", err
	}
	if !allowsDirectIO(image.path) {
		if err := mountFiles(image, tar, at); err == nil {
			return "", nil
		}
		return "", mountLoops(image, tar, buffered, at)
	}
	if err := mountLoops(image, tar, buffered, at); err != nil { // max_loop may limit the devices
		return "", mountFiles(image, tar, at)
	}
	if buffered == nil {
		return "", nil
	}
	return buffered.Name(), nil
}

func mountFiles(image storedImage, tar, at string) error {
	names, err := image.open(false)
	if err != nil {
		return err
	}
	defer names.Close()
	return mountDevices(names.Name(), tar, at)
}

// mountLoops mounts a tar through loop devices. data is the tar's device, or nil for a new one with direct I/O.
func mountLoops(image storedImage, tar string, data *os.File, at string) error {
	names, err := image.open(true)
	if err != nil {
		return err
	}
	defer names.Close()
	if data == nil {
		data, err = loopOn(tar, true)
		if err != nil {
			return err
		}
		defer data.Close()
	}
	if err := growLoop(data); err != nil {
		return err
	}
	if blocks, _ := unix.IoctlGetInt(int(names.Fd()), unix.BLKRAGET); blocks > maxReadAhead/blockSize {
		_ = unix.IoctlSetInt(int(names.Fd()), unix.BLKRASET, maxReadAhead/blockSize) // it only saves time
	}
	return mountDevices(names.Name(), data.Name(), at)
}

// loopOn is newLoop for the file at path. With direct I/O, it empties that file's page cache.
func loopOn(path string, direct bool) (*os.File, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	device, _, err := newLoop(int(f.Fd()), direct)
	if direct {
		_ = dropCache(f) // at worst, the kernel evicts the pages later
	}
	return device, err
}

// useDirectIO makes the loop device at path bypass the page cache of its file, and empties that cache. The file
// must be synced.
func useDirectIO(path string, file *os.File) error {
	device, err := os.Open(path)
	if err != nil {
		return err
	}
	defer device.Close()
	// The device may have gone to another file since.
	status, err := unix.IoctlLoopGetStatus64(int(device.Fd()))
	var stat unix.Stat_t
	if err := errors.Join(err, unix.Fstat(int(file.Fd()), &stat)); err != nil {
		return err
	}
	if status.Inode != stat.Ino || status.Device != uint64(stat.Dev) {
		return fmt.Errorf("%s has another file", path)
	}
	if err := unix.IoctlSetInt(int(device.Fd()), unix.LOOP_SET_DIRECT_IO, 1); err != nil {
		return err
	}
	return dropCache(file)
}

func dropCache(f *os.File) error { return unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED) }

// allowsDirectIO reports whether the disk of the synced file at path can read a block of a tar directly. One with sectors
// of 4 KiB cannot.
func allowsDirectIO(path string) bool {
	f, err := os.OpenFile(path, os.O_RDONLY|unix.O_DIRECT, 0)
	if err != nil {
		return false
	}
	defer f.Close()
	aligned, err := unix.Mmap(-1, 0, blockSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON)
	if err != nil {
		return false
	}
	_, err = f.ReadAt(aligned, blockSize)
	return errors.Join(err, unix.Munmap(aligned)) == nil
}
