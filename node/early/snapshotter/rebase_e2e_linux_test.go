//go:build e2e

package snapshotter

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/containerd/containerd/v2/core/mount"
	"github.com/containerd/containerd/v2/core/snapshots"
	"github.com/containerd/containerd/v2/pkg/archive"
	"github.com/containerd/continuity/sysx"
	"github.com/containerd/errdefs"
	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/identity"

	"github.com/dockchains/dockchain/internal/testenv"
)

var testImage = [][]tar.Header{
	{
		{Name: "a/", Mode: 0o750, Uid: 1, PAXRecords: map[string]string{"SCHILY.xattr.user.k": "v"}},
		{Name: "b/", Mode: 0o700},
		{Name: "gone"},
	},
	{{Name: "a/x"}, {Name: "b/", Mode: 0o2770, Gid: 2}, {Name: ".wh.gone"}},
	{{Name: "a/.wh..wh..opq"}, {Name: "b/new/x"}, {Name: "gone/x"}, {Name: "c/x"}, {Name: "c/", Mode: 0o711, Uid: 3}},
}

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// A pull acts as containerd and as the mount service for testImage.
type pull struct {
	*Snapshotter
	t               *testing.T
	offered         string // for each layer, e if it can start early
	tars            [][]byte
	diffIDs, chains []digest.Digest
	refusals        atomic.Int32 // how many more calls of Admit find the layers unverified
}

func newPull(t *testing.T, offered string) *pull {
	testenv.Root(t)
	p := &pull{t: t, offered: offered}
	for _, headers := range testImage {
		var b bytes.Buffer
		w := tar.NewWriter(&b)
		for _, h := range headers {
			must(t, w.WriteHeader(&h))
		}
		must(t, w.Close())
		p.tars, p.diffIDs = append(p.tars, b.Bytes()), append(p.diffIDs, digest.FromBytes(b.Bytes()))
	}
	p.chains = identity.ChainIDs(slices.Clone(p.diffIDs))
	var err error
	p.Snapshotter, err = New(t.TempDir(), p, noTars{}, nil)
	must(t, err)
	t.Cleanup(func() { must(t, p.Close()) })
	return p
}

func (p *pull) Attach(_ context.Context, chain, _ string, lowers []string) (string, int64, bool) {
	i, dir := slices.Index(p.chains, digest.Digest(chain)), p.t.TempDir()
	p.extract(i, dir, lowers)
	return dir, 0, p.offered[i] == 'e'
}

type noTars struct{ Tars }

func (noTars) CheckCapacity() error { return errOrdinary }
func (noTars) Prune()               {}

func (p *pull) Admit([]string, Use) (bool, error) { return p.refusals.Add(-1) < 0, nil }

func (p *pull) extract(i int, dir string, lowers []string) {
	_, err := archive.Apply(p.t.Context(), dir, bytes.NewReader(p.tars[i]),
		archive.WithConvertWhiteout(archive.OverlayConvertWhiteout), archive.WithParents(lowers))
	must(p.t, err)
}

func (p *pull) labels(i int) snapshots.Opt {
	labels := map[string]string{chainLabel: p.chains[i].String(), diffIDLabel: p.diffIDs[i].String()}
	if i > 0 {
		labels[parentLabel] = p.chains[i-1].String()
	}
	return snapshots.WithLabels(labels)
}

func activeKey(i int) string { return fmt.Sprint("ns/1/", i) }

// committedKey returns the key that Prepare gives a link. Ordinary layers get the same here.
func committedKey(i int) string {
	if i < 0 {
		return ""
	}
	return activeKey(i) + " (early)"
}

// prepare returns the mounts of layer i, or nil if it is committed already.
func (p *pull) prepare(i int, parent string) []mount.Mount {
	mounts, err := p.Prepare(p.t.Context(), activeKey(i), parent, p.labels(i))
	if !errdefs.IsAlreadyExists(err) {
		must(p.t, err)
	}
	return mounts
}

// apply unpacks layer i as containerd 2.3 does, which ignores that mounts are read-only.
func (p *pull) apply(i int, mounts []mount.Mount) {
	for _, m := range mounts {
		dir, lowers := m.Source, []string(nil)
		for _, option := range m.Options {
			switch name, value, _ := strings.Cut(option, "="); name {
			case "upperdir":
				dir = value
			case "lowerdir":
				lowers = strings.Split(value, ":")
			}
		}
		p.extract(i, dir, lowers)
	}
}

