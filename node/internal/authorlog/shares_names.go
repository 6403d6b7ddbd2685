package authorlog

import (
	"slices"

	"github.com/dockchains/dockchain/ledger"
)

// maxSharesPerAuthor is how many statements of an author on an image are looked at for all names that it has.
const maxSharesPerAuthor = 16

// Names tells who shares an image, as Of does, and after that what else they say of it: one image
// is postgres:17 and postgres:latest, and of one index several platforms may be shared. There are
// at most so many.
func (shares Shares) Names(image string, most int) ([]Sharer, error) {
	all, _, err := shares.Of(image)
	if err != nil {
		return nil, err
	}
	all = all[:min(len(all), most)]
	for _, s := range slices.Clone(all) {
		places, err := shares.deps.Store.Shares(image, s.Author, maxSharesPerAuthor)
		if err != nil {
			return nil, err
		}
		heard := []string{shareKey(s.Share)}
		for _, at := range places {
			e, err := shares.At(at, image)
			if err != nil || slices.Contains(heard, shareKey(e.Share)) {
				continue // it was taken back, or said anew
			}
			heard = append(heard, shareKey(e.Share))
			s.Entry, s.Share = e.Index, e.Share
			all = append(all, s)
		}
	}
	return all[:min(len(all), most)], nil
}

// shareKey is said, whenever that was.
func shareKey(s *ledger.Share) string {
	return s.Name() + " " + s.Infohash + " " + string(s.Root().Digest)
}

// SortByLinkName puts first what shares the image of a link by the name that the link has: others
// may share the same one by other names.
func (t Target) SortByLinkName(all []*ledger.Proved) []*ledger.Proved {
	if t.Magnet == nil || t.Magnet.Name == "" || len(all) < 2 {
		return all
	}
	var called, others []*ledger.Proved
	for _, p := range all {
		if e, _, err := p.Verify(); err == nil && e.Share != nil && e.Share.Name() == t.Magnet.Name {
			called = append(called, p)
		} else {
			others = append(others, p)
		}
	}
	return append(called, others...)
}
