package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/keyadvice"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/query/diagnosis"
)

// backupReminder is printed after a key change.
const backupReminder = "make a new backup: older ones can no longer change the keys, or sign"

// runNobodyElse tells a node restored from a backup that nobody else has a newer copy of its author's log. The node
// then resumes signing, without waiting for peers to confirm that. The user's keeper gets the same assurance.
func runNobodyElse(ctx context.Context, g *global) error {
	var before api.Status
	err := runAuthorAs(ctx, g, "continuing without other copies of your log", func(a api.AuthorStatus) view {
		v := authorView(a)
		if a.CanSign || a.Threshold > 1 {
			v.lines = append(v.lines, fmt.Sprintf("this node signs for your author again, from after entry %d on", a.Size-1))
		} else {
			advice := keyadvice.For(before.UsesCIKey)
			v.lines = append(v.lines, diagnosis.KeysReplaced+": another node changed them; "+advice.Replaced)
		}
		return v
	}, func(ctx context.Context, c *api.Client) (api.AuthorStatus, error) {
		before, _ = c.Status(ctx) // only for notes and advice
		a, err := c.NobodyElse(ctx)
		if k := before.Keeper; err == nil && k != nil && len(k.Unconfirmed) > 0 {
			g.ui.note("This keeper takes entries again from: %s.", strings.Join(k.Unconfirmed, ", "))
		}
		if err == nil && len(before.IncompleteLogs) > 0 {
			g.warn("you gave up lost entries, so revoked releases of these authors may be served again: %s",
				strings.Join(before.IncompleteLogs, ", "))
		}
		return a, err
	})
	if err != nil {
		return err
	}
	if err := confirmKeeper(ctx, g); err != nil {
		g.warn("your keeper did not get this confirmation: %s", oneLine(err.Error()))
	}
	return nil
}

// confirmKeeper tells the user's keeper, if there is one, that no other node has newer entries of the user's log.
func confirmKeeper(ctx context.Context, g *global) error {
	s := &g.signing
	if err := g.applyKeeperSetting(ctx, s); err != nil {
		return err
	}
	err := g.withNode(ctx, func(c *api.Client) error {
		synced, err := s.sync(ctx, c, api.SyncRequest{NobodyElse: true})
		if err == nil && synced.Keeper != "" {
			g.ui.note("%s continues your log after entry %d.", keeper.HostOf(synced.Keeper), synced.Size-1)
		}
		return err
	})
	if !s.hasKeeper() && errors.Is(err, api.ErrNotRunning) {
		return nil // only a running node could have named one, with its flag
	}
	return err
}
