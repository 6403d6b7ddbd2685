package lazypull

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/release/documents"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/reputation"
)

// A fakeNetwork connects one node of a fixture to the others by pipes.
type fakeNetwork struct {
	f    *fixture
	self peer.ID
}

func (w fakeNetwork) others() []*testNode {
	w.f.mu.Lock()
	defer w.f.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(w.f.nodes), func(n *testNode) bool { return n.id == w.self })
}

func (w fakeNetwork) node(id string) *testNode {
	all := w.others()
	return all[slices.IndexFunc(all, func(n *testNode) bool { return n.id.String() == id })]
}

// EachPeer visits the holders last, because a search ends once it has found enough of them.
func (w fakeNetwork) EachPeer(_ context.Context, _ []byte, f func(peer.ID), _ func() bool) {
	for _, n := range slices.Backward(w.others()) {
		f(n.id)
	}
}

func (w fakeNetwork) OpenBeside(_ context.Context, id string) (net.Conn, error) {
	n := w.node(id)
	if n.offline.Load() {
		return nil, api.ErrOffline
	}
	client, server := net.Pipe()
	go func() {
		if _, err := io.ReadFull(server, make([]byte, 1)); err == nil { // StreamMagic
			n.starter.ServeStream(w.self, server)
		}
	}()
	return fakeConn{client, n}, nil
}

// A fakeConn fails while its remote node is offline.
type fakeConn struct {
	net.Conn
	to *testNode
}

func (c fakeConn) Write(b []byte) (int, error) {
	if c.to.offline.Load() {
		return 0, api.ErrOffline
	}
	return c.Conn.Write(b)
}

func (w fakeNetwork) Ban(id string)                    { w.node(id).banned.Store(true) }
func (fakeNetwork) Penalize(peer.ID, reputation.Event) {}

func (w fakeNetwork) Reward(p peer.ID, _ int64, _ time.Duration) {
	w.node(p.String()).piecesSent.Add(1)
}

// A fakeCatalog describes a fixture's release, its signed indexes and the user's trust policy.
type fakeCatalog struct{ f *fixture }

func (c fakeCatalog) AuthorSuffices(string, ledger.AuthorID) bool { return !c.f.needsOthers }
func (c fakeCatalog) Trusts(ledger.AuthorID) bool                 { return c.f.trusted }

func (fakeCatalog) RefOf(author ledger.AuthorID, repo, _ string) string {
	return string(author) + "/" + repo
}

func (fakeCatalog) ParseTarget(name string) (authorlog.Target, error) {
	name, _, _ = strings.Cut(name, "@")
	author, repo, _ := strings.Cut(name, "/")
	return authorlog.Target{Author: ledger.AuthorID(author), Ref: image.Ref{Repo: repo}}, nil
}

func (c fakeCatalog) previewed(_ context.Context, name string, _ digest.Digest) (fetch.Previewed, bool) {
	author, repo, _ := strings.Cut(name, "/")
	l := c.f.layer
	blob := image.TorrentBlob{Digest: digest.FromBytes(l.blob), Size: int64(len(l.blob)), Infohash: l.infohash()}
	return fetch.Previewed{
		Author:  ledger.AuthorID(author),
		Release: &ledger.Release{Repo: repo, Size: c.f.size, Infohash: l.infohash()},
		Blobs:   []image.TorrentBlob{blob},
	}, true
}

func (c fakeCatalog) Of(*documents.Kind, ledger.AuthorID, digest.Digest) (*documents.Signed, error) {
	if c.f.unsigned {
		return nil, nil
	}
	return new(documents.Signed), nil
}

func (c fakeCatalog) Get(context.Context, documents.Signed, string) ([]byte, error) {
	l, blob := c.f.layer, digest.FromBytes(c.f.layer.blob)
	var doc documents.Indexes
	if l.index != nil {
		doc.Layers = map[digest.Digest]digest.Digest{blob: digest.FromBytes(l.index)}
	}
	if blob != l.diffID() {
		doc.Tars = map[digest.Digest]documents.SignedTar{
			blob: {Digest: l.diffID(), Size: int64(len(l.tar)), Infohash: l.infohash()},
		}
	}
	return peers.Encode(doc), nil
}

// A fakeSeeder serves all blobs of a node. A holder repeats the author's metadata, even if that is wrong.
type fakeSeeder struct{ n *testNode }

func (s fakeSeeder) ReadBlob(d digest.Digest, _ int64) ([]byte, error) {
	return os.ReadFile(s.n.blobs.Path(d))
}

func (s fakeSeeder) ReadDocument(_ context.Context, d image.Descriptor) ([]byte, error) {
	return s.ReadBlob(d.Digest, d.Size)
}

func (fakeSeeder) RecordUpload(peer.ID, digest.Digest) {}

func (fakeSeeder) MayGive(peer.ID, digest.Digest) bool { return true }

