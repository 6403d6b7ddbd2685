package api

import (
	"time"

	"github.com/opencontainers/go-digest"
)

// Progress is one step of a publish or fetch. Steps follow each other, except that an image is loaded
// and exported while it arrives. Items within a step interleave.
//
// See [Client.Publish] and [Client.Fetch].
type Progress struct {
	// Step is one of "find", "import", "hash", "fetch", "verify", "load",
	// "export", "index", "upload", "announce".
	Step  string  `json:"step"`
	Item  string  `json:"item,omitempty"` // digest of the blob, or what the node is looking for
	Done  int64   `json:"done"`           // bytes processed so far
	Total int64   `json:"total"`          // total bytes to process; 0 if unknown
	Rate  float64 `json:"rate,omitempty"` // bytes per second
	Peers int     `json:"peers,omitempty"`
	// Warning says why the download is waiting, such as for a relay budget.
	Warning string `json:"warning,omitempty"`
	// Moved is when bytes last arrived, even unverified ones. It is not sent to API clients.
	Moved time.Time `json:"-"`
	// Found is the result of the "find" step, and nil until then. It is not sent to API clients.
	Found *FoundImage `json:"-"`
}

// FoundImage describes the release that a fetch is about to download.
type FoundImage struct {
	Ref    string // the image's name, with the author's local alias
	Digest digest.Digest
	Size   int64 // total size of the blobs, in bytes
}

// Transfer is a fetch in progress.
type Transfer struct {
	Target  string    `json:"target"`
	Done    int64     `json:"done"`
	Total   int64     `json:"total"`
	Rate    float64   `json:"rate"`
	Peers   int       `json:"peers"`
	Started time.Time `json:"started"`
}
