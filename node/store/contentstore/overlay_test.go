package contentstore

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store/blobs"
)

var (
	content  = bytes.Repeat([]byte("x"), MinSize)
	layer    = digest.FromBytes(content)
	manifest = digest.FromString("{}")
)

// A fixture starts with one layer in both stores.
type fixture struct {
	*Overlay
	t       *testing.T
	dropper *Dropper
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{t: t}
	own, err := blobs.Open(t.TempDir())
	f.must(err)
	f.Overlay = NewOverlay(filepath.Join(t.TempDir(), "later"), own, &kv.Mem{}, slog.New(slog.DiscardHandler))
	f.must(own.Put(t.Context(), layer, MinSize, bytes.NewReader(content)))
	f.write(manifest, []byte("{}"))
	f.write(layer, content)
	f.dropper = NewDropper(f.Overlay)
	t.Cleanup(f.dropper.Close)
	return f
}

func (f *fixture) must(errs ...error) {
	f.t.Helper()
	if err := errors.Join(errs...); err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) write(d digest.Digest, b []byte) {
	path, at := f.path(d), time.Now().Add(-time.Minute)
	f.must(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, b, 0o644), os.Chtimes(path, at, at))
}

func (f *fixture) drop() {
	f.must(f.dropper.Drop(f.t.Context(), map[digest.Digest][]digest.Digest{layer: {manifest}}, time.Now()))
}

func (f *fixture) rescue()         { f.must(f.dropper.Rescue(f.t.Context())) }
func (f *fixture) restore()        { f.must(f.Restore(f.t.Context(), layer)) }
func (f *fixture) prune()          { f.must(f.Prune(nil)) }
func (f *fixture) restart()        { f.Overlay = NewOverlay(f.dir, f.own, f.records, f.log) }
func (f *fixture) deleteLayer()    { f.must(os.Remove(f.path(layer))) }
func (f *fixture) deleteManifest() { f.must(os.Remove(f.path(manifest))) }
func (f *fixture) damage()         { f.write(layer, make([]byte, MinSize)) }

// location returns where the cache has the layer, and checks that all methods agree.
func (f *fixture) location() string {
	f.t.Helper()
	_, ownErr := f.own.Stat(layer)
	file, err := f.Open(layer)
	listed := false
	f.must(f.Walk(func(digest.Digest, int64) error { listed = true; return nil }))
	if s := f.Status(); listed != (err == nil) || (s.Bytes == MinSize) != (err == nil && ownErr != nil) {
		f.t.Errorf("Open: %v; listed: %t; status: %+v", err, listed, s)
	}
	if errors.Is(err, api.ErrNoBlob) {
		return "nowhere"
	}
	f.must(err, file.Close(), f.CheckPaced(f.t.Context(), layer, nil))
	if ownErr == nil {
		return "node"
	}
	return "containerd"
}

func TestLocation(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, want string
		steps      func(*fixture)
	}{
		{"dropped", "containerd", func(f *fixture) { f.drop(); f.rescue(); f.restart() }},
		{"restored", "node", func(f *fixture) { f.drop(); f.restore(); f.deleteLayer() }},
		{"leased", "node", func(f *fixture) { defer f.own.Lease()(); f.restore(); f.drop() }},
		{"discarded at once", "node", func(f *fixture) { f.deleteLayer(); f.drop() }},
		{"discarded late", "node", func(f *fixture) { f.drop(); f.rescue(); f.deleteLayer(); f.rescue() }},
		{"image removed", "nowhere", func(f *fixture) { f.drop(); f.deleteLayer(); f.deleteManifest(); f.rescue() }},
		{"pruned", "nowhere", func(f *fixture) { f.drop(); f.prune(); f.restart() }},
		{"pruned and discarded", "nowhere", func(f *fixture) { f.drop(); f.prune(); f.deleteLayer(); f.rescue() }},
		{"never linked", "nowhere", func(f *fixture) { f.must(f.own.Delete(layer)); f.restore() }},
		{"damaged before", "node", func(f *fixture) { f.damage(); f.drop() }},
		{"damaged after", "nowhere", func(f *fixture) { f.drop(); f.damage(); f.restore() }},
		{"replaced", "containerd", func(f *fixture) { f.drop(); f.damage(); f.restore(); f.write(layer, content) }},
		{"truncated", "nowhere", func(f *fixture) { f.drop(); f.write(layer, content[1:]) }},
		{"not a file", "node", func(f *fixture) { f.deleteLayer(); f.must(os.Mkdir(f.path(layer), 0o755)); f.drop() }},
		{"setting changed", "nowhere", func(f *fixture) { f.drop(); f.dir += "2"; f.restart() }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			tt.steps(f)
			if got := f.location(); got != tt.want {
				t.Errorf("the layer is at %q, want %q", got, tt.want)
			}
		})
	}
}

