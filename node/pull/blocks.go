package pull

import (
	"cmp"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// BlockOf returns the blocklist entry for image d or for the repository name, or nil.
func (s *Service) BlockOf(name string, d digest.Digest) *api.Block {
	return cmp.Or(s.deps.Blocks.Of(d.String()), s.blockOfName(name))
}

// BlockOfPart returns the blocklist entry for an image that contains blob d, or nil.
func (s *Service) BlockOfPart(d digest.Digest) *api.Block {
	if b := s.deps.Blocks.OfBlob(d); b != nil && b.Kind == authorlog.BlockedImage {
		return b
	}
	return nil
}

// blockOfName returns the blocklist entry for AUTHOR/REPO[:TAG][@DIGEST], or nil.
func (s *Service) blockOfName(name string) *api.Block {
	if s.deps.Blocks.IsEmpty() || !strings.Contains(name, "/") {
		return nil
	}
	t, err := s.deps.Catalog.ParseTarget(name)
	if err != nil {
		return nil
	}
	return cmp.Or(s.deps.Blocks.OfRepository(t.Author, t.Ref.Repo), s.deps.Blocks.Of(t.Ref.Digest.String()))
}
