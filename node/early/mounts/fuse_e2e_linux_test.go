//go:build e2e

package mounts

import (
	"bytes"
	"errors"
	"os"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/dockchains/dockchain/internal/testenv"
)

func TestReadsWaitForNextServer(t *testing.T) {
	t.Parallel()
	testenv.Root(t)
	const size = 1 << 20
	fill := func(b byte) func([]byte, int64) (int, error) {
		return func(into []byte, _ int64) (int, error) { return copy(into, bytes.Repeat([]byte{b}, len(into))), nil }
	}
	var device *os.File
	first, err := withFUSE(t.TempDir(), size, fill('a'), func(file int) (err error) {
		device, _, err = newLoop(file, true)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	defer first.conn.Close()
	defer device.Close()
	got := make([]byte, 2)
	_, err = device.ReadAt(got[:1], 0)
	if err := errors.Join(err, first.pause(), first.conn.SetReadDeadline(time.Time{})); err != nil {
		t.Fatal(err)
	}
	read := make(chan error)
	go func() {
		_, err := device.ReadAt(got[1:], size*3/4)
		read <- err
	}()
	for n := 0; n <= 0; { // until the request waits in the kernel
		n, _ = unix.Poll([]unix.PollFd{{Fd: int32(first.conn.Fd()), Events: unix.POLLIN}}, -1)
	}
	serveTar(first.conn, size, fill('b'))
	if err := <-read; err != nil || string(got) != "ab" {
		t.Errorf("read %q, %v", got, err)
	}
}
