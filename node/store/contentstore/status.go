package contentstore

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/dockchains/dockchain/node/api"
)

// Status returns the current state of containerd's store, or nil if none is configured.
func (o *Overlay) Status() *api.ContainerdStatus {
	if !o.IsEnabled() {
		return nil
	}
	s := api.ContainerdStatus{Discards: o.Forecast.Discards()}
	for _, size := range o.Linked() {
		s.Layers++
		s.Bytes += size
	}
	for d := range o.damaged.All() {
		if info, err := os.Lstat(o.path(d)); err == nil && o.isDamaged(d, info) {
			s.Damaged++
		}
	}
	if err := o.checkReadable(); err != nil {
		s.Fault = err.Error()
	}
	return &s
}

// Suffices reports whether pulled layers stay available without copies of the node's own.
func (o *Overlay) Suffices() bool {
	return o.Forecast.SharesDisk() && !o.Forecast.Discards() && o.checkReadable() == nil
}

// checkReadable tries to open one of containerd's blobs. Their modes depend on containerd's umask.
func (o *Overlay) checkReadable() error {
	dir, err := os.Open(filepath.Join(o.dir, "blobs", "sha256"))
	if err != nil {
		return err
	}
	defer dir.Close()
	names, err := dir.Readdirnames(1)
	if errors.Is(err, io.EOF) {
		return nil
	}
	if err != nil {
		return err
	}
	f, err := os.Open(filepath.Join(dir.Name(), names[0]))
	if errors.Is(err, fs.ErrNotExist) { // containerd has just deleted it
		return nil
	}
	if err != nil {
		return err
	}
	return f.Close()
}
