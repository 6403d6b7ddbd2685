package authorkeys

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/author/keeperstate"
)

// The files in a Dir. All have mode 0600.
const (
	signingKeyFile       = "signing.key"
	nextKeyFile          = "next.key"
	upcomingKeyFile      = "upcoming.key"
	stagedSigningKeyFile = "staged-signing.key"
	stagedNextKeyFile    = "staged-next.key"
	readerKeyFile        = "reader.key"
	authorIDFile         = "id"
	restartedFile        = "again" // marker file: the log was lost with the database and was started again
	sharedFile           = "given" // marker file: other nodes may have a copy of the log, even an empty one
	ciFile               = "ci"    // the fingerprint of the last key for CI that has opened the directory
	workFile             = "work"  // holds the bits and nonce of the proof of work in the log's first entry
)

// A Dir is the directory that holds an author's keys. It implements [identity.AuthorFiles].
type Dir struct{ dir string }

// In returns the directory for the author's keys inside the data directory home. It need not exist yet.
func In(home string) Dir { return Dir{filepath.Join(home, "author")} }

func (d Dir) path(name string) string { return filepath.Join(d.dir, name) }

// Open returns the author whose keys are in d, and starts the author's log in l if necessary. The first call creates
// the keys, a proof of work with the difficulty bits (0 for none), and the author ID, which survives key changes.
// After a crash, Open recreates the same first log entry from the network name, the saved keys and the saved proof of
// work.
func (d Dir) Open(ctx context.Context, network string, bits int, l *ledger.Ledger) (identity.Author, error) {
	if err := os.MkdirAll(d.dir, 0o700); err != nil {
		return identity.Author{}, err
	}
	if err := d.checkFiles(); err != nil {
		return identity.Author{}, err
	}
	isNew := filesys.IsEmpty(d.dir)
	id, err := d.id()
	if errors.Is(err, fs.ErrNotExist) {
		id, err = d.initLog(ctx, network, bits, l)
		if err == nil && isNew {
			err = keeperstate.In(filepath.Dir(d.dir)).MarkSoleSigner()
		}
	} else if err == nil {
		err = d.reinitLog(ctx, id, network, l)
	}
	if err != nil {
		return identity.Author{}, err
	}
	d.saveFirstEntry(id, l)
	keys, err := l.Keys(id)
	if err != nil {
		return identity.Author{}, err
	}
	key, err := d.Settle(keys)
	if err != nil {
		return identity.Author{}, fmt.Errorf("updating the key files: %w", err)
	}
	a := identity.Author{ID: id, Key: key, Files: d, UsesCIKey: d.UsesCIKey()}
	if a.UsesCIKey {
		a.AbsentCIKey = d.lastCIKey()
	}
	restored, err := d.IsRestored()
	if err != nil {
		return identity.Author{}, fmt.Errorf("checking whether the author was restored: %w", err)
	}
	if restored {
		a.Restored = identity.NewRestored(d.clearRestoredMark)
	}
	_, err = os.Stat(d.path(restartedFile))
	a.Again = err == nil
	_, err = os.Stat(d.path(sharedFile))
	a.Given = err == nil || a.Again || restored
	if a.Again && !keys.Has(key.Public()) {
		a.Given = false // peers would take the checkpoint of a resumed log for a forgery
	}
	return a, nil
}

func (d Dir) id() (ledger.AuthorID, error) {
	b, err := os.ReadFile(d.path(authorIDFile))
	if err != nil {
		return "", err
	}
	id, err := ledger.ParseAuthorID(strings.TrimSpace(string(b)))
	if err != nil {
		return "", fmt.Errorf("reading %s: %w", d.path(authorIDFile), err)
	}
	return id, nil
}

// HasAuthor reports whether the author has been created.
func (d Dir) HasAuthor() bool {
	_, err := d.id()
	return err == nil
}

// MarkShared records on disk that other nodes may have a copy of the author's log.
func (d Dir) MarkShared() error {
	if _, err := os.Stat(d.path(sharedFile)); err == nil {
		return nil
	}
	return durable.Write(d.path(sharedFile), nil, 0o600)
}

// ReaderKeyFile returns the path of the private key that decrypts documents encrypted for this author.
func (d Dir) ReaderKeyFile() string { return d.path(readerKeyFile) }

// Check returns an error if [Dir.Open] could not read the author's ID or keys. It changes nothing.
func (d Dir) Check() error {
	_, idErr := d.id()
	if errors.Is(idErr, fs.ErrNotExist) {
		idErr = nil
	}
	_, _, signingErr := loadKey(d.path(signingKeyFile))
	_, _, nextErr := loadKey(d.path(nextKeyFile))
	return errors.Join(idErr, signingErr, nextErr)
}
