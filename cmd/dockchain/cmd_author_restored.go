package main

import (
	"context"
	"fmt"

	"github.com/dockchains/dockchain/cmd/dockchain/doctor"
	"github.com/dockchains/dockchain/node/api"
)

// backupReminder is printed after a key change.
const backupReminder = "make a new backup: older ones can no longer change the keys, or sign"

// runNobodyElse tells a node restored from a backup that nobody else has a newer copy of its author's log. The node
// then resumes signing, without waiting for peers to confirm that.
func runNobodyElse(ctx context.Context, g *global) error {
	return runAuthorAs(ctx, g, "continuing without other copies of your log", func(a api.AuthorStatus) view {
		v := authorView(a)
		if a.CanSign || a.Threshold > 1 {
			v.lines = append(v.lines, fmt.Sprintf("this node signs for your author again, from after entry %d on", a.Size-1))
		} else {
			v.lines = append(v.lines, doctor.KeysReplaced+": another node changed them; "+doctor.ReplacedFix)
		}
		return v
	}, func(ctx context.Context, c *api.Client) (api.AuthorStatus, error) { return c.NobodyElse(ctx) })
}
