package images

import (
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/peers"
)

// DocumentKind is a kind of document that authors sign about their images.
type DocumentKind struct {
	name      string // begins the keys of its records
	predicate string
	mediaType string
	limit     int64  // bytes
	op        string // by which peers are asked for it
}

// MaxDocument bounds the documents of all kinds, in bytes.
const MaxDocument = 1 << 20

// The documentKinds.
var (
	ReadmeKind = &DocumentKind{"readme", ledger.ReadmePredicate, "text/markdown", ledger.MaxReadme, peers.OpReadme}
	// IndexesKind is the list of the indexes of an image's layers: see layer_indexes.go.
	IndexesKind = &DocumentKind{"indexes", authorlog.IndexesPredicate, "application/vnd.dockchain.layer-indexes.v1+json", MaxDocument, peers.OpDocument}

	documentKinds = []*DocumentKind{ReadmeKind, IndexesKind}
)

// statement says that a document is of this kind and about an image, which is named for people.
func (k *DocumentKind) statement(image digest.Digest, name string, document []byte) *ledger.Attest {
	return &ledger.Attest{
		Name: name[max(len(name)-ledger.MaxTitle, 0):], Subject: image, PredicateType: k.predicate,
		Content: &ledger.Descriptor{MediaType: k.mediaType, Digest: digest.FromBytes(document), Size: int64(len(document))},
	}
}

// signedDocumentOf is the document that an entry signs, or nil.
func signedDocumentOf(e *ledger.Entry) *SignedDocument {
	a, ok := e.Statement.(*ledger.Attest)
	if !ok || a.Content == nil {
		return nil
	}
	for _, k := range documentKinds {
		if a.PredicateType == k.predicate && a.Content.MediaType == k.mediaType && a.Content.Size >= 1 && a.Content.Size <= k.limit {
			return &SignedDocument{Kind: k, Author: e.Author, Image: a.Subject, Entry: e.Index, Document: *a.Content}
		}
	}
	return nil
}
