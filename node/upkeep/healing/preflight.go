package healing

import (
	"errors"
	"slices"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/author/keeperstate"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/damage"
)

// databaseRequiredFile is an empty file. It exists while the node is more than a cache.
const databaseRequiredFile = "db.required"

// CheckMounted returns an error if the database's folder is empty, like a mount point without its disk, although the
// node was more than a cache. It changes nothing, and needs no lock.
func (d Dir) CheckMounted() error {
	for _, name := range []string{"db", "db/records"} {
		if d.has(name) && !d.hasFiles(name) && d.wasMoreThanCache() {
			return d.emptyFolderError(name, "To go on without the records, run "+d.command("repair"))
		}
	}
	return nil
}

// RequireDatabase records whether the node is more than a cache, for [Dir.CheckMounted].
func (d Dir) RequireDatabase(isRequired bool) error {
	switch {
	case d.has(databaseRequiredFile) == isRequired:
		return nil
	case isRequired:
		return durable.Write(d.path(databaseRequiredFile), nil, 0o600)
	}
	return d.remove(databaseRequiredFile)
}

// EmptyBlobsError returns the error for an empty blobs/ that had images which may exist nowhere else.
func (d Dir) EmptyBlobsError() error {
	return d.emptyFolderError("blobs", "To get its images from a backup, run "+
		d.command("restore FILE")+". To go on without them, run "+d.command("repair"))
}

func (d Dir) emptyFolderError(name, otherwise string) error {
	return &damage.Error{
		Path:  d.path(name),
		Cause: errors.New("it is empty, so its disk may not be mounted"),
		Fix:   "nothing was deleted. Mount that disk. " + otherwise,
	}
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

// wasMoreThanCache reports whether the files outside the database prove that. A directory that an earlier version has
// written lacks the marker, but may have other proof.
func (d Dir) wasMoreThanCache() bool {
	if d.has(databaseRequiredFile) {
		return true
	}
	hasRun := d.has(witnessKeyFile) // an invitation is saved before the first start
	proofs := []string{"invitation", "networks", "journal", "journal-copies"}
	return keeperstate.In(d.home).IsKeeper() || (hasRun && slices.ContainsFunc(proofs, d.hasFiles))
}

func (d Dir) hasFiles(name string) bool { return !filesys.IsEmpty(d.path(name)) }
