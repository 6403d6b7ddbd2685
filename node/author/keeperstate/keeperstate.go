// Package keeperstate records what a keeper and its authors must know even if a database is lost or set back.
//
// The state is a set of empty files in the folder keeper/ of the data directory:
//
//	active            this node is or may be a keeper, so keys for CI may name its peer ID
//	presumed          "active" is a guess at an upgrade, and no signer has used the node since
//	migrated          a program that writes "active" has opened the directory
//	shortened         a restore or repair may have shortened the logs that the node keeps
//	confirmed/AUTHOR  the author's node has confirmed that log since
//	restored          the directory is a restored copy, and nobody has confirmed any log
//	sole-signer       this node created its author, and knows of no other machine that signs
package keeperstate

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/ledger"
)

const (
	activeFile     = "active"
	presumedFile   = "presumed"
	migratedFile   = "migrated"
	shortenedFile  = "shortened"
	confirmedDir   = "confirmed"
	restoredFile   = "restored"
	soleSignerFile = "sole-signer"
)

// A Dir is the state in one data directory. The zero Dir records nothing.
type Dir struct{ home string }

// In returns the state in the data directory home.
func In(home string) Dir { return Dir{home} }

// IsKeeper reports whether signers may rely on this node and its peer ID.
func (d Dir) IsKeeper() bool { return d.mayHave(activeFile) }

// IsPresumed reports whether the node only counts as a keeper by the guess of Migrate. It may be a mere follower.
func (d Dir) IsPresumed() bool { return d.has(presumedFile) }

// MarkKeeper records that a signer uses this node as its keeper.
func (d Dir) MarkKeeper() error { return errors.Join(d.create(activeFile), d.remove(presumedFile)) }

// Migrate takes a guess at whether the node was a keeper under a version that did not record it. Only the first call
// for a directory counts.
func (d Dir) Migrate(wasKeeper bool) error {
	if wasKeeper && !d.has(migratedFile) && !d.has(activeFile) {
		if err := errors.Join(d.create(presumedFile), d.create(activeFile)); err != nil {
			return err
		}
	}
	return d.create(migratedFile)
}

// MarkRestored is [Dir.MarkShortened] for a restored copy, whose original may still run.
func (d Dir) MarkRestored() error {
	if err := d.MarkShortened(); err != nil {
		return err
	}
	return d.create(restoredFile)
}

// MarkShortened records that any log may lack its newest entries. Earlier confirmations no longer count.
func (d Dir) MarkShortened() error {
	if err := errors.Join(d.remove(confirmedDir), d.UnmarkSoleSigner()); err != nil {
		return err
	}
	return d.create(shortenedFile)
}

// IsUnconfirmedCopy reports whether the node is a restored keeper for which nobody has confirmed a log.
func (d Dir) IsUnconfirmedCopy() bool { return d.IsKeeper() && d.has(restoredFile) }

// IsConfirmed reports whether author's log was never shortened, or has been confirmed since.
func (d Dir) IsConfirmed(author ledger.AuthorID) bool {
	return !d.mayHave(shortenedFile) || d.has(filepath.Join(confirmedDir, string(author)))
}

// Confirm records that no other node has more of author's log.
func (d Dir) Confirm(author ledger.AuthorID) error {
	if d.IsConfirmed(author) {
		return nil
	}
	if err := d.remove(restoredFile); err != nil {
		return err
	}
	return d.create(filepath.Join(confirmedDir, string(author)))
}

// ConfirmAll is [Dir.Confirm] for every author.
func (d Dir) ConfirmAll() error {
	return errors.Join(d.remove(restoredFile), d.remove(shortenedFile), d.remove(confirmedDir))
}

// IsSoleSigner reports whether this node has signed all of its author's log, as far as it can tell.
func (d Dir) IsSoleSigner() bool { return d.has(soleSignerFile) }

// MarkSoleSigner records that this node has just created its author.
func (d Dir) MarkSoleSigner() error { return d.create(soleSignerFile) }

// UnmarkSoleSigner records that another machine may sign for this node's author.
func (d Dir) UnmarkSoleSigner() error { return d.remove(soleSignerFile) }

// RetirePeerKey renames the key file at path, so that the next start creates a new one. It returns the new path.
func RetirePeerKey(path string, now time.Time) (string, error) {
	retired := path + ".retired-" + now.UTC().Format("20060102-150405")
	return retired, errors.Join(os.Rename(path, retired), durable.SyncDir(filepath.Dir(path)))
}

func (d Dir) path(name string) string { return filepath.Join(d.home, "keeper", name) }

func (d Dir) stat(name string) error {
	if d.home == "" {
		return fs.ErrNotExist
	}
	_, err := os.Stat(d.path(name))
	return err
}

func (d Dir) has(name string) bool { return d.stat(name) == nil }

// mayHave is like has, but returns true if the folder cannot be read.
func (d Dir) mayHave(name string) bool { return !errors.Is(d.stat(name), fs.ErrNotExist) }

func (d Dir) create(name string) error {
	if d.home == "" || d.has(name) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(d.path(name)), 0o700); err != nil {
		return err
	}
	return errors.Join(durable.Write(d.path(name), nil, 0o600), durable.SyncDir(d.path("")), durable.SyncDir(d.home))
}

func (d Dir) remove(name string) error {
	if !d.mayHave(name) {
		return nil
	}
	return errors.Join(os.RemoveAll(d.path(name)), durable.SyncDir(d.path("")))
}
