package images

import (
	"context"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// checkReadme validates the README of req, if it has one.
func checkReadme(req PublishRequest) error {
	if req.Readme == "" {
		return nil
	}
	if req.Propose {
		return fmt.Errorf("%w: a README cannot be proposed to others yet; propose the release without it", errdefs.ErrBadRequest)
	}
	return ValidateReadme(req.Readme)
}

// signReadme signs the README of a request, if it has one.
func (p *Publisher) signReadme(
	ctx context.Context, req PublishRequest, ref image.Ref, root digest.Digest,
) (*authorlog.AttestedContent, error) {
	if req.Readme == "" {
		return nil, nil
	}
	d, err := p.deps.Documents.Sign(ctx, ReadmeKind, root, ref.Repo+":"+ref.Tag, []byte(req.Readme))
	return &authorlog.AttestedContent{MediaType: d.MediaType, Digest: d.Digest.String(), Size: d.Size}, err
}
