package diagnosis

import (
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/node/api"
)

// names checks the domains and accounts that the user claims, and reports other authors' names whose owner changed.
func names(f Facts) (all found) {
	for _, c := range f.Claims {
		fix := "then run dockchain author claim " + c.Name
		switch {
		case !c.Holds:
			all = append(all, warn(c.Name+" does not name you", c.Problem, fix+"; or give the name up with --end"))
		case c.Problem != "":
			all = append(all, warn(c.Name+" cannot be checked, and nodes drop such a name after 30 days", c.Problem, fix))
		}
	}
	for _, c := range f.Status.ChangedNames {
		all = append(all, warn(HandsChanged(c), fmt.Sprintf("it named %s, and now names %s", c.Before, c.Now), HandsFix(c)))
	}
	return all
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
	return fmt.Sprintf("to accept the new owner: dockchain alias add %s; "+
		"to keep the earlier one: dockchain alias add %[1]s %s", c.Name, c.Before)
}
