// Package seedtest provides the seeder of an offline node, for tests of other packages.
package seedtest

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/author/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/offline"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// OpenLogs returns the stores and logs of a new node.
func OpenLogs(t testing.TB) *authorlogtest.Logs {
	t.Helper()
	return authorlogtest.Open(t, authortest.OpenStores(t), authorlogtest.Config{})
}

// Services has the services of package seed.
type Services struct {
	Inventory *seed.Inventory
	*seed.Content
	*seed.Gates
	*seed.LocalImages
	*seed.Tars
	*seed.Seeder
}

// NewSeeder returns the services on l's stores.
func NewSeeder(t testing.TB, l *authorlogtest.Logs) (s Services) {
	t.Helper()
	var err error
	s.Inventory = seed.NewInventory()
	s.Content = seed.NewContent(seed.ContentDeps{
		Store: l.Store,
		Blobs: l.Blobs,
	}, authortest.DiscardLogger)
	s.Gates = seed.NewGates(seed.GatesDeps{
		Store:     l.Store,
		Blobs:     l.Blobs,
		Origins:   l.Transfers.Origins,
		Validator: l.Validator,
		Catalog:   l.Catalog,
		Inventory: s.Inventory,
		Content:   s.Content,
	})
	s.LocalImages, err = seed.OpenLocalImages(seed.LocalImagesDeps{
		Store:     l.Store,
		Blobs:     l.Blobs,
		Inventory: s.Inventory,
		Content:   s.Content,
		Gates:     s.Gates,
	}, authortest.DiscardLogger)
	if err != nil {
		t.Fatal(err)
	}
	s.Tars = seed.NewTars(t.TempDir(), seed.TarsDeps{
		Blobs: l.Blobs,
	})
	s.Seeder = seed.NewSeeder(seed.Links{}, seed.SeederDeps{
		Me:          l.Me,
		Store:       l.Store,
		Blobs:       l.Blobs,
		Ledger:      l.Ledger,
		Net:         offline.Network{},
		Swarm:       offline.Swarm{},
		Syncer:      l.Syncer,
		Validator:   l.Validator,
		Catalog:     l.Catalog,
		Inventory:   s.Inventory,
		Content:     s.Content,
		Gates:       s.Gates,
		LocalImages: s.LocalImages,
	}, authortest.DiscardLogger)
	return s
}

// AddOrigin records that blob d came from a registry with the given scope.
func AddOrigin(t testing.TB, l *authorlogtest.Logs, d digest.Digest, scope access.Scope) {
	t.Helper()
	origin := access.Origin{Source: access.FromRegistry, Scope: scope, Repository: "r.example/app"}
	must(t, l.Transfers.Origins.Add(d, origin))
}

// Node is an offline node that stores an image without any origin, as after a push.
type Node struct {
	Logs                    *authorlogtest.Logs
	Seeder                  Services
	Content                 map[digest.Digest][]byte // the blobs that Put has stored
	Manifest, Config, Layer image.Descriptor

	t testing.TB
}

// NewNode returns a Node on l's stores. Its layer repeats the word "secret".
func NewNode(t testing.TB, l *authorlogtest.Logs) *Node {
	t.Helper()
	n := &Node{Logs: l, Seeder: NewSeeder(t, l), Content: map[digest.Digest][]byte{}, t: t}
	n.Layer = n.Put(ocispec.MediaTypeImageLayer, bytes.Repeat([]byte("secret"), peers.MaxDirectLayer))
	n.Manifest, n.Config = n.PutManifest(n.Layer, n.Layer.Digest)
	return n
}

// Put stores a blob without an origin.
func (n *Node) Put(mediaType string, b []byte) image.Descriptor {
	n.t.Helper()
	d, err := n.Seeder.PutBytes(n.t.Context(), b)
	must(n.t, err)
	n.Content[d] = b
	return image.Descriptor{MediaType: mediaType, Digest: d, Size: int64(len(b))}
}

// PutManifest stores the manifest and config of an image with one layer.
func (n *Node) PutManifest(layer image.Descriptor, diffID digest.Digest) (manifest, config image.Descriptor) {
	config = n.Put(ocispec.MediaTypeImageConfig,
		fmt.Appendf(nil, `{"os":"linux","architecture":"amd64","rootfs":{"type":"layers","diff_ids":[%q]}}`, diffID))
	b := fmt.Appendf(nil, `{"schemaVersion":2,"config":%s,"layers":[%s]}`, peers.Encode(config), peers.Encode(layer))
	return n.Put(ocispec.MediaTypeImageManifest, b), config
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
