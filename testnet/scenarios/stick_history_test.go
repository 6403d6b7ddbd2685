//go:build long

package scenarios

import (
	"flag"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

var stickSeeds = flag.Int("stick-seeds", 3, "number of histories of TestSticksAgreeWithOnlineNode")

// An author and a registry change their images at random, and an office writes a stick every month. The sticks reach
// a site late, twice, out of order, damaged or never. The office's verdicts at the newest imported stick are the model.
func TestSticksAgreeWithOnlineNode(t *testing.T) {
	t.Parallel()
	for seed := range uint64(*stickSeeds) {
		t.Run(fmt.Sprint(seed+1), func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				h := newStickHistory(t, seed+1)
				for range 4 {
					h.change()
					h.write()
				}
				h.enterSite()
				for range 7 {
					h.deliver(h.random.IntN(len(h.sticks)))
					h.check()
				}
			})
		})
	}
}

type stickHistory struct {
	t            *sim.T
	random       *rand.Rand
	net          *testnet.Net
	author       *testnet.Node
	office, site *testnet.Node
	origin       *fixture.Origin
	base         testnet.Blob // a layer that all images share

	images   uint64
	releases map[string]*testnet.Layout // by AUTHOR/app:TAG@DIGEST
	tags     []string                   // of the author
	upstream *testnet.Layout            // the image of the registry's tag
	sticks   []monthlyStick

	newestLog, newestTag int             // the newest stick whose log, or whose registry's image, has arrived whole
	arrived              map[string]bool // releases
	isWhole              map[int]bool    // sticks that were imported without damage, and with all their layers
}

type monthlyStick struct {
	dir       string
	isPartial bool            // it was written with --since
	carries   []string        // releases
	accepts   map[string]bool // the office's verdicts at that time
	upstream  *testnet.Layout
}

func newStickHistory(t *sim.T, seed uint64) *stickHistory {
	net := testnet.New(t, 2).Configure(func(_ int, cfg *node.Config) { cfg.Pull.Fresh = -1 }).Start().Connect()
	return &stickHistory{
		t: t, random: rand.New(rand.NewPCG(seed, 0)), net: net, author: net.Node(0), office: net.Node(1),
		origin: fixture.NewOrigin(t), base: fixture.GzipLayer(t, fixture.TarLayer(t, 20_000, "")),
		releases: map[string]*testnet.Layout{}, arrived: map[string]bool{}, isWhole: map[int]bool{}, newestLog: -1, newestTag: -1,
	}
}

func (h *stickHistory) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h *stickHistory) newImage() *testnet.Layout {
	h.images++
	return testnet.Image{Seed: h.images, Layers: []int64{3000}, Blobs: []testnet.Blob{h.base}}.Lay(h.t)
}

func (h *stickHistory) upstreamName() string { return h.origin.Host + "/org/app" }

// change makes one month's changes.
func (h *stickHistory) change() {
	time.Sleep(time.Minute)
	c := fixture.APIOf(h.author)
	for range 3 {
		switch n := h.random.IntN(6); {
		case n < 3 || len(h.tags) == 0:
			tag, l := fmt.Sprint("app:", h.random.IntN(3)), h.newImage()
			p := h.author.PublishLayout(tag, l)
			h.releases[p.Author+"/"+tag+"@"+p.Digest] = l
			if !slices.Contains(h.tags, p.Author+"/"+tag) {
				h.tags = append(h.tags, p.Author+"/"+tag)
			}
		case n == 3:
			_, tag, _ := strings.Cut(h.tags[h.random.IntN(len(h.tags))], "/")
			_, err := c.Revoke(h.t.Context(), api.RevokeRequest{Target: "me/" + tag})
			h.t.Logf("revoking %s: %v", tag, err) // it may be revoked already
		case n == 4:
			_, err := c.RotateKeys(h.t.Context())
			h.must(err)
		}
	}
	if h.upstream == nil || h.random.IntN(3) > 0 {
		h.upstream = h.newImage()
		h.origin.Push(h.upstream, "stable")
	}
	fixture.AwaitLogApplied(h.t, h.office, h.author)
}

func accepts(t *sim.T, n *testnet.Node, name string) bool {
	v, err := fixture.APIOf(n).Verify(t.Context(), name, nil)
	return err == nil && v.Verdict.Accepted
}

