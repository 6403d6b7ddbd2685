package transfers

import (
	"sync"
	"time"

	"github.com/opencontainers/go-digest"
)

const (
	pullKey = "pull/"
)

// OnAdvance returns a progress callback that calls progressed only when a report shows new bytes. Stalled downloads
// send reports too.
func OnAdvance(progressed func()) func(Progress) {
	var mu sync.Mutex
	seen := map[string]Progress{}
	return func(p Progress) {
		mu.Lock()
		last := seen[p.Step+p.Item]
		more := p.Done > last.Done || p.Moved.After(last.Moved)
		if more {
			seen[p.Step+p.Item] = Progress{Done: max(p.Done, last.Done), Moved: p.Moved}
		}
		mu.Unlock()
		if more {
			progressed()
		}
	}
}

// Reporter returns report, or a no-op function if report is nil.
func Reporter(report func(Progress)) func(Progress) {
	if report == nil {
		return func(Progress) {}
	}
	return report
}

// Progress is one step of a publish or fetch. Steps follow each other, except that an image is loaded
// and exported while it arrives. Items within a step interleave.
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
	Found *Found `json:"-"`
}

// Found describes the release that a fetch is about to download.
type Found struct {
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
