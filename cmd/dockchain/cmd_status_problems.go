package main

import (
	"context"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/query/diagnosis"
)

// statusWithProblems returns the status with all known problems, also from a stopped or an older node.
func statusWithProblems(ctx context.Context, u *ui, c *api.Client) (api.Status, error) {
	s, err := c.Status(ctx)
	isRunning := s.Addresses.Socket != ""
	if err == nil && !isRunning && len(s.FurtherNetworks) > 0 {
		if _, err = c.Networks(ctx); err == nil { // this opens them, which shows their damage
			s, err = c.Status(ctx)
		}
	}
	s.Problems = diagnosis.Problems(diagnosis.Facts{Status: s, Running: isRunning, Now: u.now()})
	return s, err
}

// addProblems adds a row for each of the node's problems that no other row shows. Scripts rely on the rows' names.
func addProblems(add func(name, value string), s api.Status) {
	const more, fix = "; dockchain doctor shows more", "; dockchain doctor shows the fix"
	for _, p := range s.Problems {
		switch {
		case hasOwnRow(p.Check, s):
		case p.Check == "store":
			add("damage", p.Text+more)
		case p.Check == "names":
			add("name", p.Text+more)
		case p.Check == "releases":
			add("missing", p.Text+"; "+p.Fix)
		case p.Text == health.UnconfirmedLogs && s.Keeper != nil:
			add("keeper", p.Text+": "+strings.Join(s.Keeper.Unconfirmed, ", ")+"; "+p.Fix)
		case p.Check == "keeper":
			add("keeper", p.Text+fix)
		case p.Check == "containerd":
			add("problem", p.Cause+fix)
		default:
			add("problem", p.Text+fix)
		}
	}
}

// hasOwnRow reports whether the problems of a check are shown with the facts from which they follow.
func hasOwnRow(check string, s api.Status) bool {
	switch check {
	case "copies", "dates", "images", "journal":
		return true
	case "author":
		return s.Frozen != "" || s.Restored != "" || s.Replaced
	case "guests":
		return s.Guests != nil && s.Guests.Problem != ""
	case "upstream":
		return len(s.RegistriesAway) > 0
	}
	return false
}
