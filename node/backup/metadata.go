package backup

import (
	"time"

	"github.com/dockchains/dockchain/node/store"
)

// format is that of the archives which this program writes; it reads those before it, too.
const format = 1

// Names in the archive.
const (
	aboutName  = "backup.json"
	endName    = "end.json"
	failedName = "failed" // a sentence, in the place of what could not be read
	configName = "config.toml"
	authorDir  = "author/"
	recordsDir = "records/"
	blobsDir   = "blobs/"
)

// About is the first thing in a backup.
type About struct {
	Format  int       `json:"format"`
	Program string    `json:"program"` // its version
	Made    time.Time `json:"made"`
	Network string    `json:"network"`
	Author  string    `json:"author"`
	Data    int       `json:"data_format"` // of the records
	Images  bool      `json:"images"`      // whether their files are in it
	// Mainline tells that images are announced to BitTorrent's own DHT unless told otherwise.
	Mainline bool `json:"mainline,omitempty"`
}

// Contents is how much there is, as people count it.
type Contents = store.Contents

// Total is the last thing in it.
type Total struct {
	Contents
	Files int   `json:"files"` // of images
	Bytes int64 `json:"bytes"` // of these files
}

// Summary is what a backup says of itself.
type Summary struct {
	About
	Total
}
