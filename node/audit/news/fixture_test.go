package news

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/memo"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/forward"
	"github.com/dockchains/dockchain/node/audit/tally"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/reputation/runs"
)

const day = 24 * time.Hour

// A fixture is a News with fake dependencies. Set its fields before calling start.
type fixture struct {
	t    *testing.T
	news *News
	stop func()

	cfg        Config
	store      kv.Mem
	writes     memo.Counter
	alice      fakeLog
	registry   fakeRegistry
	site       fakeSite
	endpoint   fakeSender
	stored     fakeInventory
	fetched    map[string]string
	pins       []Pin
	recent     []transfers.RecentImage
	removed    bool
	aliases    []string
	prefix     string
	docker     []DockerImage
	containers []tally.Container
	frozen     string
	paused     bool
}

func newFixture(t *testing.T) *fixture {
	return &fixture{t: t, stop: func() {}, stored: fakeInventory{}, fetched: map[string]string{}}
}

// runCase runs a subtest with a new fixture and a fake clock.
func runCase(t *testing.T, name string, test func(*testing.T, *fixture)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) { test(t, newFixture(t)) })
	})
}

// start starts the service, or restarts it with the same store, and waits for its first scan.
func (f *fixture) start() {
	f.t.Helper()
	f.stop()
	log := slog.New(slog.NewTextHandler(f.t.Output(), nil))
	n, err := New(f.cfg, Sources{
		Containers: func() []tally.Container { return f.containers },
		Docker:     func(context.Context) ([]DockerImage, error) { return f.docker, nil },
		Prefix:     f.prefix,
		Sending:    forward.Config{Log: log},
	}, Deps{
		Me:           "me",
		Store:        &f.store,
		Version:      f.writes.Version,
		Pause:        func() bool { return f.paused },
		Net:          &f.site,
		Upstream:     &f.registry,
		Site:         &f.site,
		Catalog:      &f.alice,
		Names:        fakeNames{},
		Releases:     &f.alice,
		Shares:       fakeNames{},
		Inventory:    f.stored,
		Tags:         f.alice.tags,
		FrozenReason: func(ledger.AuthorID) (string, error) { return f.frozen, nil },
		Standing:     func(ledger.AuthorID, string) (_, _ *runs.Standing) { return nil, nil },
		Fetched:      func() (map[string]string, error) { return f.fetched, nil },
		Pins:         func() []Pin { return f.pins },
		Recent:       func() []transfers.RecentImage { return f.recent },
		IsRemoved:    func(string) bool { return f.removed },
		Aliases:      func(ledger.AuthorID) ([]string, error) { return f.aliases, nil },
	}, log)
	f.must(err)
	for _, e := range n.endpoints {
		e.sender = &f.endpoint
	}
	ctx, cancel := context.WithCancel(f.t.Context())
	var wg sync.WaitGroup
	wg.Go(func() { n.Run(ctx) })
	f.news, f.stop = n, func() { cancel(); wg.Wait() }
	f.t.Cleanup(f.stop)
	synctest.Wait()
}

// advance moves the fake clock and lets the service settle.
func advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) list(req api.NewsRequest) api.NewsList {
	f.t.Helper()
	list, err := f.news.News(f.t.Context(), req)
	f.must(err)
	return list
}

// wantLines checks that there is one item for each prefix, in order.
func (f *fixture) wantLines(prefixes ...string) {
	f.t.Helper()
	var got []string
	for _, item := range f.list(api.NewsRequest{}).News {
		got = append(got, item.Line())
	}
	if !slices.EqualFunc(got, prefixes, strings.HasPrefix) {
		f.t.Errorf("news = %q, want %q", got, prefixes)
	}
}

func fullName(r index.Record) string { return fakeNames{}.RefOf(r.Author, r.Repo, r.Tag) }

func (f *fixture) pin(r index.Record) {
	f.pins = append(f.pins, Pin{Author: r.Author, Name: r.Repo + ":" + r.Tag, Digest: r.Digest})
}

func (f *fixture) runContainer(r index.Record) {
	f.containers = append(f.containers, tally.Container{Name: "web", Image: fullName(r), Digest: r.Digest.String()})
}

func (f *fixture) fetch(r index.Record) {
	ih, local := metainfo.InfohashOf([]byte(r.Digest)), new(seed.LocalImage)
	local.Record.Added, local.Record.Root.Digest = time.Now(), r.Digest
	f.stored[ih], f.fetched[fullName(r)] = local, ih.String()
}

func (f *fixture) pull(r index.Record) {
	f.recent = append(f.recent, transfers.RecentImage{Name: fullName(r), Digest: r.Digest})
}

func (f *fixture) fetchAndEvict(r index.Record) {
	f.recent = append(f.recent, transfers.RecentImage{Name: fullName(r), Digest: r.Digest, Infohash: "evicted"})
}

func (f *fixture) load(r index.Record) {
	f.docker = append(f.docker, DockerImage{ID: r.Digest, Names: []string{fullName(r)}})
}

// A fakeLog holds the releases of alice, an author whom the user does not trust.
type fakeLog struct {
	mu      sync.Mutex
	records []index.Record
	notify  func([]*ledger.Entry)
}

// release releases a new image as REPO:TAG.
func (l *fakeLog) release(name string) index.Record {
	l.mu.Lock()
	defer l.mu.Unlock()
	repo, tag, _ := strings.Cut(name, ":")
	r := index.Record{Author: "alice", Repo: repo, Tag: tag, Digest: digest.FromString(fmt.Sprint(len(l.records)))}
	l.records = append(l.records, r)
	if l.notify != nil {
		l.notify([]*ledger.Entry{{Author: "alice", Release: &ledger.Release{Repo: repo, Tag: tag}}})
	}
	return r
}

