package pull

import (
	"context"
	"errors"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/cache/share"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	aliceID     = "alice-id"
	aliceDomain = "alice.example" // has no registry, and names alice once it is looked up
	infohash    = "0123456789abcdef0123456789abcdef01234567"
)

var (
	root        = digest.FromString("manifest")
	errUnsigned = errors.New("needs a signature")
)

// A fixture is a Service with its fakes.
type fixture struct {
	service *Service
	names   fakeNames
	blocks  fakeBlocks
	rules   fakeRules
	owners  fakeOwners
	sources fakeSources
}

func newFixture() *fixture {
	f := new(fixture)
	f.names.authors = map[string]ledger.AuthorID{"alice": aliceID, "ally": aliceID, "bob": "bob-id"}
	f.sources.names = &f.names
	f.service = New(Deps{
		Catalog:  &f.names,
		Domains:  &f.names,
		Blocks:   &f.blocks,
		Rules:    &f.rules,
		Owners:   &f.owners,
		Releases: &f.sources,
		Mirror:   &f.sources,
		Shares:   &f.sources,
	})
	return f
}

// fakeNames implements Catalog and Domains.
type fakeNames struct {
	authors    map[string]ledger.AuthorID
	lookedUp   bool
	contactErr error
}

func (n *fakeNames) ResolveAuthor(name string) (ledger.AuthorID, error) {
	if id, ok := n.authors[name]; ok {
		return id, nil
	}
	return "", api.ErrNoAlias
}

func (n *fakeNames) ParseTarget(target string) (t authorlog.Target, err error) {
	if t.Ref, err = image.ParseRef(target); err == nil {
		t.Author, err = n.ResolveAuthor(t.Ref.Author)
	}
	return t, err
}

func (n *fakeNames) HostedName(name string) (string, bool)          { return name, false }
func (n *fakeNames) Outdated(ledger.AuthorID) string                { return "" }
func (n *fakeNames) MeetHost(context.Context, string) (bool, error) { return false, n.contactErr }
func (n *fakeNames) Choose(string)                                  {}

func (n *fakeNames) WithDomainLookup(_ context.Context, target string, use func() error) error {
	if err := use(); !errors.Is(err, api.ErrUpstream) || !strings.HasPrefix(target, aliceDomain) {
		return err
	}
	n.lookedUp, n.authors[aliceDomain] = true, aliceID
	return use()
}

// fakeBlocks is a list of at most one block, which covers one blob.
type fakeBlocks struct {
	block *api.Block
	blob  digest.Digest
}

func (b *fakeBlocks) IsEmpty() bool { return b.block == nil }

func (b *fakeBlocks) Of(ids ...string) *api.Block {
	for _, id := range ids {
		if b.block != nil && b.block.ID == id {
			return b.block
		}
	}
	return nil
}

func (b *fakeBlocks) OfRepository(author ledger.AuthorID, repo string) *api.Block {
	return b.Of(string(author), string(author)+"/"+repo)
}

func (b *fakeBlocks) OfBlob(d digest.Digest) *api.Block {
	if d != b.blob {
		return nil
	}
	return b.block
}

// fakeRules answers every check with err.
type fakeRules struct{ err error }

func (r *fakeRules) Approve(context.Context, image.Descriptor) error { return r.err }
func (r *fakeRules) CheckPull(access.Requester, string) (transfers.Approver, bool) {
	return r, r.err != nil
}
func (r *fakeRules) CheckOpen(context.Context, access.Requester, string, digest.Digest) error {
	return r.err
}

func (r *fakeRules) CheckRelease(string) fetch.Approve {
	return func(context.Context, fetch.Subject) (*ledger.Reason, error) {
		return nil, r.err
	}
}

// fakeOwners refuses every image with err.
type fakeOwners struct{ err error }

func (*fakeOwners) Owner(context.Context, string) ledger.AuthorID                  { return "" }
func (*fakeOwners) RequireOwnersLog(context.Context, string, digest.Digest) error  { return nil }
func (o *fakeOwners) CheckOwnersBlob(context.Context, string, digest.Digest) error { return o.err }
func (o *fakeOwners) CheckOwner(context.Context, string, digest.Digest, digest.Digest) error {
	return o.err
}

// fakeSources implements Releases, Mirror and Shares. Like them, it runs the check that it receives.
type fakeSources struct {
	names     *fakeNames
	engineErr error
	lookupErr error

	delivered string // the source that delivered, if any
	opened    Blob   // the arguments of OpenReleased
}

func (s *fakeSources) deliver(source, target string, refusal error) error {
	if strings.HasPrefix(target, aliceDomain) && source != "release" {
		return api.ErrUpstream
	}
	if refusal == nil {
		s.delivered = source
	}
	return refusal
}

func (s *fakeSources) IsThirdParty(name string) bool {
	first, _, _ := strings.Cut(name, "/")
	return strings.Contains(first, ".") && s.names.authors[first] == ""
}

func (s *fakeSources) Lookup(target string) (share.SharedName, bool, error) {
	return share.SharedName{}, s.IsThirdParty(target), s.lookupErr
}

func (s *fakeSources) CheckDestination(context.Context, api.FetchRequest) error {
	return s.engineErr
}

func (s *fakeSources) PullReleased(ctx context.Context, req transfers.PullRequest) (transfers.Pulled, error) {
	return transfers.Pulled{}, s.deliver("release", req.Target, req.Approve(ctx, image.Descriptor{}))
}

func (s *fakeSources) PullUpstream(ctx context.Context, _ access.Requester, req transfers.PullRequest) (transfers.Pulled, error) {
	return transfers.Pulled{}, s.deliver("registry", req.Target, req.Approve(ctx, image.Descriptor{}))
}

func (s *fakeSources) OpenReleased(
	_ context.Context, _ access.Requester, repo string, d digest.Digest, peek bool,
) (transfers.Content, error) {
	s.opened = Blob{Name: repo, Digest: d, Peek: peek}
	return nil, s.deliver("release", repo, nil)
}

func (s *fakeSources) DiscoverBlob(context.Context, access.Requester, string, digest.Digest) {}

func (*fakeSources) CheckAccess(context.Context, access.Requester, string, digest.Digest) error {
	return nil
}

func (s *fakeSources) OpenUpstream(_ context.Context, _ access.Requester, name string, _ digest.Digest) (transfers.Content, error) {
	return nil, s.deliver("registry", name, nil)
}

func (s *fakeSources) FetchReleased(
	ctx context.Context, req api.FetchRequest, check fetch.Approve, _ func(api.Progress),
) (api.Fetched, error) {
	_, err := check(ctx, fetch.Subject{Author: aliceID, Repo: "app", Digest: root})
	return api.Fetched{Magnet: "magnet:?xt=urn:btih:" + infohash}, s.deliver("release", req.Target, err)
}

func (*fakeSources) CheckRepository(context.Context, share.SharedName) error { return nil }

func (s *fakeSources) FetchShared(
	ctx context.Context, _ share.SharedName, req api.FetchRequest, check fetch.Approve, _ func(api.Progress),
) (api.Fetched, error) {
	_, err := check(ctx, fetch.Subject{Repo: req.Target, Digest: root})
	return api.Fetched{}, s.deliver("shares", req.Target, err)
}

func (s *fakeSources) FetchUpstream(
	ctx context.Context, ref upstream.Ref, d digest.Digest, _ api.FetchRequest,
	check fetch.Approve, _ func(api.Progress),
) (api.Fetched, error) {
	_, err := check(ctx, fetch.Subject{Repo: ref.Name(), Digest: d})
	return api.Fetched{}, s.deliver("registry", ref.Name(), err)
}
