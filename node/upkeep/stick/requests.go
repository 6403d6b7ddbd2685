package stick

import (
	"github.com/dockchains/dockchain/node/api"
)

func failureOf(err error) api.StickFailure {
	if err == nil {
		return api.StickFailure{}
	}
	p, _ := api.Lookup(err)
	return api.StickFailure{Error: err.Error(), Code: p.Code, Hint: p.Hint}
}
