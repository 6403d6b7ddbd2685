package images

import (
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/author/authorlog"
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

// describeReadme returns nil for an empty text.
func describeReadme(text string) *authorlog.AttestedContent {
	if text == "" {
		return nil
	}
	return &authorlog.AttestedContent{
		MediaType: ReadmeKind.mediaType,
		Digest:    digest.FromString(text).String(),
		Size:      int64(len(text)),
	}
}
