package mounts

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// The requests of include/uapi/linux/fuse.h that a tarServer knows.
const (
	opForget      = 2
	opGetattr     = 3
	opOpen        = 14
	opRead        = 15
	opStatfs      = 17
	opRelease     = 18
	opInit        = 26
	opInterrupt   = 36
	opBatchForget = 42
)

const maxReadSize = 512 << 10

// A tarServer serves a FUSE file system that consists of one file, a layer's tar. Unlike the server of package fuse, it
// keeps no state about the connection, so the next process can continue with it.
type tarServer struct {
	conn *os.File // /dev/fuse
	size int64
	read func(into []byte, off int64) (int, error)
	done chan struct{}
}

// serveTar answers requests until the kernel closes conn, or pause is called. conn must not block.
func serveTar(conn *os.File, size int64, read func([]byte, int64) (int, error)) *tarServer {
	s := &tarServer{conn: conn, size: size, read: read, done: make(chan struct{})}
	go func() {
		defer close(s.done)
		var requests sync.WaitGroup
		defer requests.Wait()
		for buf := make([]byte, 16<<10); ; {
			n, err := conn.Read(buf)
			if err != nil {
				if !errors.Is(err, os.ErrDeadlineExceeded) {
					_ = conn.Close() // no loop device uses the file any more
				}
				return
			}
			request := bytes.Clone(buf[:n])
			requests.Go(func() {
				if reply := s.answer(request); reply != nil {
					_, _ = conn.Write(reply) // fails if the reader is gone
				}
			})
		}
	}()
	return s
}

// pause answers the requests that s has taken. Later ones wait in the kernel for as long as s.conn is open.
func (s *tarServer) pause() error {
	if err := s.conn.SetReadDeadline(time.Now()); err != nil {
		return err
	}
	<-s.done
	return nil
}

// answer returns the reply to a request, or nil if it gets none.
func (s *tarServer) answer(request []byte) []byte {
	var in fuse.ReadIn // the only request whose arguments matter
	_, _ = binary.Decode(append(request, make([]byte, binary.Size(in))...), binary.NativeEndian, &in)
	var out any = struct{}{}
	var errno unix.Errno
	switch in.Opcode {
	case opForget, opBatchForget, opInterrupt:
		return nil
	case opInit:
		out = fuse.InitOut{
			Major:               7,
			Minor:               28,
			Flags:               fuse.CAP_ASYNC_READ | fuse.CAP_MAX_PAGES,
			MaxReadAhead:        128 << 10,
			MaxBackground:       64,
			CongestionThreshold: 48,
			MaxPages:            uint16(maxReadSize / os.Getpagesize()),
		}
	case opGetattr:
		attr := fuse.Attr{Ino: 1, Nlink: 1, Mode: unix.S_IFREG | 0o400, Size: uint64(s.size)}
		out = fuse.AttrOut{AttrValid: 1 << 30, Attr: attr}
	case opOpen: // with flushes, a process that exits with the file open would wait for its own answer
		out = fuse.OpenOut{OpenFlags: fuse.FOPEN_NOFLUSH}
	case opStatfs:
		out = fuse.StatfsOut{}
	case opRelease:
	case opRead:
		data := make([]byte, min(in.Size, maxReadSize))
		if n, err := s.read(data, int64(in.Offset)); err == nil {
			out = data[:n]
		} else {
			errno = unix.EIO
		}
	default:
		errno = unix.ENOSYS
	}
	header := fuse.OutHeader{Unique: in.Unique, Status: -int32(errno)}
	header.Length = uint32(binary.Size(header) + binary.Size(out))
	reply, _ := binary.Append(make([]byte, 0, header.Length), binary.NativeEndian, header) // both have fixed sizes
	reply, _ = binary.Append(reply, binary.NativeEndian, out)
	return reply
}

// withFUSE mounts a FUSE file below dir, and passes its descriptor to use. The mount is detached at once, and is served
// for as long as a loop device holds the file open.
func withFUSE(dir string, size int64, read func([]byte, int64) (int, error), use func(file int) error) (*tarServer, error) {
	at := filepath.Join(dir, "tar")
	_ = unix.Unmount(at, unix.MNT_DETACH) // left over if the service was killed in this function
	if err := os.WriteFile(at, nil, 0o600); err != nil {
		return nil, err
	}
	conn, err := unix.Open("/dev/fuse", unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, fmt.Errorf("opening /dev/fuse: %w", err)
	}
	options := fmt.Sprintf("fd=%d,rootmode=%o,user_id=%d,group_id=%d,max_read=%d",
		conn, unix.S_IFREG, os.Geteuid(), os.Getegid(), maxReadSize)
	if err := unix.Mount("dockchain", at, "fuse.dockchain", unix.MS_NOSUID|unix.MS_NODEV, options); err != nil {
		return nil, errors.Join(fmt.Errorf("mounting FUSE: %w", err), unix.Close(conn))
	}
	s := serveTar(os.NewFile(uintptr(conn), "/dev/fuse"), size, read) // the poller accepts it only once it is mounted
	_, statErr := os.Stat(at)                                         // the kernel learns the size only now
	file, err := unix.Open(at, unix.O_RDONLY|unix.O_CLOEXEC, 0)       // os.Open would add it to the poller
	if err := errors.Join(statErr, err, unix.Unmount(at, unix.MNT_DETACH)); err != nil {
		return nil, fmt.Errorf("opening the FUSE file: %w", err)
	}
	return s, errors.Join(use(file), unix.Close(file))
}
