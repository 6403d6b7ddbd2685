package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/podcheck"
)

// runMembers implements "status --site".
func runMembers(ctx context.Context, g *global) error {
	return g.withNode(ctx, func(c *api.Client) error {
		all, err := c.SiteMembers(ctx)
		if err != nil {
			return fmt.Errorf("asking the members of the site: %w", err)
		}
		if err := g.ui.print(membersView(g.ui, all)); err != nil {
			return err
		}
		if missed := missedMembers(all); len(missed) > 0 {
			g.ui.note("Missed %d of %s.", len(missed), plural(len(all), "member"))
		}
		if !g.ui.isTable() {
			return nil
		}
		for _, text := range memberProblems(all) {
			g.ui.note("%s", text)
		}
		return nil
	})
}

// memberProblems describes each problem once, with the machines that have it.
func memberProblems(all []api.MemberStatus) (texts []string) {
	machines := map[podcheck.Problem][]string{}
	for _, m := range all {
		for _, p := range m.Problems {
			machines[p] = append(machines[p], cmp.Or(m.Name, m.Peer))
		}
	}
	for p, names := range machines {
		texts = append(texts, fmt.Sprintf("%s: %s. Fix: %s", strings.Join(names, ", "), p.Text, p.Fix))
	}
	slices.Sort(texts)
	return texts
}

func membersView(u *ui, all []api.MemberStatus) view {
	v := view{value: all, list: anyList(all), header: []string{"NAME", "STATE", "PULLS", "SAVED", "SIZE", "PULLS LEFT", "VERSION", "ID"}, shortIDs: true}
	for _, m := range all {
		v.names = append(v.names, m.Peer)
		if m.Silent {
			v.rows = append(v.rows, []string{orDash(m.Name), u.missedState(m.SiteMember), "-", "-", "-", "-", "-", m.Peer})
			continue
		}
		today := api.PullFigures{}
		if m.Today != nil {
			today = *m.Today
		}
		var left []string
		for _, l := range m.RateLimits {
			left = append(left, fmt.Sprintf("%d of %d from %s", l.Remaining, l.Limit, l.Registry))
		}
		state := "running for " + u.age(m.Started)
		if len(m.Problems) > 0 {
			state += ", " + plural(len(m.Problems), "problem")
		}
		v.rows = append(v.rows, []string{
			orDash(m.Name), state, formatCount(today.Pulls), units.Bytes(today.Saved), units.Bytes(m.Bytes),
			orDash(strings.Join(left, ", ")), orDash(m.Version), m.Peer,
		})
	}
	if slices.ContainsFunc(all, func(m api.MemberStatus) bool { return m.Zone != "" }) {
		v.header = slices.Insert(v.header, 1, "ZONE")
		for i, m := range all {
			v.rows[i] = slices.Insert(v.rows[i], 1, orDash(m.Zone))
		}
	}
	return v
}

func missedMembers(all []api.MemberStatus) (missed []api.SiteMember) {
	for _, m := range all {
		if m.Silent {
			missed = append(missed, m.SiteMember)
		}
	}
	return missed
}

// missedState says why m was missed and, unless it still runs, when it was last seen.
func (u *ui) missedState(m api.SiteMember) string {
	state := "no answer"
	switch m.Reason {
	case "unsupported":
		return "incompatible version"
	case "unreached":
		return "not reached"
	case "left":
		state = "stopped"
	}
	if !m.LastContact.IsZero() {
		state += ", seen " + u.elapsedAgo(m.LastContact)
	}
	return state
}

// noteUnresponsive prints on stderr how many members a request to the site missed, and the first of them.
func (u *ui) noteUnresponsive(missed []api.SiteMember) {
	if len(missed) == 0 {
		return
	}
	var names []string
	for _, m := range missed {
		names = append(names, fmt.Sprintf("%s (%s)", cmp.Or(m.Name, m.Peer), u.missedState(m)))
	}
	u.note("Missed %s, whose pulls are not included: %s", plural(len(missed), "member"), memberList(names))
}

// noteRateLimits prints the remaining pull quota of upstream registries on stderr. It ignores errors.
func (u *ui) noteRateLimits(ctx context.Context, c *api.Client) {
	s, err := c.Status(ctx)
	if err != nil || !u.isTable() {
		return
	}
	for _, l := range s.RateLimits {
		u.note("%s", rateLimitText(l))
	}
}

// rateLimitText formats the remaining pull quota of an upstream registry.
func rateLimitText(l api.RateLimit) string {
	text := fmt.Sprintf("%s allows %d more of %s", l.Registry, l.Remaining, plural(l.Limit, "pull"))
	if l.Window > 0 {
		text += " in " + units.Duration(time.Duration(l.Window)*time.Second)
	}
	return text
}
