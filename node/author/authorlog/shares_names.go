package authorlog

import (
	"slices"

	"github.com/dockchains/dockchain/ledger"
)

// maxSharesPerAuthor limits how many log entries about one upstream image [Shares.Names] reads per author.
const maxSharesPerAuthor = 16

// Names returns up to limit log entries that share image: first each author's latest, as from [Shares.Of], then those
// authors' other ones. An author can have several, because an image can have several tags (postgres:17 and
// postgres:latest) and an index several platforms.
func (shares Shares) Names(image string, limit int) ([]Sharer, error) {
	all, _, err := shares.Of(image)
	if err != nil {
		return nil, err
	}
	all = all[:min(len(all), limit)]
	for _, s := range slices.Clone(all) {
		places, err := shares.deps.Store.Shares(image, s.Author, maxSharesPerAuthor)
		if err != nil {
			return nil, err
		}
		seen := []string{shareKey(s.Share)}
		for _, at := range places {
			e, err := shares.At(at, image)
			if err != nil || slices.Contains(seen, shareKey(e.Share)) {
				continue // revoked, or superseded by a newer entry
			}
			seen = append(seen, shareKey(e.Share))
			s.Entry, s.Share = e.Index, e.Share
			all = append(all, s)
		}
	}
	return all[:min(len(all), limit)], nil
}

// shareKey returns a string that is equal for two statements that share an image if they differ only in their date.
func shareKey(s *ledger.Share) string {
	return s.Name() + " " + s.Infohash + " " + string(s.Root().Digest)
}