func (p *pull) commit(i, parent int) error {
	onto := snapshots.WithParent(committedKey(parent))
	return p.Commit(p.t.Context(), committedKey(i), activeKey(i), p.labels(i), onto)
}

func (p *pull) inOrder() *pull {
	for i := range testImage {
		if mounts := p.prepare(i, committedKey(i-1)); mounts != nil {
			p.apply(i, mounts)
			must(p.t, p.commit(i, -1))
		}
	}
	return p
}

func (p *pull) inParallel() *pull {
	all := [][]mount.Mount{p.prepare(0, ""), p.prepare(1, ""), p.prepare(2, "")}
	for i, mounts := range slices.Backward(all) {
		p.apply(i, mounts)
	}
	for i, mounts := range all {
		if mounts != nil {
			must(p.t, p.commit(i, i-1))
		}
	}
	return p
}

// result describes the files of all layers, and says which layers are early and which ordinary.
func (p *pull) result() (files []string, kinds string) {
	layers, err := p.lowers(p.t.Context(), snapshots.Info{Parent: committedKey(2)})
	must(p.t, err)
	for _, l := range slices.Backward(layers) {
		kinds += map[bool]string{true: "e", false: "o"}[linkTarget(l.dir) != ""]
		must(p.t, filepath.Walk(l.dir+"/", func(path string, info os.FileInfo, err error) error {
			must(p.t, err)
			stat := info.Sys().(*syscall.Stat_t)
			xattrs, err := sysx.LListxattr(path)
			slices.Sort(xattrs)
			files = append(files, fmt.Sprintln(path[len(l.dir):], info.Mode(), stat.Uid, stat.Gid, xattrs))
			return err
		}))
	}
	return files, kinds
}

func TestMixedLayers(t *testing.T) {
	want, _ := newPull(t, "ooo").inOrder().result()
	for offered, parallel := range map[string]string{
		"eee": "eee", "eeo": "eeo", "eoe": "eoo", "eoo": "eoo", "oee": "ooo", "oeo": "ooo", "ooe": "ooo", "ooo": "ooo",
	} {
		pulls := map[*pull]string{newPull(t, offered).inOrder(): offered, newPull(t, offered).inParallel(): parallel}
		for p, wantKinds := range pulls {
			if files, kinds := p.result(); kinds != wantKinds || !slices.Equal(files, want) {
				t.Errorf("%s: got %s, want %s\n%s", offered, kinds, wantKinds, cmp.Diff(want, files))
			}
		}
	}
}

func TestParallelUnpackInheritsOnlyVerifiedDirs(t *testing.T) {
	p := newPull(t, "eeo")
	p.prepare(0, "")
	p.prepare(1, "")
	p.refusals.Store(4)
	p.apply(2, p.prepare(2, ""))
	if p.refusals.Load() >= 0 {
		t.Error("the unpack did not wait")
	}
	// The repair of a false layer cannot wait for the commit, which waits for that repair.
	must(t, p.Unpack(t.Context(), committedKey(0), bytes.NewReader(p.tars[0]), p.diffIDs[0]))
	must(t, p.Unpack(t.Context(), activeKey(1), bytes.NewReader(p.tars[1]), p.diffIDs[1]))
	must(t, p.commit(1, 0), p.commit(2, 1))
}

func TestRebaseRefusals(t *testing.T) {
	p := newPull(t, "eoo")
	p.prepare(0, "")
	p.apply(1, p.prepare(1, ""))
	p.prepare(2, "")
	_, err := p.Prepare(t.Context(), "old", "")
	must(t, err)
	p.refusals.Store(100)
	for want, err := range map[string]error{
		"not verified":       p.commit(1, 0),
		p.chains[0].String(): p.commit(1, -1),
		p.chains[1].String(): p.commit(2, 0),
		"needs containerd":   p.Commit(t.Context(), "new", "old", snapshots.WithParent(committedKey(0))),
	} {
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// A crash in createLink leaves a directory with the ID of the next snapshot.
func TestCrashWhileLinking(t *testing.T) {
	p := newPull(t, "eoo")
	p.prepare(0, "")
	must(t, p.Close(), os.MkdirAll(p.dirOf("2"), 0o700))
	var err error
	p.Snapshotter, err = New(p.root, p, noTars{}, nil)
	must(t, err)
	p.prepare(1, committedKey(0))
}
