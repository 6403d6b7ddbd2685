package pull

import (
	"context"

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

// A Service checks pulls and fetches, and routes them to their source. It is safe for concurrent use.
type Service struct {
	deps Deps
}

// New returns a Service that uses deps. It keeps no state of its own.
func New(deps Deps) *Service { return &Service{deps: deps} }

// Deps are the dependencies of a [Service].
type Deps struct {
	Catalog  Catalog
	Domains  Domains // nil if domains are never looked up
	Blocks   Blocks
	Rules    Rules
	Owners   Owners
	Releases Releases
	Mirror   Mirror
	Shares   Shares
	Logs     Logs // may be nil
	// OnKept, if not nil, is called after a fetch or download of the image root of another registry's HOST/REPO.
	// It reports and returns a warning if the image still lacks something.
	OnKept func(ctx context.Context, name string, root digest.Digest, report func(api.Progress)) string
	// OnPull, if not nil, is called before each request for a manifest or index of another registry, and end after it.
	OnPull func(access.Requester, transfers.PullRequest) (end func(root image.Descriptor, err error))
}

// Logs fetches the logs behind a result of a remote search. It is implemented by remotesearch.Recent.
type Logs interface {
	FetchLogs(ctx context.Context, target string)
}

// A Catalog resolves author and image names from the data that the node already has. See [authorlog.Catalog].
type Catalog interface {
	ParseTarget(target string) (authorlog.Target, error)
	ResolveAuthor(name string) (ledger.AuthorID, error)
	HostedName(name string) (_ string, isForeign bool)
	Outdated(ledger.AuthorID) (warning string)
}

// Domains finds the authors of claimed domains. It is implemented by claims.Names.
type Domains interface {
	// WithDomainLookup calls use. If the image name target begins with a domain that hosts no registry, it looks up
	// the author who owns the domain, and may then call use a second time.
	WithDomainLookup(ctx context.Context, target string, use func() error) error
	// MeetHost reports whether the registry of target has turned out to be its author's host. It fails if
	// that is unknown.
	MeetHost(ctx context.Context, target string) (isHers bool, _ error)
	// Choose records that the user wants the images of target's author from the whole network.
	Choose(target string)
}

// Blocks is the user's block list. See [authorlog.Blocks].
type Blocks interface {
	IsEmpty() bool
	Of(ids ...string) *api.Block
	OfBlob(d digest.Digest) *api.Block
	OfRepository(author ledger.AuthorID, repo string) *api.Block
}

// Rules is the user's trust policy. It is implemented by trustpolicy.Approver.
type Rules interface {
	CheckPull(who access.Requester, target string) (check transfers.Approver, ok bool)
	CheckOpen(ctx context.Context, who access.Requester, name string, d digest.Digest) error
	CheckRelease(target string) fetch.Approve
}

// Owners applies the log of a namespace's verified owner to that registry's images. It is implemented by
// trustpolicy.Approver.
type Owners interface {
	Owner(ctx context.Context, target string) ledger.AuthorID
	CheckOwner(ctx context.Context, target string, d, parent digest.Digest) error
	CheckOwnersBlob(ctx context.Context, name string, d digest.Digest) error
	RequireOwnersLog(ctx context.Context, target string, d digest.Digest) error
}

// Releases is the source of images that authors have signed. See [fetch.Fetcher].
type Releases interface {
	PullReleased(ctx context.Context, req transfers.PullRequest) (transfers.Pulled, error)
	OpenReleased(
		ctx context.Context, who access.Requester, repo string, d digest.Digest, peek bool,
	) (transfers.Content, error)
	CheckDestination(ctx context.Context, req api.FetchRequest) error
	FetchReleased(ctx context.Context, req api.FetchRequest,
		check fetch.Approve, report func(api.Progress)) (api.Fetched, error)
}

// A Mirror serves the manifests and blobs of other registries' images as a client requests them. See [mirror.Puller].
type Mirror interface {
	IsThirdParty(name string) bool
	PullUpstream(ctx context.Context, who access.Requester, req transfers.PullRequest) (transfers.Pulled, error)
	CheckAccess(ctx context.Context, who access.Requester, name string, d digest.Digest) error
	DiscoverBlob(ctx context.Context, who access.Requester, name string, d digest.Digest)
	OpenUpstream(ctx context.Context, who access.Requester, name string, d digest.Digest) (transfers.Content, error)
}

// Shares downloads whole images that come from other registries. See [share.Sharer].
type Shares interface {
	Lookup(target string) (name share.SharedName, ok bool, err error)
	CheckRepository(context.Context, share.SharedName) error
	FetchShared(ctx context.Context, name share.SharedName, req api.FetchRequest,
		check fetch.Approve, report func(api.Progress)) (api.Fetched, error)
	FetchUpstream(ctx context.Context, ref upstream.Ref, d digest.Digest, req api.FetchRequest,
		check fetch.Approve, report func(api.Progress)) (api.Fetched, error)
}
