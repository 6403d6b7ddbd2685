package doctor

import (
	"context"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/node/api"
)

// checkNames checks the domains and accounts that the user claims, and reports other authors' names whose owner
// changed.
func checkNames(ctx context.Context, p *Patient) (lines []Line) {
	node, is := p.Node.(interface {
		Claims(context.Context) ([]api.OwnClaim, error)
	})
	if !is {
		return nil
	}
	own, _ := node.Claims(ctx) // node errors are reported by another check
	var hold []string
	for _, c := range own {
		switch {
		case !c.Holds:
			lines = append(lines, warn("names", c.Name+" does not name you", c.Problem,
				"then run dockchain author claim "+c.Name+"; or give the name up with --end")...)
		case c.Problem != "":
			lines = append(lines, warn("names", c.Name+" cannot be checked, "+
				"and nodes drop such a name after 30 days", c.Problem, "then run dockchain author claim "+c.Name)...)
		default:
			hold = append(hold, c.Name)
		}
	}
	s, _ := p.Node.Status(ctx)
	for _, c := range s.ChangedNames {
		lines = append(lines, warn("names", HandsChanged(c), fmt.Sprintf("it named %s, and now names %s", c.Before, c.Now), HandsFix(c))...)
	}
	if len(lines) == 0 && len(hold) > 0 {
		return ok("names", "these name you: "+strings.Join(hold, ", "))
	}
	return lines
}

// HandsChanged describes a domain or account name that now belongs to a different author.
func HandsChanged(c api.ChangedName) string {
	if c.Kept {
		return c.Name + " now names another author; here it still means the earlier one"
	}
	return c.Name + " now names another author, so it means nobody"
}

// HandsFix returns the commands with which the user accepts or rejects the new owner of a name.
func HandsFix(c api.ChangedName) string {
	if strings.Contains(c.Name, "/") {
		return "to accept the new owner: dockchain alias rm " + c.Name
	}
	return fmt.Sprintf("to accept the new owner: dockchain alias add %s; to keep the earlier one: dockchain alias add %[1]s %s", c.Name, c.Before)
}
