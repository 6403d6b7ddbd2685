package images

import (
	"log/slog"
	"time"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/author/authorlog"
	"github.com/dockchains/dockchain/node/internal/author/identity"
	"github.com/dockchains/dockchain/node/internal/network/peers"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/store"
)

const (
	// documentFetchTimeout is how long peers are asked for a document attached to an image, such as a README.
	documentFetchTimeout = 5 * time.Second
	// readmeGracePeriod is how long a finished image download waits for an attached document, such as the README.
	readmeGracePeriod = time.Second
	// maxDocumentFetches limits the concurrent downloads of documents that are attached to images, such as READMEs.
	maxDocumentFetches = 64
)

// DocumentsDeps are the dependencies of [Documents].
type DocumentsDeps struct {
	Me        *identity.Author
	Store     *store.Store
	Blobs     *blobs.Store
	Net       peers.Network // the peer-to-peer network; nil if the node is offline
	Pause     peers.Pause
	Peers     *peers.Peers
	Validator *authorlog.Validator
	Catalog   *authorlog.Catalog
	Seeder    *Seeder
}

// Documents stores, fetches and serves the documents that authors attach to their images, such as READMEs.
type Documents struct {
	deps       DocumentsDeps
	log        *slog.Logger
	fetchTasks *transfers.Tasks[*documentResult]
}

// NewDocuments returns a Documents. Call [Documents.Stop] to end its background fetches.
func NewDocuments(deps DocumentsDeps, log *slog.Logger) *Documents {
	return &Documents{
		deps:       deps,
		log:        log,
		fetchTasks: transfers.NewTasks[*documentResult](maxDocumentFetches, documentFetchTimeout),
	}
}

// Stop cancels all running fetches.
func (r *Documents) Stop() { r.fetchTasks.StopAll() }
