// Package healing decides what a node does about damaged files, and after it has lost its database.
//
// A pure cache is a node whose records are all disposable; package store keeps the marker, and sets the database aside.
// Such a node replaces what it can, and writes a report. Any other node stops with a [damage.Error] that names the way
// back. If the user then moves the database away, it keeps all the content that it had.
//
// The package has these files in a data directory:
//
//	healed         the report of the last loss, as one line
//	unclaimed      the digests of content whose records were lost, one on each line
//	NAME.damaged   a key or token that was replaced
package healing

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/dockchains/dockchain/internal/damage"
	"github.com/dockchains/dockchain/internal/dirtree"
	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/author/authorkeys"
)

const (
	cacheLoss = "the database was damaged, and was set aside. The node lost its list of cached images, remembered tags, " +
		"other authors' logs, known peers, statistics, and limits set with dockchain limits. " +
		"It reuses its layers, and has a new witness key"
	databaseLoss = "the database was missing. The node lost any pushed tags, pins, blocks and aliases, " +
		"and has a new witness key"
)

// A Dir is a data directory. Methods that change it need the lock of its database.
type Dir struct {
	home string
	log  *slog.Logger
}

// In returns the Dir at home.
func In(home string, log *slog.Logger) Dir { return Dir{home, log} }

func (d Dir) path(name string) string { return filepath.Join(d.home, name) }

func (d Dir) has(name string) bool {
	_, err := os.Lstat(d.path(name))
	return !errors.Is(err, fs.ErrNotExist)
}

// OnOpenError takes the error from opening the database. For damaged records, it adds the way back, and keeps the
// author from signing with whatever database comes next until the log has caught up.
func (d Dir) OnOpenError(err error) error {
	found := damage.In(err)
	if found == nil || found.Fix != "" {
		return err
	}
	fix := fmt.Sprintf("nothing was deleted, because this node may be more than a cache. Move %s away, "+
		"and run dockchain restore FILE. Without a backup, move only %s away: "+
		"the node keeps its keys and files, but loses pushed tags, pins, blocks and aliases (docs/damage.md)",
		d.home, d.path("db"))
	return errors.Join(&damage.Error{Path: found.Path, Cause: found.Cause, Fix: fix}, authorkeys.In(d.home).MarkRestored())
}

// OnEmptyDatabase makes the other files fit an empty database. It must succeed before the first log is written, so that
// it runs again after a crash.
func (d Dir) OnEmptyDatabase(isPureCache bool, content *blobs.Store) error {
	switch {
	case isPureCache:
		d.report(cacheLoss)
	case d.has(witnessKeyFile):
		d.report(databaseLoss)
	case !authorkeys.In(d.home).HasAuthor():
		return nil // the directory is new
	}
	if err := errors.Join(dropPartials(content), d.RetireWitness()); err != nil {
		return err
	}
	if isPureCache {
		return dropManifests(content)
	}
	return d.keepUnclaimed(content)
}

// CheckAuthorExists returns an error if a node that has run before has lost all of its author's files. It would
// otherwise get a new author, and treat its releases as a stranger's.
func (d Dir) CheckAuthorExists() error {
	if !d.has(witnessKeyFile) || !dirtree.IsEmpty(d.path("author")) {
		return nil
	}
	return &damage.Error{
		Path:  d.path("author"),
		Cause: errors.New("its files are missing"),
		Fix:   "put the folder back from a backup. To get a new author instead, also delete " + d.path(witnessKeyFile),
	}
}

// RetireWitness deletes the witness key. A witness that has forgotten a checkpoint could cosign a fork of it.
func (d Dir) RetireWitness() error { return d.remove(witnessKeyFile) }

// RetireIdentity deletes the keys by which other nodes know this one. The next start creates new ones.
func (d Dir) RetireIdentity() error {
	if err := d.RetireWitness(); err != nil {
		return err
	}
	return d.remove(peerKeyFile)
}

func (d Dir) remove(name string) error {
	return errors.Join(os.RemoveAll(d.path(name)), durable.SyncDir(d.home))
}
