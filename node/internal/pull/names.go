package pull

import (
	"context"
	"fmt"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// resolve runs try. For an interactive request whose target starts with a domain that hosts no registry, it also looks
// up the author who claims the domain. The missing registry often shows only when try fails, so try may run a second
// time, with all its checks.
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

// repository returns the AUTHOR-ID/REPO of a released blob.
func (s *Service) repository(blob Blob) (string, error) {
	if blob.Resolved {
		return blob.Name, nil
	}
	ref, err := image.ParseRef(blob.Name)
	if err != nil {
		return "", fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	author, err := s.deps.Catalog.ResolveAuthor(ref.Author)
	if err != nil {
		return "", err
	}
	return string(author) + "/" + ref.Repo, nil
}
