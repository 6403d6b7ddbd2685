package ledgertest

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
)

// AppendRelease appends a release that is signed by a single key.
func AppendRelease(
	ctx context.Context, l *ledger.Ledger, author ledger.AuthorID, key ledger.Key, r ledger.Release,
) (*ledger.Proved, error) {
	return l.Append(ctx, author, []ledger.Key{key}, &r)
}

// NewReadme returns the statement that attaches document to image as its README. name is the image's display name.
func NewReadme(image digest.Digest, name string, document []byte) *ledger.Attest {
	return &ledger.Attest{
		Name:          name[max(len(name)-ledger.MaxTitle, 0):],
		Subject:       image,
		PredicateType: ledger.ReadmePredicate,
		Content: &ledger.Descriptor{
			MediaType: "text/markdown", Digest: digest.FromBytes(document), Size: int64(len(document)),
		},
	}
}