func (s fakeSeeder) CacheBytes(ctx context.Context, b []byte) (digest.Digest, error) {
	d := digest.FromBytes(b)
	return d, s.n.blobs.Put(ctx, d, int64(len(b)), bytes.NewReader(b))
}

func (s fakeSeeder) Origins(_ context.Context, _ string, d digest.Digest) []access.Origin {
	if _, err := s.n.blobs.Stat(d); err != nil || s.n.f.thirdParty {
		return nil
	}
	return []access.Origin{{Source: access.FromRelease, Scope: access.Public}}
}

func (s fakeSeeder) KnownLayer(digest.Digest) (store.Torrent, error) {
	return store.Torrent{Info: s.n.f.layer.info}, nil
}

func (s fakeSeeder) IndexOf(ctx context.Context, d digest.Digest) ([]byte, error) {
	l := s.n.f.layerOf(d)
	if s.n.holder {
		return l.index, nil
	}
	return layerindex.Build(ctx, bytes.NewReader(l.tar), int64(len(l.tar)))
}

func (s fakeSeeder) TarOf(_ context.Context, d digest.Digest) (*seed.Tar, error) {
	l := s.n.f.layerOf(d)
	return &seed.Tar{Digest: l.diffID(), Size: int64(len(l.tar)), Index: l.index, Info: l.info}, nil
}

func (s fakeSeeder) CompressionOf(d digest.Digest) (layerindex.Compression, int64, error) {
	b, err := s.ReadBlob(d, 0)
	format, _ := layerindex.Detect(bufio.NewReader(bytes.NewReader(b)))
	return format, int64(len(b)), err
}

func (fakeSeeder) SavedTar(digest.Digest) (*seed.Tar, bool) { return nil, false }

func (fakeSeeder) TarFile(digest.Digest) string { return "" }
func (fakeSeeder) PruneTars()                   {}

// A fakeFetcher blocks each fetch until the test sends its result.
type fakeFetcher chan error

func (f fakeFetcher) Fetch(ctx context.Context, _ api.FetchRequest, _ pull.Options) (api.Fetched, error) {
	select {
	case err := <-f:
		return api.Fetched{}, err
	case <-ctx.Done():
		return api.Fetched{}, ctx.Err()
	}
}

func (fakeFetcher) Open(context.Context, pull.Blob, pull.Options) (transfers.Content, error) {
	return nil, api.ErrNotFound
}

func (s fakeSeeder) ReleaseGate([]image.TorrentBlob) *access.Gate {
	if s.n.f.unproven {
		return access.NewGate(s.n.blobs)
	}
	return access.NewGate(s.n.blobs, s.Origins)
}

func (s fakeSeeder) TarFrom(ctx context.Context, d digest.Digest, _ int64, _ io.Reader) (*seed.Tar, error) {
	return s.TarOf(ctx, d)
}

func (fakeCatalog) CheckPull(_ access.Requester, name string) (transfers.Approver, bool) {
	return nil, strings.HasSuffix(name, "/signed")
}

// A fakeUpstream is a cache in a site to which all nodes of the fixture belong.
type fakeUpstream struct {
	fakeNetwork
	fetcher fakeFetcher
}

func (u fakeUpstream) own() *testNode { return fakeNetwork{f: u.f}.node(u.self.String()) }

func (u fakeUpstream) CacheBlob(ctx context.Context, _ access.Requester, _ string, d digest.Digest) error {
	if slices.Contains(u.f.inRegistry, d) {
		u.own().put(image.MediaTypeDockerLayer, u.f.layerOf(d).blob)
		return nil
	}
	_, err := u.fetcher.Fetch(ctx, api.FetchRequest{}, pull.Options{})
	return err
}

func (u fakeUpstream) MembersWith(_ context.Context, _ access.Requester, _ string, d digest.Digest) (all []peer.ID, _ error) {
	for _, n := range u.others() {
		if _, err := n.blobs.Stat(d); err == nil && n.holder && !n.banned.Load() {
			all = append(all, n.id)
		}
	}
	if _, err := u.own().blobs.Stat(d); err == nil && d == u.f.withheld {
		return nil, access.ErrWithheld
	}
	return all, u.f.accessError
}

func (fakeUpstream) OpenArrival(context.Context, image.Descriptor) (io.ReadCloser, error) {
	return nil, api.ErrNotFound
}

func (fakeUpstream) Arrivals() <-chan image.Descriptor            { return nil }
func (u fakeUpstream) MayServeMember(peer.ID, digest.Digest) bool { return !u.f.strangers }
func (u fakeUpstream) MayRelay(peer.ID, digest.Digest, digest.Digest) bool {
	return u.f.relays
}
func (u fakeUpstream) BanMember(id peer.ID) { u.Ban(id.String()) }

func (fakeUpstream) BeforePieces(digest.Digest, bool) error { return nil }

func (u fakeUpstream) OpenForMember(_ context.Context, member peer.ID, d digest.Digest) (*os.File, error) {
	return fakeNetwork{u.f, member}.node(u.self.String()).blobs.Open(d)
}
