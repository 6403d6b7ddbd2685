package index

import (
	"context"
	"fmt"
	"strings"

	"github.com/blevesearch/bleve/v2"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
)

// maxRecords limits the records that a lookup returns.
const maxRecords = 1000

// Resolve returns the record of author/repo:tag, or ErrNotFound. A revoked release is returned with Revoked set.
func (index *Index) Resolve(author ledger.AuthorID, repo, tag string) (Record, error) {
	index.mu.RLock()
	defer index.mu.RUnlock()
	r, err := index.record(ref(author, repo, tag))
	if err != nil {
		return Record{}, fmt.Errorf("resolving %s: %w", ref(author, repo, tag), err)
	}
	return r, nil
}

// record reads the indexed release named ref (author/repo:tag). The caller holds index.mu.
func (index *Index) record(ref string) (Record, error) {
	var r Record
	err := catchCorruption(func() error {
		res, err := index.idx.Search(listRequest(bleve.NewDocIDQuery([]string{releaseID(ref)}), 1))
		if err != nil {
			return err
		}
		if len(res.Hits) == 0 {
			return ErrNotFound
		}
		return decodeRecord(res.Hits[0].Fields, &r)
	})
	return r, err
}

// ByDigest returns the releases of the image with this root digest, ordered by
// ref, at most 1,000; none is no error.
func (index *Index) ByDigest(d digest.Digest) ([]Record, error) {
	return index.list(exact(fieldDigest, d.String()))
}

// Tags returns the releases of author/repo, ordered by tag, at most 1,000.
func (index *Index) Tags(author ledger.AuthorID, repo string) ([]Record, error) {
	return index.list(exact(fieldAuthor, string(author)), exact(fieldRepo, repo))
}

func (index *Index) list(all ...query) ([]Record, error) {
	all = append(all, exact(fieldKind, kindRelease))
	res, err := index.run(context.Background(), listRequest(allOf(all...), maxRecords))
	if err != nil {
		return nil, fmt.Errorf("looking up in index: %w", err)
	}
	records := make([]Record, len(res.Hits))
	for i, hit := range res.Hits {
		if err := decodeRecord(hit.Fields, &records[i]); err != nil {
			return nil, fmt.Errorf("looking up %s: %w", strings.TrimPrefix(hit.ID, "r/"), err)
		}
	}
	return records, nil
}

// Len returns the number of searchable images: published releases, plus the names of images that someone shares from
// other registries.
func (index *Index) Len() (int, error) {
	var n int
	err := index.view(func(r *reader) (err error) {
		n, err = r.docFrequency(fieldKind, kindSearchable)
		return err
	})
	if err != nil {
		return 0, fmt.Errorf("counting images: %w", err)
	}
	return n, nil
}
