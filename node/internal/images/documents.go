package images

import (
	"log/slog"
	"time"

	"github.com/dockchains/dockchain/node/internal/transfers"
)

const (
	// documentFetchTimeout is how long peers are asked for a document.
	documentFetchTimeout = 5 * time.Second
	// readmeGracePeriod is how long a fetch waits for it at its end.
	readmeGracePeriod = time.Second
	// maxDocumentFetches bounds the documents that are asked for at once.
	maxDocumentFetches = 64
)

// Documents signs, keeps, finds and gives the documents that authors sign about their images.
type Documents struct {
	*Room

	log        *slog.Logger
	fetchTasks *transfers.Tasks[*documentResult]
}

// NewDocuments makes the room.
func NewDocuments(r *Room, log *slog.Logger) *Documents {
	return &Documents{Room: r, log: log, fetchTasks: transfers.NewTasks[*documentResult](maxDocumentFetches, documentFetchTimeout)}
}

// Stop ends what is asked for.
func (r *Documents) Stop() { r.fetchTasks.StopAll() }
