package main

import (
	"context"

	"github.com/dockchains/dockchain/cmd/dockchain/doctor"
	"github.com/dockchains/dockchain/node/api"
)

// checkLostBlobs names the missing blobs of own, kept and pushed images.
func checkLostBlobs(ctx context.Context, c *api.Client, fix string) []doctor.Line {
	lost, err := c.LostBlobs(ctx)
	if err != nil || lost.Count == 0 { // other checks report an older node and an unreadable database
		return nil
	}
	return []doctor.Line{{
		Check: "blobs",
		State: doctor.Fail,
		Text:  "own, kept or pushed images have lost " + plural(lost.Count, "file"),
		Cause: "damaged or missing: " + lost.Names(),
		Mend:  fix,
	}}
}

// checkAsOwner lets root check the database and the blobs of another user's stopped node. The other checks follow as
// root, who can read the clients' files.
func (g *global) checkAsOwner(ctx context.Context, p *doctor.Patient, fix string) (lines []doctor.Line) {
	p.OpenErr = g.offline("", 0, func(c *api.Client) error {
		lines = checkLostBlobs(ctx, c, fix)
		return nil
	})
	return lines
}
