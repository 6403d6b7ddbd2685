// Package keeperstate records what a keeper must know even if its database is lost or set back.
//
// The state is a set of empty files in the folder keeper/ of the data directory:
//
//	shortened         a restore or repair may have shortened the logs that the node keeps
//	restored          the directory is a restored copy, whose original may still run
//	confirmed/AUTHOR  the author's node has confirmed that log since
package keeperstate

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/dockchains/dockchain/internal/durable"
)

const (
	shortenedFile = "shortened"
	restoredFile  = "restored"
	confirmedDir  = "confirmed"
)

// A Dir is the keeper's state in one data directory.
type Dir struct{ home string }

// In returns the state in the data directory home.
func In(home string) Dir { return Dir{home} }

// MarkRestored is [Dir.MarkShortened] for a restored copy, whose original may still run.
func (d Dir) MarkRestored() error {
	if err := d.MarkShortened(); err != nil {
		return err
	}
	return d.create(restoredFile)
}

// MarkShortened records that any kept log may lack its newest entries. Earlier confirmations no longer count.
func (d Dir) MarkShortened() error {
	if err := os.RemoveAll(d.path(confirmedDir)); err != nil {
		return err
	}
	return d.create(shortenedFile)
}

func (d Dir) path(name string) string { return filepath.Join(d.home, "keeper", name) }

func (d Dir) create(name string) error {
	if err := os.MkdirAll(filepath.Dir(d.path(name)), 0o700); err != nil {
		return err
	}
	return errors.Join(durable.Write(d.path(name), nil, 0o600), durable.SyncDir(d.path("")), durable.SyncDir(d.home))
}
