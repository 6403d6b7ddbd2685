package images

import (
	"log/slog"
	"time"

	"github.com/dockchains/dockchain/node/internal/transfers"
)

const (
	// askFor is how long peers are asked for a document.
	askFor = 5 * time.Second
	// readmePause is how long a fetch waits for it at its end.
	readmePause = time.Second
	// maxAsking bounds the documents that are asked for at once.
	maxAsking = 64
)

// Documents signs, keeps, finds and gives the documents that authors sign about their images.
type Documents struct {
	*Room

	log    *slog.Logger
	asking *transfers.Tasks[*answer]
}

// NewDocuments makes the room.
func NewDocuments(r *Room, log *slog.Logger) *Documents {
	return &Documents{Room: r, log: log, asking: transfers.NewTasks[*answer](maxAsking, askFor)}
}

// Stop ends what is asked for.
func (r *Documents) Stop() { r.asking.StopAll() }
