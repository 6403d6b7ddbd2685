package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/podcheck"
	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
)

// runMembers implements "status --site". It lists the nodes of this node's site, the group that shares upstream
// images.
func runMembers(ctx context.Context, g *global) error {
	return g.withNode(ctx, func(c *api.Client) error {
		all, err := c.SiteMembers(ctx)
		if err != nil {
			return fmt.Errorf("asking the members of the site: %w", err)
		}
		if err := g.ui.print(membersView(g.ui, all)); err != nil || !g.ui.isTable() {
			return err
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
			v.rows = append(v.rows, []string{orDash(m.Name), "no answer", "-", "-", "-", "-", "-", m.Peer})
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
		state := "running for " + u.elapsed(m.Started)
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

// noteUnresponsive prints on stderr the nodes in silent. They did not answer a query sent to this node's site, the
// group of nodes that share upstream images.
func (u *ui) noteUnresponsive(silent []api.SiteMember) {
	if len(silent) == 0 {
		return
	}
	var names []string
	for _, m := range silent {
		name := m.Peer
		if m.Name != "" {
			name = m.Name + " (" + m.Peer + ")"
		}
		names = append(names, name)
	}
	u.note("%s did not answer, so their pulls are missing: %s", plural(len(silent), "member"), strings.Join(names, ", "))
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
