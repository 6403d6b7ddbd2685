package healing

import (
	"bytes"
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/author/keeperstate"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/damage"
	"github.com/dockchains/dockchain/node/store/loss"
)

// While the node is more than a cache, these two files have the same random text. The second has a folder of its own,
// because a repair sets aside all files of db/records.
const databaseRequiredFile, databaseIDFile = "db.required", "db/records/instance/id"

// CheckMounted returns an error if the node was more than a cache, and its database's folder is now empty, like a mount
// point without its disk, or has another database. It changes nothing, and needs no lock.
func (d Dir) CheckMounted() error {
	for _, name := range []string{"db", "db/records"} {
		if d.has(name) && !d.hasFiles(name) && d.wasMoreThanCache() {
			return d.emptyFolderError(name, "To go on without the records, run "+d.command("repair"))
		}
	}
	if !d.HasOtherDatabase() {
		return nil
	}
	return &damage.Error{
		Path:  d.path("db"),
		Cause: errors.New("it is not the database that the node used last; a disk may have been mounted over that one"),
		Fix: "nothing was deleted. To save the newest pushes and pins, unmount that disk, and copy them from the node. " +
			"To go on with this database, run " + d.command("repair"),
	}
}

// RequireDatabase records whether the node is more than a cache, and so needs its present database, for
// [Dir.CheckMounted].
func (d Dir) RequireDatabase(isRequired bool) error {
	switch {
	case !isRequired && d.has(databaseRequiredFile):
		return d.remove(databaseRequiredFile)
	case !isRequired, d.isRequiredDatabase():
		return nil
	}
	if len(d.read(databaseIDFile)) == 0 {
		if err := os.MkdirAll(filepath.Dir(d.path(databaseIDFile)), 0o700); err != nil {
			return err
		}
		if err := durable.SyncDir(d.path("db/records")); err != nil {
			return err
		}
		if err := durable.Write(d.path(databaseIDFile), []byte(rand.Text()+"\n"), 0o600); err != nil {
			return err
		}
	}
	return durable.Write(d.path(databaseRequiredFile), d.read(databaseIDFile), 0o600)
}

// AcceptDatabase goes on with the present database. If isOther is set, any record may be lost.
func (d Dir) AcceptDatabase(isOther bool) error {
	if isOther {
		previous, err := loss.Read(d.path("db"))
		if err != nil {
			return err
		}
		if err := (loss.Loss{Stage: loss.Found, Set: loss.All()}).After(previous).Write(d.path("db")); err != nil {
			return err
		}
	}
	return d.RequireDatabase(false) // opening it makes it the required one
}

// HasOtherDatabase reports whether db/ has a database, but not the one that the node needs.
func (d Dir) HasOtherDatabase() bool {
	return len(d.read(databaseRequiredFile)) > 0 && d.hasFiles("db/records") && !d.isRequiredDatabase()
}

func (d Dir) isRequiredDatabase() bool {
	required := d.read(databaseRequiredFile)
	return len(required) > 0 && bytes.Equal(required, d.read(databaseIDFile))
}

// read returns the content of a file, or nil if it cannot be read.
func (d Dir) read(name string) []byte {
	b, _ := os.ReadFile(d.path(name))
	return b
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
