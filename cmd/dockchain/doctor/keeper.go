package doctor

import (
	"context"

	"github.com/dockchains/dockchain/internal/health"
)

// checkKeeper checks that a keeper has its authors' images, and takes their entries.
func checkKeeper(ctx context.Context, p *Patient) []Line {
	if p.Node == nil {
		return nil
	}
	s, _ := p.Node.Status(ctx) // checkStore reports the error
	k := s.Keeper
	if k == nil {
		return nil
	}
	return append(problemLines("keeper", health.KeptImages(k.Images, k.Missing)),
		problemLines("keeper", health.KeptLogs(len(k.Unconfirmed)))...)
}
