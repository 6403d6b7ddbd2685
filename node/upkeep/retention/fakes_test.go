package retention

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/cache/seeders"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/publish"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A fakeImage is a one-layer image and everything that the lower layers know about it.
type fakeImage struct {
	index.Record    // Author is empty for an image of another registry
	name            string
	infohash        metainfo.Infohash
	manifest, layer []byte

	dead      bool  // nobody sends it
	rejection error // from the validator
	untrusted bool  // the user's rules reject it
	removed   bool  // by the user
	shared    bool  // by the user
	pushed    bool  // to the local registry
	mounted   bool  // by podman
	pulling   bool  // by a client
	sharers   []authorlog.Sharer
	holders   int // number of peers that have it
}

func (img *fakeImage) root() image.Descriptor {
	return image.Descriptor{MediaType: manifestType, Digest: img.Digest, Size: int64(len(img.manifest))}
}

func (img *fakeImage) blobs() []digest.Digest {
	return []digest.Digest{img.Digest, digest.FromBytes(img.layer), digest.FromString(emptyConfig)}
}

// The fakes are views of one testNode. Those that implement only some methods embed a nil value for the others, so
// an unexpected call panics.

type fakeStore struct{ n *testNode }

func (s fakeStore) AllHeld() (all []store.Held, _ error) {
	for _, img := range s.n.inventory.All() {
		all = append(all, img.Record)
	}
	return all, nil
}

func (s fakeStore) ReleasesOf(infohash string) ([]store.ReleaseAt, error) {
	img := s.n.find(infohash)
	if img.Author == "" {
		return nil, nil
	}
	return []store.ReleaseAt{{Author: img.Author, Index: img.Index}}, nil
}

func (s fakeStore) SharedImages(_ int, visit func(string, []ledger.AuthorID)) error {
	for _, img := range s.n.images {
		var by []ledger.AuthorID
		for _, sharer := range img.sharers {
			by = append(by, sharer.Author)
		}
		visit(img.Infohash, by)
	}
	return nil
}

func (fakeStore) DeleteHeld(string) error                      { return nil }
func (fakeStore) AllTorrents() ([]store.Torrent, error)        { return nil, nil }
func (fakeStore) DeleteTorrents(...store.Torrent) error        { return nil }
func (fakeStore) Proposed() ([]publish.ProposedRelease, error) { return nil, nil }

func (fakeStore) ReleasesOfDigest(digest.Digest) ([]store.ReleaseAt, error) { return nil, nil }
func (fakeStore) Prefetch(ledger.AuthorID, digest.Digest, string) func()    { return func() {} }

func (fakeStore) Referenced(func(digest.Digest) bool) (map[digest.Digest][]digest.Digest, error) {
	return nil, nil
}

// fakeCatalog knows two authors, "me" and "alice", and trusts alice.
type fakeCatalog struct {
	catalog
	n *testNode
}

func (fakeCatalog) Normalize(text string) string          { return text }
func (fakeCatalog) HostedName(name string) (string, bool) { return name, false }

func (fakeCatalog) IsTrusted(ledger.AuthorID) bool { return false }

func (fakeCatalog) FollowMoves(t authorlog.Target) (authorlog.Target, error) { return t, nil }
func (c fakeCatalog) MovedTarget(s string) (authorlog.Target, error)         { return c.ParseTarget(s) }
func (c fakeCatalog) Trusts(id ledger.AuthorID) (bool, error)                { return id == c.n.alice.ID, nil }

func (c fakeCatalog) ResolveAuthor(name string) (ledger.AuthorID, error) {
	switch name {
	case "me":
		return me, nil
	case "alice":
		return c.n.alice.ID, nil
	}
	return "", api.ErrNoAlias
}

func (c fakeCatalog) NameOf(id ledger.AuthorID) string {
	if id == c.n.alice.ID {
		return "alice"
	}
	return string(id)
}

func (c fakeCatalog) RefOf(id ledger.AuthorID, repo, tag string) string {
	return c.NameOf(id) + "/" + repo + ":" + tag
}

func (c fakeCatalog) ParseTarget(s string) (t authorlog.Target, err error) {
	t.Text = s
	if m, err := metainfo.ParseMagnet(s); err == nil {
		t.Magnet = &m
		return t, nil
	}
	if t.Ref, err = image.ParseRef(s); err != nil {
		return t, err
	}
	t.Author, err = c.ResolveAuthor(t.Ref.Author)
	return t, err
}

func (c fakeCatalog) LocalRecords(_ context.Context, t authorlog.Target) ([]index.Record, error) {
	if img := c.n.find(t.Text); img.Digest != "" {
		return []index.Record{img.Record}, nil
	}
	return nil, nil
}

