package documents

import (
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// Kind is a kind of document, such as a README, that authors sign and attach to their images.
type Kind struct {
	name      string // prefix of the database keys
	predicate string
	mediaType string
	limit     int64  // maximum size in bytes
	op        string // the wire operation that requests such a document
}

// MaxSize is the maximum size, in bytes, of any document that an author attaches to an image, such as a README.
const MaxSize = 1 << 20

// The kinds of documents that authors can attach to an image.
var (
	ReadmeKind = &Kind{"readme", ledger.ReadmePredicate, "text/markdown", ledger.MaxReadme, peers.OpReadme}
	// IndexesKind is the kind of an [Indexes] document, which lets a node mount an image's layers before it has
	// downloaded them.
	IndexesKind = &Kind{"indexes", authorlog.IndexesPredicate,
		"application/vnd.dockchain.layer-indexes.v1+json", MaxSize, peers.OpDocument}

	kinds = []*Kind{ReadmeKind, IndexesKind}
)

// statement returns the attestation that attaches document to image. name is the image's display name.
func (k *Kind) statement(image digest.Digest, name string, document []byte) *ledger.Attest {
	return &ledger.Attest{
		Name: name[max(len(name)-ledger.MaxTitle, 0):], Subject: image, PredicateType: k.predicate,
		Content: &ledger.Descriptor{MediaType: k.mediaType, Digest: digest.FromBytes(document), Size: int64(len(document))},
	}
}

// signed returns the document that author attaches with a, in the given entry of her log.
func (k *Kind) signed(author ledger.AuthorID, entry uint64, a *ledger.Attest) *Signed {
	repo, _, _ := strings.Cut(a.Name, ":")
	return &Signed{Kind: k, Author: author, Repo: repo, Image: a.Subject, Entry: entry, Document: *a.Content}
}

// AttachedBy returns the document that log entry e attaches to an image, if it does.
func AttachedBy(e *ledger.Entry) (_ ledger.Descriptor, ok bool) {
	s := signedDocumentOf(e)
	if s == nil {
		return ledger.Descriptor{}, false
	}
	return s.Document, true
}

// signedDocumentOf returns the document, such as a README, that log entry e attaches to an image, or nil.
func signedDocumentOf(e *ledger.Entry) *Signed {
	a, ok := e.Statement.(*ledger.Attest)
	if !ok || a.Content == nil {
		return nil
	}
	for _, k := range kinds {
		if a.PredicateType == k.predicate && a.Content.MediaType == k.mediaType && a.Content.Size >= 1 &&
			a.Content.Size <= k.limit {
			return k.signed(e.Author, e.Index, a)
		}
	}
	return nil
}
