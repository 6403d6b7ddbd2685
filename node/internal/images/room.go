package images

import (
	"log/slog"
	"path/filepath"

	"github.com/dockchains/dockchain/node/internal/authorlog"
)

// Config says where images come from and go to.
type Config struct {
	Links Links // for magnet links
	// Importers read images in, and Exporters write them out, by transport name: "oci",
	// "docker-archive".
	Importers map[string]Importer
	Exporters map[string]Exporter
	Engine    Engine // nil: there is no Docker Engine
	Pushed    Pushed // nil: there is no local registry
	// ChunkLists is a directory for what is remembered of layers. "": nothing is.
	ChunkLists string
}

// Room is everything in this package: its parts reach each other through it.
type Room struct {
	*authorlog.Room
	Seeder         *Seeder
	Updater        *Updater
	Documents      *Documents
	Fetcher        *Fetcher
	ContentsReader *ContentsReader
	Publisher      *Publisher
}

// Open takes stock of the images that are here.
func Open(l *authorlog.Room, cfg Config, log *slog.Logger) (_ *Room, err error) {
	r := &Room{Room: l}
	if r.Seeder, err = NewSeeder(r, cfg.Links, log); err != nil {
		return nil, err
	}
	if cfg.ChunkLists != "" {
		r.Seeder.tars.dir = filepath.Join(cfg.ChunkLists, "tars")
	}
	r.Updater = NewUpdater(r, cfg.ChunkLists, log)
	r.Documents = NewDocuments(r, log)
	r.Fetcher = NewFetcher(r, cfg.Exporters, cfg.Engine, log)
	r.ContentsReader = NewContentsReader(r, log)
	r.Publisher = NewPublisher(r, cfg.Importers, cfg.Pushed, log)
	return r, nil
}
