package doctor

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// expiryWarning is how long before a network membership expires the doctor starts to warn.
const expiryWarning = 7 * 24 * time.Hour

// Membership describes the node's membership status in the private network n.
func Membership(n api.Network) string {
	switch n.State {
	case "member":
	case "refused":
		return "members refuse this node: " + n.Reason
	default:
		return n.Reason
	}
	text := "this node is a member, as " + n.Member
	if n.May == "read" {
		text += ", read-only"
	}
	if !n.Until.IsZero() {
		text += ", until " + n.Until.Format(time.DateOnly)
	}
	return text
}

func checkMembers(ctx context.Context, p *Patient) (lines []Line) {
	node, is := p.Node.(api.Networks)
	if !is {
		return nil
	}
	all, _ := node.Networks(ctx) // an older node has no such route
	for _, n := range all {
		text := n.Name + ": " + Membership(n)
		switch {
		case !n.Private:
		case n.State == "left" || n.State == "member" && (n.Until.IsZero() || time.Until(n.Until) > expiryWarning):
			lines = append(lines, ok("members", text)...)
		case n.State == "waiting":
			lines = append(lines, warn("members", text,
				"no member has answered, or those who did have an older list",
				"start the node, and check that it can reach the addresses in the invitation")...)
		case n.State == "broken":
			lines = append(lines, warn("members", text, "its data is in "+n.Location, "fix the cause, and run dockchain network")...)
		default:
			lines = append(lines, warn("members", text, "only the founder decides who is in", "ask for a new invitation, and run dockchain network join")...)
		}
	}
	return lines
}
