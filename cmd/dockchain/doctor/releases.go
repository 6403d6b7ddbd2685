package doctor

import (
	"github.com/dockchains/dockchain/internal/diagnosis"
	"github.com/dockchains/dockchain/node/api"
)

// MissingReleases describes the user's releases that are not on the disk, and how to get them back. Both results are
// empty if m is nil.
func MissingReleases(m *api.MissingReleases) (problem, fix string) {
	return diagnosis.MissingReleases(m)
}
