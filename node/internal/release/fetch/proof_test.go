package images

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/author/authorlog"
	"github.com/dockchains/dockchain/node/internal/author/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/network/peers"
	"github.com/dockchains/dockchain/node/internal/nodetest"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func addOrigin(t testing.TB, s *Seeder, d digest.Digest, scope access.Scope) {
	t.Helper()
	must(t, s.deps.Origins.Add(d, access.Origin{Source: access.FromRegistry, Scope: scope, Repository: "r.example/app"}))
}

// listingNode is an offline node that stores an image without any origin, as after a push.
type listingNode struct {
	*Fetcher
	t                       *testing.T
	seeder                  *Seeder
	content                 map[digest.Digest][]byte
	manifest, config, layer image.Descriptor
}

func newListingNode(t *testing.T) *listingNode {
	t.Helper()
	l := authorlogtest.Open(t, nodetest.OpenStores(t), authorlogtest.Config{})
	n := &listingNode{t: t, seeder: newTestSeeder(t, l), content: map[digest.Digest][]byte{}}
	n.Fetcher = NewFetcher(FetcherDeps{
		Me:        l.Me,
		Blobs:     l.Blobs,
		Ledger:    l.Ledger,
		Catalog:   l.Catalog,
		Transfers: l.Transfers,
		Blocks:    l.Validator.Blocks,
		Seeder:    n.seeder,
	}, nodetest.DiscardLogger)
	t.Cleanup(n.Stop)
	n.layer = n.put(ocispec.MediaTypeImageLayer, bytes.Repeat([]byte("secret"), peers.MaxDirectLayer))
	n.manifest, n.config = n.putManifest(n.layer, n.layer.Digest)
	return n
}

func (n *listingNode) put(mediaType string, b []byte) image.Descriptor {
	n.t.Helper()
	d, err := n.seeder.PutBytes(n.t.Context(), b)
	must(n.t, err)
	n.content[d] = b
	return image.Descriptor{MediaType: mediaType, Digest: d, Size: int64(len(b))}
}

func (n *listingNode) putManifest(layer image.Descriptor, diffID digest.Digest) (manifest, config image.Descriptor) {
	config = n.put(ocispec.MediaTypeImageConfig,
		fmt.Appendf(nil, `{"os":"linux","architecture":"amd64","rootfs":{"type":"layers","diff_ids":[%q]}}`, diffID))
	b := fmt.Appendf(nil, `{"schemaVersion":2,"config":%s,"layers":[%s]}`, peers.Encode(config), peers.Encode(layer))
	return n.put(ocispec.MediaTypeImageManifest, b), config
}

// release returns a release of the image, by an author who knows only the digest and size of the blob lacking.
func (n *listingNode) release(lacking digest.Digest) (*Candidate, *DerivedTorrents) {
	n.t.Helper()
	img, err := image.Walk(n.t.Context(), n.manifest, n.seeder.ReadDocument)
	must(n.t, err)
	d, err := n.seeder.DeriveTorrents(n.t.Context(), img, nil, nil)
	must(n.t, err)
	for i, b := range d.Map.Blobs {
		if b.Digest == lacking {
			d.Map.Blobs[i].Infohash = strings.Repeat("1", 40)
		}
	}
	r := releaseOf(PublishRequest{}, image.Ref{Repo: "app", Tag: "1"}, img, d, n.put("", d.Map.Encode()).Digest, time.Now())
	return &Candidate{NamedImage: NamedImage{Author: n.deps.Me.ID, Release: &r}}, d
}

// pull makes c's manifests known under the name "app".
func (n *listingNode) pull(c *Candidate) error {
	s, err := n.readPreview(n.t.Context(), authorlog.Target{}, c)
	if err == nil {
		n.previews.add(s).names["app"] = true
	}
	return err
}

// readOnArrival reports whether a reader that waits for the layer gets it once somebody else stores it.
func (n *listingNode) readOnArrival(open func() (io.ReadCloser, error)) bool {
	must(n.t, n.deps.Blobs.Delete(n.layer.Digest))
	r, err := open()
	must(n.t, err)
	defer r.Close()
	n.put("", n.content[n.layer.Digest])
	partial := n.deps.Transfers.PartialBlobs.Acquire(n.layer.Digest, n.layer.Size)
	defer n.deps.Transfers.PartialBlobs.Release(partial)
	partial.MarkComplete()
	b, _ := io.ReadAll(r)
	return len(b) > 0
}

