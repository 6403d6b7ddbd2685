package registry

import (
	"context"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// MayName says why an author should not have a name, as an ErrAliasTaken: repositories
// that were pushed here, or images of another registry, could not be pulled any more. A
// name that an author has already hides nothing more.
func (r *Registry) MayName(_ context.Context, a authorlog.Alias) error {
	if a.Force || !authorRegexp().MatchString(a.Name) {
		return nil
	}
	if o, err := r.Exchange.OwnerOf(a.Name); err != nil || o != authorlog.OwnerNone {
		return err
	}
	if isHost(a.Name) {
		return fmt.Errorf("%w: %s/… are images of the registry %s", errdefs.ErrAliasTaken, a.Name, a.Name)
	}
	pushed, err := r.repositories.listAfter(repoKey(a.Name+"/"))("", maxNamesShown+1)
	if err != nil || len(pushed) == 0 {
		return err
	}
	for i := range pushed {
		pushed[i] = a.Name + "/" + pushed[i]
	}
	more := ""
	if len(pushed) > maxNamesShown {
		pushed, more = pushed[:maxNamesShown], " and others"
	}
	return fmt.Errorf("%w: you pushed %s%s here, which could no longer be pulled", errdefs.ErrAliasTaken, strings.Join(pushed, ", "), more)
}

// maxNamesShown is how many repositories a message names.
const maxNamesShown = 3

// describeAlias says which author a petname means.
func (r *Registry) describeAlias(ctx context.Context, name string) string {
	if r.lists != nil {
		aliases, err := r.lists.Aliases(ctx)
		for _, a := range aliases {
			if err == nil && a.Name == name {
				return name + " is your name for the author " + a.Author
			}
		}
	}
	return name + " is another author"
}
