package doctor

import (
	"context"
	"slices"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
)

// keeperCheck is also the name under which the node reports what its last comparison has found.
const keeperCheck = "own keeper"

// checkRegistryKeeper has the node compare the user's log with the registry that it names.
func checkRegistryKeeper(ctx context.Context, p *Patient) []Line {
	claims := p.claims(ctx)
	i := slices.IndexFunc(claims, func(c api.OwnClaim) bool { return c.Keeper })
	if i < 0 {
		return nil
	}
	namespace := claims[i].Name
	check, err := p.Node.CheckKeeper(ctx, api.KeeperCheckRequest{Namespace: namespace})
	switch {
	case err != nil:
		return warn(keeperCheck, "cannot read your keeper "+namespace, err.Error(),
			"try again later; if you have deleted its repository, run dockchain author claim "+namespace)
	case !check.Current:
		return problemLines(keeperCheck, health.RegistryBehind(namespace))
	case check.Unlisted != "":
		return warn(keeperCheck, "cannot list the releases at your keeper "+namespace, check.Unlisted, "try again later")
	case len(check.Lacking) > 0:
		return problemLines(keeperCheck, health.RegistryLacks(namespace, check.Lacking))
	case check.LackingDocuments > 0:
		return problemLines(keeperCheck, health.RegistryLacksDocuments(namespace, check.LackingDocuments))
	}
	return ok(keeperCheck, namespace+" has your log and your valid releases")
}
