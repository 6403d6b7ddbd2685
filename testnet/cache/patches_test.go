package cache

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image/patch"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

const (
	programSize = 1_200_000
	// smallUpdate is more than a program's patch needs on the link, and much less than its list would.
	smallUpdate = programSize / 8
	slowLink    = 500_000
)

// program returns noise in which an address in every 100 bytes moves with the version, so that no chunks are equal.
func program(seed, version byte) []byte {
	b := make([]byte, programSize)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(b)
	for i := 0; i < len(b); i += 100 {
		b[i] = 0xe8
		binary.LittleEndian.PutUint32(b[i+1:], uint32(0x400000+i+16*int(version)))
	}
	return b
}

func gzipLayers(contents ...[]byte) (spec testnet.Image) {
	for _, content := range contents {
		var b bytes.Buffer
		w, _ := gzip.NewWriterLevel(&b, gzip.NoCompression)
		_, _ = w.Write(content)
		_ = w.Close()
		layer := testnet.Blob{MediaType: ocispec.MediaTypeImageLayerGzip, Data: b.Bytes(), DiffID: digest.FromBytes(content)}
		spec.Blobs = append(spec.Blobs, layer)
	}
	return spec
}

func (x *team) program(version byte) *world.Image {
	return x.w.Load(gzipLayers(program(1, version)).Lay(x.t))
}

func patchFiles(m *world.Member, img *world.Image) []string {
	files, _ := filepath.Glob(filepath.Join(m.Config.Home, "chunks", "patches", fixture.LargestBlob(img.Layout).Encoded()+"-*"))
	return files
}

func awaitPatch(t *sim.T, m *world.Member, img *world.Image) {
	t.Helper()
	testnet.Await(t, "the patch", func() bool { return len(patchFiles(m, img)) > 0 })
}

func patchesMade(m *world.Member) int { return len(m.Logged("tried to make a patch")) }

// release publishes a version of the program, and waits until the keeper has the patch to it.
func (x *team) release(version byte) (*world.Publication, *world.Image) {
	x.t.Helper()
	img := x.program(version)
	p := x.publish(x.laptop, fmt.Sprint("app:", version), img)
	if version > 1 {
		awaitPatch(x.t, x.server, img)
	}
	return p, img
}

func (x *team) slowUser(has *world.Publication) *world.Member {
	user := x.w.Site(1, world.NoSecret)[0]
	x.fetch(user, has)
	user.LimitLink(slowLink)
	return user
}

// wantCost fetches p, and checks the bytes that arrive over the user's link.
func (x *team) wantCost(user *world.Member, p *world.Publication, img *world.Image, least, most int64) {
	x.t.Helper()
	before := user.Host.BytesReceived()
	got := x.fetch(user, p)
	if n := user.Host.BytesReceived() - before; n < least || n > most || got.BytesFromPeers > n || got.BytesFromDisk+n < img.Size() {
		x.t.Errorf("%s costs %d bytes, want %d to %d; it reports %d from peers and %d from the disk",
			p.Name, n, least, most, got.BytesFromPeers, got.BytesFromDisk)
	}
	user.Skopeo().Pull(p.Name).WantImage(img)
}

func TestPatchesOfReleases(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		first, _ := x.release(1)
		user, follower, skipper := x.slowUser(first), x.slowUser(first), x.slowUser(first)
		second, img2 := x.release(2)
		x.laptop.Stop()
		x.wantCost(user, second, img2, 0, smallUpdate)

		x.server.Stop()
		x.wantCost(follower, second, img2, 0, smallUpdate)
		if n := patchesMade(user) + patchesMade(follower); n > 0 {
			t.Errorf("users have made %d patches, and not passed one on", n)
		}

		x.server.Start()
		x.laptop.Start()
		third, img3 := x.release(3)
		x.wantCost(skipper, third, img3, 0, 2*smallUpdate)
		if n := patchesMade(x.server); n != 2 {
			t.Errorf("the keeper has made %d patches, want those of the chain", n)
		}
	})
}

func TestAuthorMakesPatchesOnlyForReaders(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2, world.NoSecret)
		author, reader := site[0], site[1]
		publish := func(version byte) *world.Image {
			return author.PublishImage(fmt.Sprint("app:", version), w.Load(gzipLayers(program(1, version)).Lay(t)).Layout)
		}
		publish(1)
		second := publish(2)
		time.Sleep(time.Minute)
		if n := patchesMade(author); n > 0 {
			t.Errorf("an author without readers has made %d patches", n)
		}
		reader.Pull(second.Name).WantImage(second)
		awaitPatch(t, author, publish(3))
	})
}

func TestNoPatchIsMadeDuringUpload(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		x.release(1)
		img := x.program(2)
		x.publish(x.laptop, "app:2", img)
		x.laptop.LimitLink(slowLink / 10)
		x.publish(x.laptop, "app:other", x.image(programSize))
		if n := patchesMade(x.laptop) + patchesMade(x.server); n > 0 {
			t.Errorf("%d patches were made while publish waited", n)
		}
		awaitPatch(t, x.server, img)
	})
}

// getsPatch asks holder for the patch from base to img by both requests, as a node that claims to have the base.
func getsPatch(t *sim.T, asker, holder *world.Member, author, repo string, base, img *world.Image) (isOffered, isSent bool) {
	t.Helper()
	host, to := asker.Node.Primary().Host, holder.Node.Primary().Host.ID()
	from, target := fixture.LargestBlob(base.Layout), fixture.LargestBlob(img.Layout)
	scope := fmt.Sprintf(`"repo":%q`, repo)
	if author != "" {
		scope = fmt.Sprintf(`"author":%q,%s`, author, scope)
	}
	query := fmt.Appendf(nil, `{%s,"format":%q,"target":%q,"bases":[%q]}`, scope, patch.Format, target, from)
	offer, _ := host.Request(t.Context(), to, "patch", query)

	path := patchFiles(holder, img)[0]
	hash := path[strings.LastIndexByte(path, '-')+1:]
	wanted := fmt.Appendf(nil, `{%s,"base":%q,"target":%q,"hash":"sha256:%s","offset":0,"length":100}`, scope, from, target, hash)
	c, err := host.DialStream(t.Context(), to)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	_ = c.SetDeadline(time.Now().Add(time.Second))
	_, _ = c.Write(append(binary.BigEndian.AppendUint32(fmt.Appendf(nil, "dcnbz%s\nP", target), uint32(len(wanted))), wanted...))
	answer, _ := io.ReadAll(io.LimitReader(c, 100))
	return bytes.Contains(offer, []byte(from)), bytes.Contains(answer, []byte(patch.Format))
}