// A release opens a stored blob only if the blob is public or the author knows its infohash.
func TestListedBlobNeedsProof(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	for way, opens := range map[string]func(*listingNode, *Candidate, *DerivedTorrents) bool{
		"config in a preview": func(n *listingNode, c *Candidate, _ *DerivedTorrents) bool { return n.pull(c) == nil },
		"config in the contents": func(n *listingNode, c *Candidate, _ *DerivedTorrents) bool {
			reader := ContentsReader{deps: ContentsReaderDeps{Seeder: n.seeder}}
			_, err := reader.documentsOf(c.Release, metainfo.Infohash{}).get(ctx, n.config)
			return err == nil
		},
		"stored layer": func(n *listingNode, c *Candidate, _ *DerivedTorrents) bool {
			must(n.t, n.pull(c))
			r, err := n.OpenReleased(ctx, self, "app", n.layer.Digest, true)
			return err == nil && r.Close() == nil
		},
		"arriving layer": func(n *listingNode, c *Candidate, _ *DerivedTorrents) bool {
			must(n.t, n.pull(c))
			return n.readOnArrival(func() (io.ReadCloser, error) {
				return n.OpenReleased(ctx, self, "app", n.layer.Digest, true)
			})
		},
		"mounted layer": func(n *listingNode, c *Candidate, _ *DerivedTorrents) bool {
			must(n.t, n.pull(c))
			_, ok := n.Previewed(ctx, "app", n.manifest.Digest)
			return ok
		},
		"exported layer": func(n *listingNode, c *Candidate, d *DerivedTorrents) bool {
			export := n.newStreamingExport(ctx, FetchRequest{Load: true}, c, nil)
			export.Start(d.Map)
			defer export.Abort(ErrExportAborted)
			return n.readOnArrival(func() (io.ReadCloser, error) { return export.Arrive(n.layer.Digest) })
		},
		"layer in the image torrent": func(n *listingNode, c *Candidate, d *DerivedTorrents) bool {
			dl := &download{fetcher: n.Fetcher}
			must(n.t, dl.prefill(ctx, n.seeder.gateOf(c.Release), d.Info))
			b, err := os.ReadFile(dl.partialPath())
			must(n.t, errors.Join(err, os.Remove(dl.partialPath())))
			return bytes.Contains(b, []byte("secret"))
		},
	} {
		t.Run(way, func(t *testing.T) {
			t.Parallel()
			n := newListingNode(t)
			blob := n.layer.Digest
			if strings.HasPrefix(way, "config") {
				blob = n.config.Digest
			}
			check := func(what string, lacking digest.Digest, want bool) {
				c, d := n.release(lacking)
				n.previews.byKey = cache.New[string, *preview](1)
				if got := opens(n, c, d); got != want {
					t.Errorf("%s: opens = %v, want %v", what, got, want)
				}
			}
			check("pushed", blob, false)
			check("proven", "", true)
			for _, scope := range []access.Scope{access.ClientLogin, access.NodeLogin, access.Intranet, access.Public} {
				addOrigin(t, n.seeder, blob, scope)
				check(access.Origin{Scope: scope}.String(), blob, scope == access.Public)
			}
		})
	}
}

// A manifest may list a foreign layer, which is in no torrent map.
func TestExportOmitsUnlistedBlob(t *testing.T) {
	t.Parallel()
	n := newListingNode(t)
	c, d := n.release("")
	if _, err := n.exportSource(t.Context(), c, d.Map).Stat(n.put("", []byte("foreign")).Digest); !errdefs.IsNotFound(err) {
		t.Errorf("got %v, want not found", err)
	}
}

func TestPrivateReleaseIsNotForServedMachines(t *testing.T) {
	t.Parallel()
	n := newListingNode(t)
	origins, err := access.LoadOrigins(n.seeder.deps.Store.Upstream(), true)
	must(t, err)
	n.seeder.deps.Origins, n.deps.Transfers.Origins = origins, origins
	c, _ := n.release("")
	must(t, n.pull(c))
	for role, want := range map[access.Role]bool{access.User: true, access.Served: false, access.Guest: false} {
		r, err := n.OpenReleased(t.Context(), access.As(role), "app", n.layer.Digest, true)
		if got := err == nil && r.Close() == nil; got != want {
			t.Errorf("role %d: opens = %v, want %v", role, got, want)
		}
	}
}

func TestPrivateParentIndexMustBeDownloaded(t *testing.T) {
	t.Parallel()
	n := newListingNode(t)
	c, _ := n.release("")
	index := n.put("", image.IndexJSON(n.manifest, nil))
	c.Author, c.Share = "another", &ledger.Share{Index: &ledger.Descriptor{Digest: index.Digest, Size: index.Size}}
	if err := n.fetchParentIndex(t.Context(), c, nil); !errors.Is(err, errdefs.ErrOffline) {
		t.Errorf("got %v, want a download", err)
	}
	addOrigin(t, n.seeder, index.Digest, access.Public)
	must(t, n.fetchParentIndex(t.Context(), c, nil))
}

func TestReleaseDoesNotResumePrivateDownload(t *testing.T) {
	t.Parallel()
	n := newListingNode(t)
	for scope, want := range map[access.Scope]bool{access.NodeLogin: false, access.Public: true} {
		d := digest.FromString(fmt.Sprint(scope))
		must(t, n.deps.Transfers.Origins.AddToPartial(d, access.Origin{Source: access.FromRegistry, Scope: scope}))
		must(t, os.WriteFile(n.deps.Blobs.Partial(d), []byte("secret"), 0o600))
		must(t, n.deps.Transfers.ClaimForRelease(d))
		if _, err := os.Stat(n.deps.Blobs.Partial(d)); (err == nil) != want {
			t.Errorf("scope %d: %v, want kept = %v", scope, err, want)
		}
	}
}

func TestLocalExportOmitsForeignLayer(t *testing.T) {
	t.Parallel()
	n := newListingNode(t)
	n.layer.MediaType = "application/vnd.docker.image.rootfs.foreign.diff.tar.gzip"
	root, config := n.putManifest(n.layer, n.layer.Digest)
	n.deps.Exporters = map[string]Exporter{
		"oci": func(_ context.Context, _ image.Descriptor, src Source, _, _, _ string, _ func(string, int64, int64)) error {
			if _, err := src.Stat(n.layer.Digest); err == nil {
				t.Error("the private layer is exported")
			}
			_, err := src.Stat(config.Digest)
			return err
		},
	}
	c, _ := n.release("")
	_, err := ExportLocal(t.Context(), n.Fetcher, FetchRequest{Export: "oci:dir"}, c.NamedImage, root, nil)
	must(t, err)
}