// revoke revokes all releases of REPO:TAG so far.
func (l *fakeLog) revoke(name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, r := range l.records {
		if r.Repo+":"+r.Tag == name {
			l.records[i].Revoked = `an entry revokes it, saying "CVE-1"`
		}
	}
	if l.notify != nil {
		l.notify([]*ledger.Entry{{Author: "alice", Statement: &ledger.Revoke{}}})
	}
}

// apply releases each REPO:TAG in a space-separated list, and revokes each -REPO:TAG.
func (l *fakeLog) apply(entries string) {
	for entry := range strings.FieldsSeq(entries) {
		if name, ok := strings.CutPrefix(entry, "-"); ok {
			l.revoke(name)
		} else {
			l.release(name)
		}
	}
}

func (l *fakeLog) all() []index.Record {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.records)
}

func (l *fakeLog) tags(_ ledger.AuthorID, repo, _ string, _ int) (tags []ledger.Tag, _ error) {
	for _, r := range l.all() {
		if r.Repo == repo {
			tags = append(tags, ledger.Tag{Name: r.Tag, Revoked: r.Revoked != ""})
		}
	}
	return tags, nil
}

func (l *fakeLog) Resolve(_ context.Context, _ ledger.AuthorID, repo, tag string) (index.Record, error) {
	for _, r := range slices.Backward(l.all()) {
		if r.Repo == repo && r.Tag == tag {
			return r, nil
		}
	}
	return index.Record{}, api.ErrNotFound
}

func (l *fakeLog) ResolvePinned(_ context.Context, rec index.Record) (index.Record, error) {
	return rec, nil
}

func (l *fakeLog) RecordAt(_ context.Context, at store.ReleaseAt) (index.Record, error) {
	return l.all()[at.Index], nil
}

func (l *fakeLog) ReleasesOfDigest(d digest.Digest) (found []store.ReleaseAt, _ error) {
	for i, r := range l.all() {
		if r.Digest == d {
			found = append(found, store.ReleaseAt{Author: r.Author, Index: uint64(i)})
		}
	}
	return found, nil
}

func (l *fakeLog) ReleasesOfDigestBy(d digest.Digest, author ledger.AuthorID) ([]store.ReleaseAt, error) {
	all, err := l.ReleasesOfDigest(d)
	return slices.DeleteFunc(all, func(at store.ReleaseAt) bool { return at.Author != author }), err
}

func (l *fakeLog) ReleasesOf(string) ([]store.ReleaseAt, error) { return nil, nil }
func (l *fakeLog) Trusts(ledger.AuthorID) (bool, error)         { return false, nil }
func (l *fakeLog) Subscribe(notify func([]*ledger.Entry))       { l.notify = notify }

// fakeNames knows only the author alice. All other names belong to Docker Hub.
type fakeNames struct{}

func (fakeNames) NameOf(author ledger.AuthorID) string       { return string(author) }
func (fakeNames) Of(string) ([]authorlog.Sharer, int, error) { return nil, 0, nil }

func (fakeNames) RefOf(author ledger.AuthorID, repo, tag string) string {
	return string(author) + "/" + repo + ":" + tag
}

func (fakeNames) ParseTarget(name string) (authorlog.Target, error) {
	name, ok := strings.CutPrefix(name, "alice/")
	if !ok {
		return authorlog.Target{}, api.ErrNotFound
	}
	repo, tag, _ := strings.Cut(name, ":")
	return authorlog.Target{Author: "alice", Ref: image.Ref{Repo: repo, Tag: tag}}, nil
}

func (fakeNames) ParseUpstreamRef(name string) (upstream.Ref, bool, error) {
	ref, err := upstream.ParseRef("docker.io/library/" + name)
	return ref, !strings.HasPrefix(name, "alice/"), err
}

type fakeInventory map[metainfo.Infohash]*seed.LocalImage

func (v fakeInventory) Get(ih metainfo.Infohash) (*seed.LocalImage, bool) {
	return v[ih], v[ih] != nil
}

func (v fakeInventory) WithBlob(d digest.Digest) (found []metainfo.Infohash) {
	for ih, local := range v {
		if local.Record.Root.Digest == d {
			found = append(found, ih)
		}
	}
	return found
}

// A recorder collects calls from other goroutines.
type recorder[T any] struct {
	mu    sync.Mutex
	calls []T
}

func (r *recorder[T]) record(call T) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.calls = append(r.calls, call)
}

func (r *recorder[T]) recorded() []T {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.calls)
}

// A fakeRegistry gives the same response for all tags, and records the times of requests.
type fakeRegistry struct {
	recorder[time.Time]
	digest digest.Digest
	err    error
}

func (r *fakeRegistry) Head(context.Context, access.Requester, upstream.Ref) (digest.Digest, bool, error) {
	r.record(time.Now())
	return r.digest, r.digest != "", r.err
}

// A fakeSite forwards requests to its leader, if it has one. Its only other member is the peer "member".
type fakeSite struct {
	self   peer.ID
	leader *News
}

func (*fakeSite) IsOnline() bool { return true }

func (s *fakeSite) Leader(context.Context, upstream.Ref) peer.ID {
	if s.leader == nil {
		return ""
	}
	return "leader"
}

func (s *fakeSite) MayDisclose(p peer.ID, _ upstream.Ref) bool {
	return p == "member"
}

func (s *fakeSite) Request(ctx context.Context, _ peer.ID, _ string, req []byte) ([]byte, error) {
	return s.leader.HandleTag(ctx, s.self, req)
}

// A fakeSender records the subjects of messages.
type fakeSender struct{ recorder[string] }

func (s *fakeSender) Close() {}

func (s *fakeSender) Send(_ context.Context, m forward.Message) error {
	s.record(m.Subject)
	return nil
}
