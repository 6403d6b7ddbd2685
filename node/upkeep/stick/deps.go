package stick

import (
	"context"
	"log/slog"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/iolock"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/cache/share"
	"github.com/dockchains/dockchain/node/cache/signatures"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/release/documents"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/transport"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// Deps are the dependencies of a [Service].
type Deps struct {
	Store  *store.Store
	Blobs  *blobs.Store
	Ledger *ledger.Ledger
	Clock  clock.Source
	// RegistryPrefix is the path below which the registry serves this network. It is "" for the primary network.
	RegistryPrefix string

	Catalog *authorlog.Catalog
	Reader  *authorlog.Reader
	Syncer  *authorlog.Syncer
	// Founder is the founder of a private network, whose log says who may publish. It is "" in an open one.
	Founder func() ledger.AuthorID
	// TrustedSigners returns the authors of the people whom the user trusts.
	TrustedSigners func() []ledger.AuthorID
	// SignedBy returns the names of those of them who have validly signed an image.
	SignedBy func(ctx context.Context, name string, root digest.Digest) []string

	Pulls     *pull.Service
	Fetcher   *fetch.Fetcher
	Inventory *seed.Inventory
	Content   *seed.Content
	Gates     *seed.Gates
	Tars      *seed.Tars
	Documents *documents.Service
	Receiver  keeper.Images // takes in releases
	Pinner    *retention.Pinner
	Pins      *retention.PinState

	Puller     *mirror.Puller
	Sharer     *share.Sharer
	Pulled     *pulled.Index
	Tags       *tags.Resolver
	Origins    *access.Origins
	Signatures *signatures.Finder
}

// A Service writes and reads sticks. It opens files on the [transport.Disk] of a request's context.
type Service struct {
	deps Deps
	log  *slog.Logger

	unpinning iolock.Lock // orders the changes of [holders]
}

// New returns a Service.
func New(deps Deps, log *slog.Logger) *Service { return &Service{deps: deps, log: log} }

var local = access.As(access.Local)

// splitLocation splits "TRANSPORT:PATH[:NAME]".
func splitLocation(ctx context.Context, location string) (kind, path, name string) {
	kind, rest, _ := strings.Cut(location, ":")
	path, name = transport.DiskOf(ctx).Split(ctx, rest)
	return kind, path, name
}

func progressOf(step string, report func(api.Progress)) transport.Progress {
	return func(item string, done, total int64) {
		report(api.Progress{Step: step, Item: item, Done: done, Total: total})
	}
}

// readDocument returns a stored manifest or index.
func (s *Service) readDocument(ctx context.Context, d image.Descriptor) (*image.Document, error) {
	b, err := s.deps.Content.ReadDocument(ctx, d)
	if err != nil {
		return nil, err
	}
	return image.Parse(d.MediaType, b)
}

// describe returns the result for img, which has succeeded if err is nil.
func (s *Service) describe(ctx context.Context, img Image, err error) api.StickImage {
	r := api.StickImage{Ref: img.line(), Digest: img.Root.Digest.String(), StickFailure: failureOf(err)}
	if img.isRelease() {
		r.Ref = s.deps.Catalog.NameOf(img.Author) + strings.TrimPrefix(r.Ref, string(img.Author))
	}
	if err != nil {
		return r
	}
	if image.IsIndex(img.Root.MediaType) {
		_, platforms := s.platformsOf(ctx, img)
		r.Platforms = platformNames(platforms)
	}
	r.SignedBy = s.deps.SignedBy(ctx, img.name(), img.Root.Digest)
	r.Size, r.Signatures, r.Private = img.size(), len(img.Attachments), img.Private
	for _, b := range img.Blobs {
		if b.Omitted {
			r.Omitted += b.Size
		}
	}
	return r
}

// movedTags returns a warning for each of the tags, given as AUTHOR/REPO:TAG, whose current release the site lacks.
// Pulls by such a tag fail there, although an earlier release has worked.
func (s *Service) movedTags(ctx context.Context, tags []string, has func(authorlog.Release) bool) (warnings []string) {
	isSeen := map[string]bool{}
	for _, tag := range tags {
		t, err := s.deps.Catalog.ParseTarget(tag)
		if err != nil || isSeen[tag] || t.Ref.Digest != "" || image.IsBesideTag(t.Ref.Tag) {
			continue
		}
		isSeen[tag] = true
		releases, _ := s.deps.Catalog.Releases(ctx, t) // without a log, nothing has moved
		if len(releases) > 0 && releases[0].IsCurrent && releases[0].Revoked == "" && !has(releases[0]) {
			r := releases[0]
			warnings = append(warnings, s.deps.Catalog.RefOf(r.Author, r.Repo, r.Tag)+" has moved to "+r.Digest.String()+
				", which is not on the stick. Pulls by that tag fail inside the site until a stick brings it")
		}
	}
	return warnings
}
