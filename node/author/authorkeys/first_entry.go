package authorkeys

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/store/damage"
)

// firstEntryFile has entry 0 of the author's log. With it, the signing key alone can continue a log that peers have.
const firstEntryFile = "first-entry"

// firstEntry returns the saved first entry of author id, or nil if it is missing or damaged.
func (d Dir) firstEntry(id ledger.AuthorID) []byte {
	leaf, err := os.ReadFile(d.path(firstEntryFile))
	if err != nil || ledger.AuthorIDOf(leaf) != id {
		return nil
	}
	return leaf
}

// saveFirstEntry writes the file if necessary. On a full disk, a later start does.
func (d Dir) saveFirstEntry(id ledger.AuthorID, l *ledger.Ledger) {
	if leaves, err := l.Leaves(id, 0, 1); err == nil && d.firstEntry(id) == nil {
		_ = durable.Write(d.path(firstEntryFile), leaves[0], 0o600)
	}
}

// CIKey returns the author's part of a key for CI.
func (d Dir) CIKey() (k keeper.CIKey, _ error) {
	id, err := d.id()
	if err != nil {
		return k, err
	}
	key, err := loadExistingKey(d.path(signingKeyFile))
	if err != nil {
		return k, err
	}
	if k.FirstEntry = d.firstEntry(id); k.FirstEntry == nil {
		return k, fmt.Errorf("%w: %s; restart the node to write it", fs.ErrNotExist, d.path(firstEntryFile))
	}
	private, err := key.MarshalPrivate()
	k.SigningKey = string(private)
	return k, err
}

// Accepts reports whether d has no author, or only what an earlier job with k's author has left.
func (d Dir) Accepts(k keeper.CIKey) bool {
	id, _ := d.id()
	_, err := os.Stat(d.path(signingKeyFile))
	return errors.Is(err, fs.ErrNotExist) && (id == "" || id == ledger.AuthorIDOf(k.FirstEntry))
}

// LacksSigningKey reports whether d has an author but not her signing key, as a node with a key for CI leaves it.
func (d Dir) LacksSigningKey() bool {
	_, err := os.Stat(d.path(signingKeyFile))
	return d.HasAuthor() && errors.Is(err, fs.ErrNotExist)
}

// UsesCIKey reports whether a key for CI has opened d, and d has no keys of its own.
func (d Dir) UsesCIKey() bool { return d.has(ciFile) && !d.has(signingKeyFile) && !d.has(nextKeyFile) }

// lastCIKey returns the fingerprint of the key for CI that has opened d last, or "".
func (d Dir) lastCIKey() string {
	b, _ := os.ReadFile(d.path(ciFile))
	return string(b)
}

func (d Dir) has(name string) bool {
	_, err := os.Stat(d.path(name))
	return err == nil
}

// OpenWith is [Dir.Open] for the author of k. The signing key is never written to the disk.
func (d Dir) OpenWith(ctx context.Context, k keeper.CIKey, l *ledger.Ledger) (identity.Author, error) {
	key, err := ledger.ParsePrivate([]byte(k.SigningKey))
	if err != nil {
		return identity.Author{}, err
	}
	id := ledger.AuthorIDOf(k.FirstEntry)
	if !d.HasAuthor() {
		err = errors.Join(os.MkdirAll(d.dir, 0o700), durable.Write(d.path(authorIDFile), []byte(id+"\n"), 0o600))
	}
	if fingerprint := key.Public().Fingerprint(); err == nil && d.lastCIKey() != fingerprint {
		_ = durable.Write(d.path(ciFile), []byte(fingerprint), 0o600) // only advice depends on it
	}
	if err == nil {
		_, err = l.Resume(ctx, k.FirstEntry, key)
	}
	if err == nil {
		d.saveFirstEntry(id, l)
	}
	return identity.Author{ID: id, Key: key, Files: jobKeys{key}, UsesCIKey: true, Again: true}, err
}

// resumeWithoutKey starts the lost log of a node whose key for CI is absent, as it is when a user repairs a service.
// A temporary key signs the checkpoint. Like that of a key for CI after a rotation, it stays on this node until the
// keeper's replaces it.
func (d Dir) resumeWithoutKey(ctx context.Context, id ledger.AuthorID, l *ledger.Ledger) error {
	leaf := d.firstEntry(id)
	if leaf == nil {
		return &damage.Error{
			Path:  filepath.Dir(d.dir),
			Cause: fmt.Errorf("the log of this author, %s, is missing", id),
			Fix:   "set DOCKCHAIN_CI_KEY to this node's key for CI, and run dockchain repair",
		}
	}
	key, err := ledger.GenerateKey(rand.Reader)
	if err == nil {
		err = durable.Write(d.path(restartedFile), nil, 0o600)
	}
	if err == nil {
		_, err = l.Resume(ctx, leaf, key)
	}
	return err
}

// jobKeys implements [identity.AuthorFiles] for a key for CI.
type jobKeys struct{ signing ledger.Key }

var errNoNextKey = errors.New("a key for CI has none; run this on the machine that has next.key")

func (jobKeys) Next() (ledger.Key, error)                    { return ledger.Key{}, errNoNextKey }
func (jobKeys) Upcoming() (ledger.Key, error)                { return ledger.Key{}, errNoNextKey }
func (j jobKeys) Settle(ledger.KeyState) (ledger.Key, error) { return j.signing, nil }

func (jobKeys) Stage() (signing, next ledger.Key, err error) {
	return ledger.Key{}, ledger.Key{}, errNoNextKey
}
