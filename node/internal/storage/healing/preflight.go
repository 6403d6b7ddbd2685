package healing

import (
	"errors"
	"slices"

	"github.com/dockchains/dockchain/internal/damage"
	"github.com/dockchains/dockchain/internal/dirtree"
	"github.com/dockchains/dockchain/node/internal/author/keeperstate"
	"github.com/dockchains/dockchain/node/store"
)

// CheckMounted returns an error if the database's folder is empty, like a mount point without its disk, although the
// node was more than a cache. It changes nothing, and needs no lock.
func (d Dir) CheckMounted() error {
	for _, name := range []string{"db", "db/records"} {
		if d.has(name) && !d.hasFiles(name) && d.wasMoreThanCache() {
			return &damage.Error{
				Path:  d.path(name),
				Cause: errors.New("it is empty, so its disk may not be mounted"),
				Fix:   "nothing was changed. Mount that disk. To go on without the records, run " + d.command("repair"),
			}
		}
	}
	return nil
}

// GuardCopiedKeeper treats the copy of a running keeper as a restored one, because the original may have taken more
// entries. Call it before the database is opened.
func (d Dir) GuardCopiedKeeper() error {
	keeper := keeperstate.In(d.home)
	if !keeper.IsKeeper() || !store.WasCopiedOpen(d.path("db")) {
		return nil
	}
	return keeper.MarkRestored()
}

// wasMoreThanCache reports whether the files outside the database prove that.
func (d Dir) wasMoreThanCache() bool {
	hasRun := d.has(witnessKeyFile) // an invitation is saved before the first start
	proofs := []string{"invitation", "networks", "journal", "journal-copies"}
	return keeperstate.In(d.home).IsKeeper() || (hasRun && slices.ContainsFunc(proofs, d.hasFiles))
}

func (d Dir) hasFiles(name string) bool { return !dirtree.IsEmpty(d.path(name)) }