func (c fakeCatalog) Releases(_ context.Context, t authorlog.Target) (all []authorlog.Release, _ error) {
	for _, img := range slices.Backward(c.n.images) {
		if img.Author != "" && (img.Infohash == t.Infohash() || img.Digest == t.Ref.Digest) {
			all = append(all, authorlog.Release{Record: img.Record, IsCurrent: c.n.find(img.name) == img})
		}
	}
	return all, nil
}

func (c fakeCatalog) RecordAt(_ context.Context, at store.ReleaseAt) (index.Record, error) {
	return c.n.images[at.Index].Record, nil
}

func (c fakeCatalog) Newest(
	_ context.Context, id ledger.AuthorID, repo string, match func(string) bool,
) (index.Record, error) {
	for _, img := range slices.Backward(c.n.images) {
		if img.Author == id && img.Repo == repo && match(img.Tag) {
			return img.Record, nil
		}
	}
	return index.Record{}, api.ErrNotFound
}

func (c fakeCatalog) Of(key string) ([]authorlog.Sharer, int, error) {
	return c.n.find(key).sharers, 0, nil
}

func (fakeCatalog) ParseUpstreamRef(text string) (upstream.Ref, bool, error) {
	if strings.HasPrefix(text, "postgres") {
		text = registryHost + "/library/" + text
	}
	ref, err := upstream.ParseRef(text)
	return ref, err == nil && isThirdPartyKey(text), nil
}

func (c fakeCatalog) Find(_ context.Context, t authorlog.Target) (*fetch.Candidate, error) {
	var found fetch.Candidate
	found.Release = &ledger.Release{Size: c.n.find(t.Text).Size}
	return &found, nil
}

// fakePolicy is the validator and the user's rules.
type fakePolicy struct{ n *testNode }

func (p fakePolicy) Revocations() int { return 0 }

func (p fakePolicy) Rejection(_ context.Context, ih metainfo.Infohash) error {
	return p.n.find(ih.String()).rejection
}

func (p fakePolicy) MayServe(ctx context.Context, ih metainfo.Infohash) bool {
	return p.Rejection(ctx, ih) == nil
}

var errUntrusted = errors.New("no trusted signature")

func (p fakePolicy) CheckRelease(target string) fetch.Approve {
	return func(context.Context, fetch.Subject) (*ledger.Reason, error) {
		if p.n.find(target).untrusted {
			return nil, errUntrusted
		}
		return &ledger.Reason{OK: true}, nil
	}
}

type fakeSeeder struct {
	collectorContent
	collectorSeeder
	pinnerSeeder
	n *testNode
}

func (fakeSeeder) Unseed(context.Context, metainfo.Infohash, *seed.LocalImage) {}

func (fakeSeeder) LookupName(string) string            { return "" }
func (fakeSeeder) NamesOf(string) ([]string, error)    { return nil, nil }
func (fakeSeeder) RemoveNames(...string) error         { return nil }
func (fakeSeeder) PruneNames() error                   { return nil }
func (fakeSeeder) TouchAt(digest.Digest, time.Time)    {}
func (fakeSeeder) DeleteAccessTime(digest.Digest)      {}
func (fakeSeeder) DeleteRecord(*seed.LocalImage) error { return nil }
func (s fakeSeeder) IsRemoved(infohash string) bool    { return s.n.find(infohash).removed }

func (fakeSeeder) LastAccess(_ digest.Digest, otherwise time.Time) time.Time { return otherwise }

func (fakeSeeder) ListedLinkTo(ih metainfo.Infohash, _ ledger.AuthorID, _ string, _ int64) metainfo.Magnet {
	return metainfo.Magnet{Infohash: ih}
}

func (fakeSeeder) HasPlatform(context.Context, metainfo.Infohash, string) bool  { return true }
func (fakeSeeder) IsSubsetIntact(context.Context, metainfo.Infohash) bool       { return true }
func (fakeSeeder) OwnRelease(context.Context, metainfo.Infohash) *ledger.Proved { return nil }

func (s fakeSeeder) IsIntact(_ context.Context, ih metainfo.Infohash, _ *seed.LocalImage) bool {
	return s.n.hasLayer(s.n.find(ih.String()))
}

func (s fakeSeeder) ReadBlob(d digest.Digest, _ int64) ([]byte, error) {
	if _, err := s.n.blobs.Stat(d); err != nil {
		return nil, err
	}
	return os.ReadFile(s.n.blobs.Path(d))
}

func (s fakeSeeder) UseLocal(ih metainfo.Infohash) (*seed.LocalImage, bool) {
	return s.n.inventory.Use(ih, time.Now())
}

