package members

import (
	"context"
	"slices"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// MissingImages returns the named member's published images that this node lacks, each author's newest first. They may
// be lost when the member is removed. It works only on the node of the network's founder.
func (s *Service) MissingImages(ctx context.Context, name string) ([]api.MissingImage, error) {
	if err := s.checkMayEdit(); err != nil {
		return nil, err
	}
	keys, err := s.removableKeys(api.NormalizeNetworkName(name))
	if err != nil {
		return nil, err
	}
	var missing []api.MissingImage
	seen := map[string]bool{}
	add := func(e *ledger.Entry) error {
		r := e.Release
		if r == nil || s.deps.HasImage(r.Infohash) {
			return nil
		}
		standing, err := s.list.deps.Ledger.Standing(e)
		if err != nil || standing.Revoked != "" {
			return err
		}
		version := ":" + r.Tag
		if standing.Latest != e.Index {
			version = "@" + r.Image.Digest.String()
		}
		if ref := s.deps.NameOf(e.Author) + "/" + r.Repo + version; !seen[ref] {
			seen[ref] = true
			missing = append(missing, api.MissingImage{Ref: ref, Digest: r.Image.Digest.String(), Size: r.Size})
		}
		return nil
	}
	for _, m := range keys {
		for _, a := range m.authors {
			if err := s.list.deps.Ledger.EntriesOf(ctx, a.id, 0, add); err != nil {
				return nil, err
			}
		}
	}
	slices.Reverse(missing)
	return missing, nil
}
