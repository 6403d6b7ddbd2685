//go:build e2e

package early

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"unsafe"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"golang.org/x/sys/unix"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/early/mountpaths"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/debianimages"
)

// A mounted image equals the one that containerd unpacks. To repeat a seed:
//
//	DOCKCHAIN_NIGHTLY=1 go test -tags e2e ./testnet/e2e/early -run 'TestEqualSeeds/sid/^17$'
func TestEqualSeedsDirect(t *testing.T)   { compareSeeds(t, smallSectors) }
func TestEqualSeedsBuffered(t *testing.T) { compareSeeds(t, largeSectors) }

// The six real images stay mounted, and equal the unpacked ones.
func TestEqualImagesDirect(t *testing.T)   { compareImages(t, smallSectors) }
func TestEqualImagesBuffered(t *testing.T) { compareImages(t, largeSectors) }

func compareSeeds(t *testing.T, sectorSize int) {
	t.Parallel()
	dirs, isInside := sandbox.EnterWith(t, sandbox.Sid, func() []string { return []string{newDisk(t)} })
	if !isInside {
		return
	}
	l := newStackLab(t, dirs[0], sectorSize)
	seeds := make([]uint64, 500)
	for i := range seeds {
		seeds[i] = uint64(i + 1)
	}
	for _, seed := range testenv.Sample(t, seeds, 12) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			l.compareSeed(t, seed)
		})
	}
}

func (l *stackLab) compareSeed(t *testing.T, seed uint64) {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0)), isWild: seed%3 != 0}
	unpacked, verified := l.newStack(t, "overlayfs"), l.newStack(t, mountpaths.SnapshotterName)
	var layers []layerFile
	var entries []string
	defer func() {
		if t.Failed() {
			t.Log("the layers, lowest first:", strings.Join(entries, "\n"))
		}
	}()
	for n, refused := 1+g.IntN(5), 0; len(layers) < n; {
		f := g.layer(t)
		switch err := unpacked.pull(f); {
		case err == nil:
			layers, entries = append(layers, f), append(entries, g.String())
			must(t, verified.pull(f))
		case refused == 100:
			t.Fatal(err)
		default:
			refused++
		}
	}
	uses := []string{asContainer, asView, asBuildInput}
	verified.wantEqual("verified", unpacked, uses...)
	isExact := !slices.ContainsFunc(verified.layerDirs(), isUnpacked)
	if !isExact && !g.isWild {
		t.Error("an ordinary layer was unpacked")
	}

	early := l.newStack(t, mountpaths.SnapshotterName)
	for _, f := range layers {
		early.startEarly(f)
		if !isExact { // the next layer may wait for it
			f.arrive(t)
		}
	}
	if isExact {
		early.wantEqual("arriving", unpacked, uses...)
		for _, f := range layers {
			f.arrive(t)
		}
	}
	dirs := early.layerDirs()
	testnet.Await(t, "complete layers", func() bool { return !slices.ContainsFunc(dirs, l.isArriving) })
	early.wantEqual("arrived", unpacked, uses...)
}

func (s *stack) wantEqual(state string, unpacked *stack, uses ...string) {
	for _, use := range uses {
		t, what, got, want := s.t, state+" "+use, s.mount(use), unpacked.mount(use)
		listTree(t, got).want(t, what, listTree(t, want))
		listDiff(t, got).want(t, what+", diff", listDiff(t, want))
		listCopy(t, got).want(t, what+", copy", listCopy(t, want))
		if use == asContainer {
			listChanged(t, got).want(t, what+", changed", listChanged(t, want))
		}
	}
}

func compareImages(t *testing.T, sectorSize int) {
	t.Parallel()
	dirs, isInside := sandbox.EnterWith(t, sandbox.Sid, func() []string {
		images, err := debianimages.Build(t.Context(), t.TempDir(), t.Logf)
		must(t, err)
		return []string{newDisk(t), images}
	})
	if !isInside {
		return
	}
	l := newStackLab(t, dirs[0], sectorSize)
	for _, name := range debianimages.Names() {
		t.Run(name, func(t *testing.T) {
			unpacked, mounted := l.newStack(t, "overlayfs"), l.newStack(t, mountpaths.SnapshotterName)
			for _, f := range layersOf(t, filepath.Join(dirs[1], name)) {
				must(t, unpacked.pull(f), mounted.pull(f))
			}
			if slices.ContainsFunc(mounted.layerDirs(), isUnpacked) {
				t.Error("a layer was unpacked")
			}
			mounted.wantEqual("verified", unpacked, asView)
		})
	}
}

// layersOf returns the layers of the image in an OCI layout.
func layersOf(t *testing.T, layout string) (all []layerFile) {
	var lists struct{ Manifests, Layers []ocispec.Descriptor }
	read := func(path string) {
		b, err := os.ReadFile(path)
		must(t, err, json.Unmarshal(b, &lists))
	}
	blobs := layout + "/blobs/sha256/"
	read(layout + "/index.json")
	read(blobs + lists.Manifests[0].Digest.Encoded())
	for _, d := range lists.Layers {
		all = append(all, layerFile{d, blobs + d.Digest.Encoded()})
	}
	return all
}

// A complete layer can be read with O_DIRECT. Once its tar is synced, reads leave nothing in the tar's page cache.
func TestCachedOnce(t *testing.T) {
	t.Parallel()
	dirs, isInside := sandbox.EnterWith(t, sandbox.Sid, func() []string { return []string{newDisk(t)} })
	if !isInside {
		return
	}
	s := newStackLab(t, dirs[0], smallSectors).newStack(t, mountpaths.SnapshotterName)
	must(t, s.pull(tarLayer(t, file("model", data(1)))))
	model := s.mount(asContainer) + "/model"
	direct, err := os.OpenFile(model, syscall.O_DIRECT, 0)
	must(t, err)
	defer direct.Close()
	aligned, err := unix.Mmap(-1, 0, 1<<20, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON)
	must(t, err)
	if _, err := direct.Read(aligned); !slices.Equal(aligned, data(1)) {
		t.Errorf("O_DIRECT reads other bytes: %v", err)
	}
	testnet.Await(t, "a cold read that bypasses the tar's cache", func() bool {
		must(t, unix.Fadvise(int(direct.Fd()), 0, 0, unix.FADV_DONTNEED))
		if b, err := os.ReadFile(model); !slices.Equal(b, data(1)) {
			t.Fatalf("the file has other bytes: %v", err)
		}
		return !isCached(t, tarFiles()[0])
	})
}

// isCached reports whether the page cache has any of the first MiB of a file.
func isCached(t *testing.T, path string) bool {
	f, err := os.Open(path)
	must(t, err)
	defer f.Close()
	m, err := unix.Mmap(int(f.Fd()), 0, 1<<20, unix.PROT_READ, unix.MAP_SHARED)
	must(t, err)
	defer unix.Munmap(m)
	pages := make([]byte, len(m)/os.Getpagesize())
	_, _, errno := unix.Syscall(unix.SYS_MINCORE, uintptr(unsafe.Pointer(&m[0])), 1<<20, uintptr(unsafe.Pointer(&pages[0])))
	return errno != 0 || slices.Contains(pages, 1)
}
