package reconcile

import (
	"slices"

	"github.com/dockchains/dockchain/ledger"
)

// subsetDepth is the prefix length of the range that stands for one author. Among a million authors, one such range in
// 4,000 holds a second one.
const subsetDepth = 32

// NewSubset returns a session that compares only the logs of authors, which must not be empty. It costs about 13 bytes
// per author, however many logs the peer has. It may also return heads of authors with a similar ID.
func NewSubset(index *Index, authors []ledger.AuthorID) (*Session, error) {
	prefixes := make([]uint64, len(authors))
	for i, author := range authors {
		id, err := idOf(author)
		if err != nil {
			return nil, err
		}
		prefixes[i] = prefixOf(&id, subsetDepth)
	}
	slices.Sort(prefixes)
	s := New(index)
	s.pending = nil
	for _, prefix := range slices.Compact(prefixes) {
		s.pending = append(s.pending, pendingRange{span: span{subsetDepth, prefix}})
	}
	return s, nil
}

// CoversAll reports whether req starts a session that compares all logs.
func CoversAll(req []byte) bool {
	r, err := decodeRequest(req)
	return err == nil && r.groups[0].depth == 0
}
