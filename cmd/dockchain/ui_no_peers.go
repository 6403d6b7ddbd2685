package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/internal/sentinel"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/query/diagnosis"
)

// noPeersHint returns messages saying that the node has no peers, and how to connect to some. It returns nil if the
// node has peers or is not running.
func noPeersHint(u *ui, s api.Status) []string {
	if s.Addresses.Socket == "" || s.Peers > 0 {
		return nil
	}
	if s.Private != nil && s.Private.State != "member" && s.Private.State != "waiting" {
		return []string{"no peers: " + diagnosis.Membership(*s.Private)}
	}
	return []string{
		"no peers: the node started " + u.elapsedAgo(s.Started) + " and has not found any yet",
		u.advice("dockchain doctor shows why. To connect to a node that you know, use dockchain peers --connect ADDRESS, " +
			"or dockchain run --bootstrap ADDRESS for every start. A magnet link connects you too, if its author can be reached"),
	}
}

// noteNoPeers tells the user on stderr how to find peers if the node has none. It does so only if the output format is
// a table.
func (g *global) noteNoPeers(ctx context.Context, c *api.Client) error {
	if !g.ui.isTable() {
		return nil
	}
	s, err := c.BriefStatus(ctx)
	if err != nil {
		return fmt.Errorf("reading the status: %w", err)
	}
	for _, n := range noPeersHint(g.ui, s) {
		g.ui.note("%s", n)
	}
	return nil
}

// warnNoPeers warns that the node has no peers, before a fetch by name that would wait for them. It reports whether it
// printed anything.
func (g *global) warnNoPeers(ctx context.Context, c *api.Client, target string) (warned bool) {
	if isLink(target) { // a magnet link can carry peer addresses
		return false
	}
	s, err := c.BriefStatus(ctx)
	notes := noPeersHint(g.ui, s)
	if err != nil || notes == nil || isOwnName(target) {
		return false
	}
	shown, err := c.Show(ctx, target)                  // only now, because it would wait for peers
	if isOnlyCached(shown.Found) || isNotCached(err) { // its registry has it
		return false
	}
	if (err == nil && shown.Local) || (err != nil && !errors.Is(err, api.ErrNotFound)) {
		return false
	}
	for _, n := range notes {
		g.ui.note("%s", n)
	}
	return true
}

// isOwnName reports whether target is the user's own image (me/…), which peers cannot help to find.
func isOwnName(target string) bool { return strings.HasPrefix(strings.ToLower(target), "me/") }

// noPeersError is a not-found error with its own hint, usually that the node has no peers.
type noPeersError struct {
	error
	hint string
}

func (e *noPeersError) Unwrap() error { return e.error }

// wrapNoPeers adds advice on finding peers to a not-found or timeout error if the node has no peers.
func (g *global) wrapNoPeers(ctx context.Context, c *api.Client, target string, err error) error {
	if (!errors.Is(err, api.ErrNotFound) && !errors.Is(err, api.ErrTimeout)) || isOwnName(target) {
		return err
	}
	if errors.Is(err, sentinel.ErrNotMet) { // its own hint says more
		return err
	}
	s, serr := c.BriefStatus(ctx)
	if serr != nil {
		return err
	}
	if notes := noPeersHint(g.ui, s); notes != nil {
		return &noPeersError{err, strings.Join(notes, ". ")}
	}
	return err
}
