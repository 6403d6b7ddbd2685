package images

import (
	"context"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/logs"
	"github.com/dockchains/dockchain/node/internal/problem"
)

// checkReadme refuses what can be no README before anything is done.
func checkReadme(req PublishRequest) error {
	if req.Readme == "" {
		return nil
	}
	if req.Propose {
		return fmt.Errorf("%w: a README cannot be proposed to others yet; propose the release without it", problem.ErrBadRequest)
	}
	return ValidateReadme(req.Readme)
}

// signReadme signs the README of a request, if it has one.
func (publisher *Publisher) signReadme(ctx context.Context, req PublishRequest, ref image.Ref, root digest.Digest) (*logs.AttestedContent, error) {
	if req.Readme == "" {
		return nil, nil
	}
	d, err := publisher.Documents.Sign(ctx, ReadmeKind, root, ref.Repo+":"+ref.Tag, []byte(req.Readme))
	return &logs.AttestedContent{MediaType: d.MediaType, Digest: d.Digest.String(), Size: d.Size}, err
}
