// Package documents stores, fetches and serves the documents that authors attach to their images.
//
// A document is a README or a list of layer indexes; see [Kind]. An image's author signs the document's digest, for
// example with ledger.ReadmePredicate. The author's latest unrevoked statement counts, and those of others are ignored.
//
// Documents are stored as blobs, with a record that marks them as documents: a stranger's log can name any digest, and
// that must not expose the blob to peers. [Service] requests a missing document from the peers that have the image,
// through package docfetch, which verifies the digest.
package documents
