package images

import (
	"context"
	"log/slog"
	"sync"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// Publisher publishes images.
type Publisher struct {
	*Room

	log *slog.Logger
	// Importers read images in, by transport name: "docker-daemon", "oci", ….
	Importers map[string]Importer
	// Pushed is the local registry; nil: there is none.
	Pushed Pushed
	// referrersMu is held from reading what refers to an image until it is released: lists
	// follow one another, and what is pushed meanwhile finds the image released.
	referrersMu sync.Mutex
}

// NewPublisher knows where images may come from.
func NewPublisher(r *Room, importers map[string]Importer, pushed Pushed, log *slog.Logger) *Publisher {
	return &Publisher{Room: r, log: log, Importers: importers, Pushed: pushed}
}

// Import reads an image into the blob store, from a source as in a PublishRequest. Only a lease keeps it there.
func (publisher *Publisher) Import(ctx context.Context, source string, insecure bool, report func(transfers.Progress)) (image.Descriptor, error) {
	return publisher.importImage(ctx, PublishRequest{Source: source, Insecure: insecure}, report)
}
