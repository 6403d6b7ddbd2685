package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dockchains/dockchain/cmd/dockchain/doctor"
	"github.com/dockchains/dockchain/node/api"
)

// noPeersHint tells a user whose node runs without peers that it does, since when it looks for
// some, and how to meet others. Nothing, where there are peers or no node runs.
func noPeersHint(u *ui, s api.Status) []string {
	if s.Addresses.Socket == "" || s.Peers > 0 {
		return nil
	}
	if s.Private != nil && s.Private.State != "member" && s.Private.State != "waiting" {
		return []string{"no peers: " + doctor.Membership(*s.Private)}
	}
	started := "just now"
	if u.now().Sub(s.Started) >= time.Minute {
		started = u.age(s.Started) + " ago"
	}
	return []string{
		"no peers: the node started " + started + " and has not found any yet",
		"dockchain doctor shows why. To connect to a node that you know, use dockchain peers --connect ADDRESS, or dockchain run --bootstrap ADDRESS for every start. Fetching a magnet link also connects you",
	}
}

// noteNoPeers tells a person the same after a list.
func (g *global) noteNoPeers(ctx context.Context, c *api.Client) error {
	if !g.ui.isTable() {
		return nil
	}
	s, err := c.Status(ctx)
	if err != nil {
		return fmt.Errorf("reading the status: %w", err)
	}
	for _, n := range noPeersHint(g.ui, s) {
		g.ui.note("%s", n)
	}
	return nil
}

// warnNoPeers says before a fetch by name, which waits for peers, that there are none.
func (g *global) warnNoPeers(ctx context.Context, c *api.Client, target string) (told bool) {
	if strings.HasPrefix(strings.ToLower(target), "magnet:") { // it names some
		return false
	}
	if shown, err := c.Show(ctx, target); err == nil && shown.Local || err != nil && !errors.Is(err, api.ErrNotFound) {
		return false
	}
	s, err := c.Status(ctx)
	notes := noPeersHint(g.ui, s)
	if err != nil || notes == nil || isOwnName(target) {
		return false
	}
	for _, n := range notes {
		g.ui.note("%s", n)
	}
	return true
}

// isOwnName tells of a name that nobody else can know more of.
func isOwnName(target string) bool { return strings.HasPrefix(strings.ToLower(target), "me/") }

// noPeersError is that something was not found by a node without peers.
type noPeersError struct {
	error
	hint string
}

func (e *noPeersError) Unwrap() error { return e.error }

// wrapNoPeers says of what was not found that there was nobody to ask.
func (g *global) wrapNoPeers(ctx context.Context, c *api.Client, target string, err error) error {
	if !errors.Is(err, api.ErrNotFound) && !errors.Is(err, api.ErrTimeout) || isOwnName(target) {
		return err
	}
	s, serr := c.Status(ctx)
	if serr != nil {
		return err
	}
	if notes := noPeersHint(g.ui, s); notes != nil {
		return &noPeersError{err, strings.Join(notes, ". ")}
	}
	return err
}
