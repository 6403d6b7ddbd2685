package node

import (
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorkeys"
	"github.com/dockchains/dockchain/node/author/keeperstate"
	"github.com/dockchains/dockchain/node/private/membership"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// ExportCIKey returns a value for [Config.CIKey] that signs as the author of the data directory home, with the keeper
// that has just confirmed the log.
func ExportCIKey(home string, confirmed api.Synced) (string, error) {
	k, err := authorkeys.In(home).CIKey()
	if err != nil {
		return "", err
	}
	if err := keeperstate.In(home).UnmarkSoleSigner(); err != nil {
		return "", err
	}
	k.Keeper, k.LogSize = confirmed.Keeper, confirmed.Size
	private, err := membership.Read(home)
	if err != nil {
		return "", err
	}
	if private != nil {
		k.Network, k.Invitation = private.LocalName, private.Encode()
	} else {
		k.Network, err = datadir.Network(home, "")
	}
	return k.Encode(), err
}
