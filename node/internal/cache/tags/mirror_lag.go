package tags

import (
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/cache/pulled"
)

// A mirrorLag says that the registry has moved a tag away from the image that a mirror last gave. Outsiders ask only
// the registry, so that mirror's later answers must not move their tag back.
type mirrorLag struct {
	Mirror   digest.Digest    `json:"mirror"`
	Registry pulled.TagRecord `json:"registry"`
}

// lagAfter returns a's mirrorLag once rec is its image, or nil if there is none.
func (a answer) lagAfter(rec pulled.TagRecord) *mirrorLag {
	var mirrored digest.Digest
	if a.Image != nil && a.Image.Alias != "" {
		mirrored = a.Image.Root.Digest
	} else if a.Lag != nil {
		mirrored = a.Lag.Mirror
	}
	switch isMirror, isSame := rec.Alias != "", rec.Root.Digest == mirrored; {
	case isMirror && isSame:
		return a.Lag
	case isMirror, isSame, mirrored == "":
		return nil
	}
	return &mirrorLag{Mirror: mirrored, Registry: rec}
}

// imageForOutsiders returns a's image, or the registry's if a mirror has repeated the one before.
func (a answer) imageForOutsiders() *pulled.TagRecord {
	if a.Lag != nil && a.Image != nil && a.Image.Root.Digest == a.Lag.Mirror {
		return &a.Lag.Registry
	}
	return a.Image
}
