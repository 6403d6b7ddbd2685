package registry

import (
	"context"
	"fmt"
	"net/url"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

func TestNewNamesMissingServices(t *testing.T) {
	t.Parallel()
	cfg := newFixture(t).registry.Config
	cfg.Lists, cfg.Blocks = nil, nil
	const want = "the registry's Config lacks Blocks, Lists"
	if _, err := New(cfg); fmt.Sprint(err) != want {
		t.Errorf("New() = %v, want %s", err, want)
	}
}

// testServices is a *fakeServices, or a type that embeds one to override some of its methods.
type testServices interface {
	Authors
	Lists
	Pull(ctx context.Context, req transfers.PullRequest) (transfers.Pulled, error)
	OpenContent(ctx context.Context, name string, d digest.Digest) (transfers.Content, error)
	UpstreamTags(ctx context.Context, name string, query url.Values) ([]string, url.Values, error)
}

// withServices makes x the source of all content that was not pushed.
func withServices(x testServices) func(*Config) {
	return func(c *Config) {
		c.Authors = x
		c.Lists = x
		c.Pulls = fakePuller{x}
		c.Releases = fakeReleases{x}
		c.Blocks = noBlocks{}
		c.Counter = noCounter{}
		withReferrers(fakeReferrers{})(c)
	}
}

// withReferrers makes others the source of referrers that were not pushed.
func withReferrers(others fakeReferrers) func(*Config) {
	return func(c *Config) {
		c.Referrers = others
		c.Requesters = fakeRequesters{c.Authors.(testServices), others}
	}
}

func (*fakeServices) Tags(_ context.Context, name, _ string, _ int) ([]string, error) {
	return nil, fmt.Errorf("%w: %s", api.ErrNotFound, name)
}

func (*fakeServices) UpstreamTags(_ context.Context, name string, _ url.Values) ([]string, url.Values, error) {
	return nil, nil, fmt.Errorf("%w: %s", api.ErrNotFound, name)
}

func (*fakeServices) TagsOf(context.Context, string, digest.Digest) ([]string, error) {
	return nil, nil
}
func (*fakeServices) Repositories(context.Context, string, int) ([]string, error) { return nil, nil }
func (*fakeServices) Aliases(context.Context) ([]api.Alias, error)                { return nil, nil }

type fakePuller struct{ exchange testServices }

func (p fakePuller) Pull(ctx context.Context, req transfers.PullRequest, _ pull.Options) (transfers.Pulled, error) {
	return p.exchange.Pull(ctx, req)
}

func (p fakePuller) Open(ctx context.Context, blob pull.Blob, _ pull.Options) (transfers.Content, error) {
	return p.exchange.OpenContent(ctx, blob.Name, blob.Digest)
}

type noBlocks struct{}

func (noBlocks) BlockOf(string, digest.Digest) *api.Block { return nil }
func (noBlocks) BlockOfPart(digest.Digest) *api.Block     { return nil }

type noCounter struct{}

func (noCounter) Gives(string, bool) func(int64) { return func(int64) {} }

// fakeRequesters treats all requesters alike, and starts nothing early.
type fakeRequesters struct {
	exchange  testServices
	referrers fakeReferrers
}

func (fakeRequesters) RelaysLogins() bool                                        { return false }
func (fakeRequesters) Challenge(context.Context, access.Requester, error) string { return "" }

func (fakeRequesters) Prepare(context.Context, access.Requester, string, image.Descriptor) error {
	return nil
}

func (f fakeRequesters) ListTags(
	ctx context.Context, _ access.Requester, name string, query url.Values,
) ([]string, url.Values, error) {
	return f.exchange.UpstreamTags(ctx, name, query)
}

func (f fakeRequesters) Referrers(
	ctx context.Context, _ access.Requester, req mirror.ReferrersRequest,
) (mirror.ReferrersResult, error) {
	list, err := f.referrers.Referrers(ctx, req)
	return mirror.ReferrersResult{Manifests: list}, err
}

// fakeReleases has the releases of a fake node, and no revocations.
type fakeReleases struct{ exchange testServices }

func (e fakeReleases) ReleasedAs(ctx context.Context, name, tag string) (digest.Digest, bool, error) {
	if isReleased, err := e.exchange.Released(ctx, name+":"+tag); err != nil || !isReleased {
		return "", false, err
	}
	got, _ := e.exchange.Pull(ctx, transfers.PullRequest{Target: name + ":" + tag, Peek: true}) // it may be revoked
	return got.Root.Digest, got.Root.Digest != "", nil
}

func (fakeReleases) CheckRelease(context.Context, string, digest.Digest) error { return nil }

func (fakeReleases) TagRevocation(context.Context, string, string, digest.Digest) (string, error) {
	return "", nil
}

func (fakeReleases) Revocation(context.Context, string, digest.Digest) (string, error) {
	return "", nil
}

func (fakeReleases) ConvertedFrom(context.Context, string, *image.Document) ([]digest.Digest, error) {
	return nil, nil
}

func (fakeReleases) IsDigestRevoked(digest.Digest) bool { return false }

func (fakeReleases) IsPart(context.Context, digest.Digest, func(string) bool) bool { return false }

// KeeperHas cannot ask, so it lets the search decide.
func (fakeReleases) KeeperHas(context.Context, digest.Digest) bool { return true }
