package main

import (
	"context"
	"slices"

	"github.com/dockchains/dockchain/cmd/dockchain/doctor"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
)

// checkLostBlobs names the missing blobs of own, kept and pushed images, in one network or else in all.
func checkLostBlobs(ctx context.Context, c *api.Client, home, network string) []doctor.Line {
	lines := lostBlobLines(ctx, c, lostBlobsFix(home, network))
	all, err := c.Networks(ctx)
	if err != nil {
		return append(lines, uncheckedBlobsLine(err))
	}
	for _, n := range all {
		if !n.First && network == "" {
			lines = append(lines, lostBlobLines(ctx, c.In(n.Name), lostBlobsFix(home, n.Name))...)
		}
	}
	return lines
}

func uncheckedBlobsLine(err error) doctor.Line {
	return doctor.Line{
		Check: health.LostBlobsCheck,
		State: doctor.Warn,
		Text:  "cannot check whether images lack files",
		Cause: err.Error(),
		Mend:  "fix the other problems, and repeat dockchain doctor",
	}
}

func lostBlobLines(ctx context.Context, c *api.Client, fix string) []doctor.Line {
	lost, err := lostBlobsOf(ctx, c)
	if err != nil {
		return []doctor.Line{uncheckedBlobsLine(err)}
	}
	p := health.LostBlobsProblem(lost)
	if p == nil {
		return nil
	}
	return []doctor.Line{{Check: health.LostBlobsCheck, State: doctor.Fail, Text: p.Text, Cause: p.Cause, Mend: fix}}
}

// withLostBlobs replaces the node's cached report of lost blobs by the result of checkLostBlobs.
func withLostBlobs(lines, lost []doctor.Line) []doctor.Line {
	isCached := func(l doctor.Line) bool { return l.Mend == health.LostBlobsFix }
	return append(slices.DeleteFunc(lines, isCached), lost...)
}

// checkAsOwner lets root check the database and the blobs of another user's stopped node. The other checks follow as
// root, who can read the clients' files.
func (g *global) checkAsOwner(ctx context.Context, p *doctor.Patient, home, network string) (lines []doctor.Line) {
	p.OpenErr = g.offline("", 0, func(c *api.Client) error {
		lines = checkLostBlobs(ctx, c, home, network)
		return nil
	})
	return lines
}
