package health

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"
)

const (
	maxLostBlobs = 1000 // a backup's totals must fit in 1 MiB
	maxLostNamed = 5
)

// LostBlobs describes the blobs of own, kept and pushed images that a node once had, and that are damaged or missing.
type LostBlobs struct {
	Count int           `json:"count"`
	Blobs []LostBlob    `json:"blobs"` // sorted by digest, 1000 at most
	Sum   digest.Digest `json:"sum"`   // identifies the whole set
}

// A LostBlob is a damaged or missing blob.
type LostBlob struct {
	Digest digest.Digest `json:"digest"`
	Image  string        `json:"image"` // an image or a pushed repository that needs it
}

// NewLostBlobs describes the given blobs, which are mapped to the names of their images.
func NewLostBlobs(images map[digest.Digest]string) LostBlobs {
	all := slices.Sorted(maps.Keys(images))
	l := LostBlobs{Count: len(all), Blobs: []LostBlob{}, Sum: digest.FromString(fmt.Sprint(all))}
	for _, d := range all[:min(len(all), maxLostBlobs)] {
		l.Blobs = append(l.Blobs, LostBlob{d, images[d]})
	}
	return l
}

// The name and the fix of the check that [LostBlobsProblem] makes.
const (
	LostBlobsCheck = "blobs"
	LostBlobsFix   = "dockchain doctor shows how to get them back"
)

// LostBlobsProblem describes the loss, or returns nil if l is nil or empty.
func LostBlobsProblem(l *LostBlobs) *Problem {
	if l == nil || l.Count == 0 {
		return nil
	}
	files := fmt.Sprint(l.Count, " files")
	if l.Count == 1 {
		files = "1 file"
	}
	return &Problem{
		Text:   "own, kept or pushed images have lost " + files,
		Cause:  "damaged or missing: " + l.Names(),
		Fix:    LostBlobsFix,
		Failed: true,
	}
}

// Names lists the first few images, each with one of its lost blobs.
func (l LostBlobs) Names() string {
	var names []string
	isNamed := map[string]bool{}
	for _, b := range l.Blobs {
		if !isNamed[b.Image] && len(names) < maxLostNamed {
			names, isNamed[b.Image] = append(names, fmt.Sprintf("%s of %s", b.Digest, b.Image)), true
		}
	}
	if more := l.Count - len(names); more > 0 {
		names = append(names, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(names, ", ")
}