func (h *stickHistory) write() {
	s := monthlyStick{dir: h.t.TempDir(), accepts: map[string]bool{}, upstream: h.upstream}
	req := api.StickExportRequest{Export: "oci:" + s.dir, Targets: []api.StickTarget{{Name: h.upstreamName() + ":stable"}}}
	for _, tag := range h.tags {
		req.Targets = append(req.Targets, api.StickTarget{Name: tag})
	}
	if s.isPartial = len(h.sticks) > 0 && h.random.IntN(2) == 0; s.isPartial {
		req.Since = h.sticks[len(h.sticks)-1].dir
	}
	res, err := fixture.APIOf(h.office).ExportStick(h.t.Context(), req, nil)
	h.must(err)
	for i, img := range res.Images {
		isValid := i == 0 || accepts(h.t, h.office, req.Targets[i].Name)
		if isValid != (img.Error == "") {
			h.t.Fatalf("exporting %s: the error is %q, but the office accepts it: %t", img.Ref, img.Error, isValid)
		}
		if i > 0 && isValid {
			s.carries = append(s.carries, req.Targets[i].Name+"@"+img.Digest)
		}
	}
	for name := range h.releases {
		s.accepts[name] = accepts(h.t, h.office, name)
	}
	h.sticks = append(h.sticks, s)
}

func (h *stickHistory) enterSite() {
	h.author.Stop()
	h.office.Stop()
	h.origin.Server.Close()
	h.site = h.net.Add()
}

// damage returns a copy of a stick in which one file is missing, cut short or changed.
func (h *stickHistory) damage(dir string) (copied, file string) {
	copied = h.t.TempDir()
	h.must(os.CopyFS(copied, os.DirFS(dir)))
	var files []string
	h.must(fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files = append(files, name)
		}
		return err
	}))
	file = files[h.random.IntN(len(files))]
	path := filepath.Join(copied, file)
	b, err := os.ReadFile(path)
	h.must(err)
	switch h.random.IntN(3) {
	case 0:
		h.must(os.Remove(path))
		return copied, file
	case 1:
		b = b[:len(b)/2]
	default:
		b[len(b)/2] ^= 0x80
	}
	h.must(os.WriteFile(path, b, 0o600))
	return copied, file
}

func (h *stickHistory) deliver(month int) {
	s := h.sticks[month]
	dir, damaged := s.dir, ""
	if h.random.IntN(3) == 0 {
		dir, damaged = h.damage(dir)
	}
	res, err := fixture.APIOf(h.site).ImportStick(h.t.Context(), api.StickImportRequest{Source: "oci:" + dir}, nil)
	h.t.Logf("stick %d (partial: %t, damaged: %q): %+v, %v", month, s.isPartial, damaged, res, err)
	if damaged == "" {
		h.must(err)
	}
	if hasLog := len(res.Logs) > 0 && res.Logs[0].Error == ""; hasLog {
		h.newestLog = max(h.newestLog, month)
	} else if damaged == "" {
		h.t.Fatal("the log of an intact stick was not imported")
	}
	// The site may drop the layers of revoked and replaced images, which an older partial stick relies on.
	hasLayers := !s.isPartial || (h.isWhole[month-1] && month == h.newestLog)
	if damaged == "" && hasLayers {
		h.isWhole[month] = month == h.newestLog
		h.newestTag = max(h.newestTag, month)
		for _, name := range s.carries {
			h.arrived[name] = true
		}
	}
	if h.random.IntN(4) == 0 {
		h.site.Restart()
	}
}

func (h *stickHistory) check() {
	p := fixture.NewPuller(h.t, h.site)
	for name, l := range h.releases {
		isValid := h.newestLog >= 0 && h.sticks[h.newestLog].accepts[name]
		repo, _, _ := strings.Cut(name, ":")
		switch _, err := p.Try(name); {
		case !isValid && (err == nil || accepts(h.t, h.site, name)):
			h.t.Fatalf("the site accepts %s, which the office refused at stick %d", name, h.newestLog)
		case isValid && h.arrived[name] && err != nil:
			h.t.Fatalf("the site does not serve %s: %v", name, err)
		case isValid && h.arrived[name]:
			p.WantAllBlobs(repo, l)
		}
	}
	got, err := p.Try(h.upstreamName() + ":stable")
	if err != nil && h.newestTag < 0 {
		return
	}
	h.must(err)
	later := h.sticks[max(h.newestTag, 0):] // a damaged stick may have brought this image whole
	i := slices.IndexFunc(later, func(s monthlyStick) bool { return s.upstream.Root.Digest == got.Root.Digest })
	if i < 0 {
		h.t.Fatalf("the registry's tag is %s, which is older than stick %d", got.Root.Digest, h.newestTag)
	}
	p.WantAllBlobs(h.upstreamName(), later[i].upstream)
}
