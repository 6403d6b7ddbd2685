package registry

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// MayName checks whether an alias may be assigned to an author. It returns ErrAliasTaken if the alias would shadow
// pushed repositories or an upstream registry. A name that already refers to an author is allowed, because it shadows
// nothing new.
func (r *Registry) MayName(_ context.Context, a api.Alias) error {
	if slices.Contains(r.Gateway.Roots(), a.Name) { // even by force, because the node would not start again
		return fmt.Errorf("%w: the setting publish_pushes uses %s/…", api.ErrAliasTaken, a.Name)
	}
	if a.Force || !authorRegexp().MatchString(a.Name) {
		return nil
	}
	if o, err := r.Authors.OwnerOf(a.Name); err != nil || o != authorlog.OwnerNone {
		return err
	}
	if isHost(a.Name) {
		return fmt.Errorf("%w: %s/… are images of the registry %s", api.ErrAliasTaken, a.Name, a.Name)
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
	return fmt.Errorf("%w: you pushed %s%s here, which could no longer be pulled", api.ErrAliasTaken, strings.Join(pushed, ", "), more)
}

// maxNamesShown is the maximum number of repositories listed in the error about an alias that would shadow them.
const maxNamesShown = 3

// describeAlias returns a phrase for error messages that says which author the alias name refers to.
func (r *Registry) describeAlias(ctx context.Context, name string) string {
	aliases, err := r.Lists.Aliases(ctx)
	for _, a := range aliases {
		if err == nil && a.Name == name {
			return name + " is your name for the author " + a.Author
		}
	}
	return name + " is another author"
}
