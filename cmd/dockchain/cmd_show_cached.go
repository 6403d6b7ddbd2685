package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
)

// maxMemberRows limits the members that a terminal lists for an image.
const maxMemberRows = 10

// isOnlyCached reports whether f is a cached image that nobody shares.
func isOnlyCached(f api.Found) bool { return f.Cached != nil && f.Shared == nil }

// isNotCached reports whether err is the node's answer for an image of a registry that it has not cached.
func isNotCached(err error) bool {
	return errors.Is(err, api.ErrNotFound) && strings.Contains(err.Error(), "is not cached on this node")
}

// explainNotShown adds the next step to err, with which showing target has failed.
func (g *global) explainNotShown(ctx context.Context, c *api.Client, target string, err error) error {
	if isNotCached(err) {
		return err
	}
	_, invalid := upstream.ParseRef(hubLibrary + target)
	isHubName := invalid == nil && !strings.Contains(target, "/") && !isImageID(target)
	if isHubName && errors.Is(err, api.ErrBadRequest) {
		g.ui.note("%s is not cached on this node.", hubLibrary+target)
	}
	return g.wrapNoPeers(ctx, c, target, err)
}

// cachedAccess says in one word who can get an image from its registry.
func cachedAccess(c *api.Cached) string {
	switch {
	case c.Private:
		return "private"
	case c.Intranet:
		return "intranet"
	}
	return "public"
}

// hereText says how much of an image is on this node.
func hereText(f api.Found) string {
	switch {
	case len(f.LocalPlatforms) > 0:
		return "only " + strings.Join(f.LocalPlatforms, ", ")
	case f.Local || f.Cached == nil || f.Cached.OnlyMembers:
		return yesNo(f.Local)
	case !f.Cached.Complete:
		return "incomplete"
	}
	return "cached " + strings.Join(f.Cached.Platforms, ", ") // a shared image that this node does not seed
}

// cachedRows returns the rows that show adds for a cached image.
func cachedRows(u *ui, s api.Shown) [][]string {
	c := s.Cached
	lastPull, members := formatTimestamp(c.LastPull), c.Members
	if u.isTableOnTerminal() {
		lastPull, members = units.Ago(c.LastPull, u.now()), members[:min(len(members), maxMemberRows)]
	}
	rows := [][]string{
		{"tags", orDash(strings.Join(c.Tags, ", "))},
		{"last pull", lastPull},
		{"access", cachedAccess(c)},
		{"pinned", yesNo(c.Pinned)},
		{"signatures", signaturesText(s.SignedBy, c.Signatures)},
	}
	if c.Blocked {
		rows = append(rows, []string{"blocked", "yes"})
	}
	if c.UnmetRules != "" {
		rows = append(rows, []string{"unmet rules", oneLine(c.UnmetRules)})
	}
	for _, m := range members {
		name := cmp.Or(m.Name, m.Peer)
		if m.Self {
			name += " (this node)"
		}
		rows = append(rows, []string{"member", strings.TrimSpace(name + "  " + strings.Join(m.Platforms, ", "))})
	}
	if more := len(c.Members) - len(members); more > 0 {
		rows = append(rows, []string{"member", fmt.Sprintf("and %d more; -o json lists all", more)})
	}
	if c.MembersUnknown > 0 {
		rows = append(rows, []string{"unknown", plural(c.MembersUnknown, "member") + " did not answer, and may have it too"})
	}
	return rows
}

func signaturesText(trusted []string, stored int) string {
	switch {
	case len(trusted) > 0:
		return "by " + joinWithAnd(trusted)
	case stored > 0:
		return fmt.Sprintf("%d, none by people you trust", stored)
	}
	return "none known here"
}

// layerSummary returns the number of layers of a cached image, or "" if it is unknown.
func layerSummary(ctx context.Context, c *api.Client, s api.Shown) string {
	contents, err := c.Contents(ctx, api.ContentsRequest{Target: s.Cached.Repository + "@" + s.Digest})
	if err != nil {
		return ""
	}
	text, missing := fmt.Sprint(len(contents.Layers)), 0
	if len(s.Platforms) > 1 && contents.Platform != "" {
		text += " for " + contents.Platform
	}
	for _, l := range contents.Layers {
		if !l.Local {
			missing++
		}
	}
	if missing > 0 {
		text += fmt.Sprintf(", %d missing", missing)
	}
	return text
}
