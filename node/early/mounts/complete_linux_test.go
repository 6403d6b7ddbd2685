package mounts

import (
	"errors"
	"syscall"
	"testing"

	"github.com/dockchains/dockchain/node/early/snapshotter"
)

func TestAdmitStaleLayer(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		settleErr, checkErr error
		ok, fails           bool
	}{
		"waits for the rebuild":   {},
		"runs on a full disk":     {settleErr: syscall.ENOSPC, ok: true},
		"starts on a full disk":   {settleErr: syscall.ENOSPC, checkErr: syscall.ENOSPC, ok: true},
		"waits for the unpack":    {checkErr: errSharedInodes},
		"never shares its inodes": {settleErr: syscall.ENOSPC, checkErr: errSharedInodes, fails: true},
	} {
		l := newCompleteLayer()
		l.mounted, l.isStale, l.settleErr = true, true, tt.settleErr
		c := &completeLayers{layers: map[string]*layer{l.ID: l}, checkErr: tt.checkErr}
		ok, _, err := c.admit([]string{l.filesDir("")}, snapshotter.Use{})
		if ok != tt.ok || (err != nil) != tt.fails || l.isAwaited != (!ok && err == nil) {
			t.Errorf("%s: got %t, %v; awaited: %t", name, ok, err, l.isAwaited)
		}
		if err := c.CheckCapacity(); err != tt.checkErr {
			t.Errorf("%s: a new layer gets %v", name, err)
		}
	}
}

func TestUnpackNeedsSpace(t *testing.T) {
	t.Parallel()
	tar := snapshotter.Tar{Path: t.TempDir()}
	tar.Size = 1 << 62
	if err := unpackIfRefused(t.Context(), nil, "", tar, syscall.EINVAL, nil); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("got %v", err)
	}
}