func (s fakeSeeder) Unregister(_ context.Context, ih metainfo.Infohash) error {
	s.n.inventory.Remove(ih)
	return nil
}

func (s fakeSeeder) MarkRemoved(infohash string) error {
	s.n.find(infohash).removed = true
	return nil
}

func (s fakeSeeder) MountedBlobs() (all []digest.Digest, _ error) {
	for _, img := range s.n.images {
		if img.mounted {
			all = append(all, digest.FromBytes(img.layer))
		}
	}
	return all, nil
}

// fakeMirror is the pull-through cache and the registry behind it.
type fakeMirror struct {
	upstreamCache
	n *testNode
}

func (fakeMirror) IsThirdParty(name string) bool   { return strings.HasPrefix(name, registryHost+"/") }
func (fakeMirror) Forget(string, digest.Digest)    {}
func (m fakeMirror) IsShared(infohash string) bool { return m.n.find(infohash).shared }

func (fakeMirror) Cached(upstream.Ref) (pulled.TagRecord, bool) { return pulled.TagRecord{}, false }

func (m fakeMirror) CachedTag(ref upstream.Ref) (pulled.TagRecord, bool) { return m.Cached(ref) }

func (m fakeMirror) Recent(_ context.Context, ref upstream.Ref, _ time.Duration) (pulled.TagRecord, error) {
	m.n.tagChecks.Add(1)
	return pulled.TagRecord{Root: m.n.find(ref.String()).root(), Checked: time.Now()}, m.n.registryErr
}

func (m fakeMirror) SharedAs(infohash string) ([]string, error) {
	if img := m.n.find(infohash); img.shared {
		return []string{img.name}, nil
	}
	return nil, nil
}

func (m fakeMirror) Unshare(_ context.Context, name string) error {
	m.n.find(name).shared = false
	return nil
}

// fakeRegistry is the local registry and its clients.
type fakeRegistry struct{ n *testNode }

func (r fakeRegistry) IsPulling(root digest.Digest) bool { return r.n.find(root.String()).pulling }
func (r fakeRegistry) HasActiveClients() bool            { return r.n.busy.Load() }
func (r fakeRegistry) IsBusy(int) bool                   { return r.n.busy.Load() }

func (r fakeRegistry) LeasedImages(time.Duration) (roots []digest.Digest) {
	for _, img := range r.n.images {
		if img.pulling {
			roots = append(roots, img.Digest)
		}
	}
	return roots
}

func (r fakeRegistry) Needs(_ context.Context, _ Sweep, need func(digest.Digest), _ func(api.CollectedItem)) error {
	for _, img := range r.n.images {
		if img.pushed {
			for _, d := range img.blobs() {
				need(d)
			}
		}
	}
	return nil
}

func (fakeRegistry) WasTagged(string, digest.Digest) (bool, error) { return false, nil }

// fakeNet has ten peers, "0" to "9", each in its own subnet. The first few hold an image.
type fakeNet struct {
	peers.Network
	peerScorer
	n *testNode
}

func (fakeNet) IsOnline() bool { return true }

func (fakeNet) ID() peer.ID { return "self" }
func (fakeNet) Connected() []peer.ID {
	return []peer.ID{"0", "1", "2", "3", "4", "5", "6", "7", "8", "9"}
}

func (fakeNet) PeerScore(p peer.ID) float64 {
	if p == "penalized" {
		return -1
	}
	return 0
}

func (f fakeNet) PeerInfos() (all []peers.PeerInfo) {
	for i, p := range f.Connected() {
		addr := fmt.Sprintf("/ip6/2001:db8:%d::1/tcp/1", i)
		all = append(all, peers.PeerInfo{ID: p, Status: api.PeerStatus{Addrs: []string{addr}}})
	}
	return all
}

func (fakeNet) FindProviders(context.Context, []byte, int) <-chan peer.AddrInfo {
	none := make(chan peer.AddrInfo)
	close(none)
	return none
}

func (f fakeNet) Request(_ context.Context, to peer.ID, _ string, b []byte) ([]byte, error) {
	var req seeders.LayerRequest
	if err := json.Unmarshal(b, &req); err != nil {
		return nil, err
	}
	if slices.Index(f.Connected(), to) >= f.n.find(req.Digest.String()).holders {
		return nil, api.ErrNotFound
	}
	return nil, nil
}

// fakeFetcher downloads the images of a testNode and records each attempt.
func (s fakeSeeder) SeekableCopies() map[digest.Digest]digest.Digest { return s.n.seekableCopies }

func (fakeMirror) UsesStrangers(upstream.Ref, error) bool { return false }
