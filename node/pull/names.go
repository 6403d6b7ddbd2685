package pull

import (
	"context"
	"fmt"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// resolve calls try, which pulls or fetches the image named target, and returns its result. target may begin with a
// domain that belongs to a dockchain author and hosts no registry. If opts.Interactive is set, resolve looks up that
// author. Often only a failure of try reveals that there is no registry, so try may run a second time, with all its
// checks.
func resolve[T any](
	ctx context.Context, domains Domains, target string, opts Options, try func() (T, error),
) (got T, err error) {
	if !opts.Interactive || domains == nil {
		return try()
	}
	err = domains.WithDomainLookup(ctx, target, func() (err error) {
		got, err = try()
		return err
	})
	return got, err
}

// repository resolves blob.Name, an author's repository such as alice/app, to AUTHOR-ID/REPO.
func (s *Service) repository(blob Blob) (string, error) {
	if blob.Resolved {
		return blob.Name, nil
	}
	name, _ := s.deps.Catalog.HostedName(blob.Name)
	ref, err := image.ParseRef(name)
	if err != nil {
		return "", fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	author, err := s.deps.Catalog.ResolveAuthor(ref.Author)
	if err != nil {
		return "", err
	}
	return string(author) + "/" + ref.Repo, nil
}