func TestRestoreRespectsQuota(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.drop()
	f.own.SetLimits(blobs.Limits{Quota: 1}, nil)
	if err := f.Restore(t.Context(), layer); !errors.Is(err, api.ErrStorageQuota) || f.location() != "containerd" {
		t.Errorf("Restore: %v; the layer is at %q", err, f.location())
	}
}

func TestStatusReportsProblems(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.drop()
	f.damage()
	if _, ok := errors.AsType[*DamagedError](f.CheckPaced(t.Context(), layer, nil)); !ok {
		t.Error("CheckPaced does not report the damage")
	}
	if s := f.Status(); *s != (api.ContainerdStatus{Damaged: 1}) {
		t.Errorf("with a damaged file: %+v", s)
	}
	f.must(os.RemoveAll(f.dir))
	if s := f.Status(); s.Damaged != 0 || s.Fault == "" {
		t.Errorf("without the folder: %+v", s)
	}
}

func TestDigestIsNotAPath(t *testing.T) {
	t.Parallel()
	if _, _, ok := newFixture(t).OpenUnknown(digest.Digest("sha256:../sha256/" + layer.Encoded())); ok {
		t.Error("OpenUnknown follows a path")
	}
}

func TestKeep(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.drop()
	f.must(f.Keep(t.Context(), layer))
	f.restart()
	if !f.IsKept(layer) || f.location() != "node" {
		t.Errorf("after a restart, the layer is at %q, and kept: %t", f.location(), f.IsKept(layer))
	}
	f.must(f.own.Delete(layer))
	if f.IsKept(layer) || f.location() != "nowhere" || f.Status().Damaged > 0 {
		t.Errorf("the mark counts as a copy or a link: %+v", f.Status())
	}
}

func TestForecast(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		mediaType string
		isStored  bool
		want      int64
	}{
		"compressed":     {"layer.tar+gzip", false, 3200},
		"plain":          {"layer.tar", false, 1700},
		"only to unpack": {"layer.tar+zstd", true, 2400},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := newFixture(t)
			if !c.isStored {
				f.deleteLayer()
			}
			f.Forecast.Add(manifest, manifest, []image.Descriptor{{MediaType: c.mediaType, Digest: layer, Size: 800}})
			if got := f.Forecast.writes[layer].bytes; got != c.want {
				t.Errorf("%s: %d bytes are expected, want %d", name, got, c.want)
			}
			time.Sleep(time.Hour)
			if !f.Forecast.Review([]digest.Digest{manifest}) || !f.Forecast.Review(nil) {
				t.Errorf("%s: containerd got no time to unpack", name)
			}
			time.Sleep(2 * minUnpackTime)
			if f.Forecast.Review(nil) || f.own.Usage().Expected != 0 || f.Suffices() != c.isStored {
				t.Errorf("%s: after the pull: %+v, %+v", name, f.own.Usage(), f.Status())
			}
		})
	}
}

func TestOldLayersShowThatContainerdKeepsThem(t *testing.T) {
	t.Parallel()
	for old, want := range map[digest.Digest]bool{manifest: false, layer: true} {
		f, at := newFixture(t), time.Now().Add(-time.Hour)
		f.must(os.Chtimes(f.path(old), at, at))
		f.dropper = NewDropper(f.Overlay)
		if got := f.dropper.KeepsLayers(); got != want {
			t.Errorf("KeepsLayers() = %t, want %t", got, want)
		}
		f.drop()
		f.deleteLayer()
		f.rescue()
		if f.dropper.KeepsLayers() {
			t.Error("a discarded layer changes nothing")
		}
	}
}
