package actions

import (
	"context"
	"log/slog"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/remotesearch"
	"github.com/dockchains/dockchain/node/author/talk"
	"github.com/dockchains/dockchain/node/query/imagediff"
	"github.com/dockchains/dockchain/node/query/imagesearch"
	"github.com/dockchains/dockchain/node/release/publish"
	"github.com/dockchains/dockchain/node/serve/guests"
	"github.com/dockchains/dockchain/node/trust/claims"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// ImagesDeps are the services that Images uses.
type ImagesDeps struct {
	Node          Node
	Images        imagesearch.Service
	RecentResults *remotesearch.Recent
	Publisher     *publish.Publisher
	Pinner        *retention.Pinner

	// These services are optional.
	Names    *claims.Names
	Comparer *imagediff.Comparer
	Talk     *talk.Talk
	Guests   *guests.Server
}

// Images finds, describes, publishes and pins images.
type Images struct {
	deps ImagesDeps
	log  *slog.Logger
}

// NewImages returns the actions on images.
func NewImages(deps ImagesDeps, log *slog.Logger) *Images { return &Images{deps, log} }

// SearchPage returns the images that match req, each with its number of discussion threads.
func (x *Images) SearchPage(ctx context.Context, req api.SearchRequest) (api.SearchPage, error) {
	page, err := x.deps.Images.SearchPage(ctx, req)
	for i, f := range page.Results {
		if len(f.Via) == 0 {
			x.countTalk(&page.Results[i])
		}
	}
	return page, err
}

// Show describes an image, including the source that it was built from and its number of discussion threads.
func (x *Images) Show(ctx context.Context, target string) (api.Shown, error) {
	x.deps.RecentResults.FetchLogs(ctx, target)
	s, err := x.deps.Images.Show(ctx, target)
	if err != nil {
		return s, err
	}
	x.deps.Comparer.Describe(ctx, &s)
	x.countTalk(&s.Found)
	return s, nil
}

func (x *Images) countTalk(f *api.Found) {
	if f.Shared == nil && f.Cached == nil {
		f.Talk = x.deps.Talk.Count(f.Ref)
	}
}

// Publish publishes an image. If its name had been deleted in the local registry, the name becomes visible again.
func (x *Images) Publish(
	ctx context.Context, req api.PublishRequest, report func(api.Progress),
) (api.Published, error) {
	got, err := x.deps.Publisher.Publish(ctx, req, report)
	if err != nil {
		return got, err
	}
	x.undelete(got.Ref, got.Digest)
	if got.Also != nil {
		for _, also := range *got.Also {
			x.undelete(also.Ref, got.Digest)
		}
	}
	name := strings.TrimPrefix(got.Ref, authorlog.SelfAuthor+"/")
	if repo, tag, ok := strings.Cut(name, ":"); ok && got.Proposal == "" {
		got.Guests = x.deps.Guests.Links(repo, tag)
	}
	return got, nil
}

func (x *Images) undelete(ref, image string) {
	if err := x.deps.Node.Undelete(strings.TrimPrefix(ref, authorlog.SelfAuthor+"/"), digest.Digest(image)); err != nil {
		x.log.Warn("a released image stays deleted in the registry", "ref", ref, "err", err)
	}
}

// Pin protects an image from garbage collection. If the image's name starts with a domain that hosts no registry, Pin
// first looks up the author who claims that domain.
func (x *Images) Pin(
	ctx context.Context, req api.PinRequest, report func(api.Progress),
) (got api.Pin, err error) {
	err = x.deps.Names.WithDomainLookup(ctx, req.Target, func() error {
		got, err = x.deps.Pinner.Pin(ctx, req, report)
		return err
	})
	return got, err
}
