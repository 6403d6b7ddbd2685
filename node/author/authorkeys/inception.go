package authorkeys

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/store/damage"
)

// initLog creates any missing keys and starts their author's log. bits is the difficulty of the first entry's proof of
// work; 0 means none.
func (d Dir) initLog(ctx context.Context, network string, bits int, l *ledger.Ledger) (ledger.AuthorID, error) {
	if _, err := os.Stat(d.path(proposedFile)); err == nil {
		return "", ErrProposed
	}
	if key, found, _ := loadKey(d.path(signingKeyFile)); found { // initialKeys reports the error
		if err := d.checkIDIsNotLost(key, l); err != nil {
			return "", err
		}
	}
	next, key, err := d.initialKeys()
	if err != nil {
		return "", err
	}
	in, err := d.withWork(ctx, inception(network, next, key), key, bits, l)
	if err != nil {
		return "", fmt.Errorf("doing the proof of work for the author's log: %w", err)
	}
	id, err := l.Incept(ctx, in, key)
	if err != nil {
		return "", fmt.Errorf("starting the author's log: %w", err)
	}
	return id, durable.Write(d.path(authorIDFile), []byte(id+"\n"), 0o600)
}

// initialKeys loads or creates a new author's signing key, and the next key that replaces it at the first rotation. It
// creates the next key first. If only the signing key exists, the next key was therefore lost, not left unwritten by a
// crash.
func (d Dir) initialKeys() (next, signing ledger.Key, err error) {
	signing, found, err := loadKey(d.path(signingKeyFile))
	if err != nil {
		return next, signing, err
	}
	if found {
		next, err = d.Next()
		return next, signing, err
	}
	if next, err = LoadOrCreateKey(d.path(nextKeyFile)); err != nil {
		return next, signing, err
	}
	signing, err = createKey(d.path(signingKeyFile))
	return next, signing, err
}

// reinitLog recreates the first entry of author id's log if l has lost the log.
func (d Dir) reinitLog(ctx context.Context, id ledger.AuthorID, network string, l *ledger.Ledger) error {
	if _, err := l.Head(id); !errors.Is(err, ledger.ErrUnknownAuthor) {
		return err
	}
	if begun, err := d.initMultisigLog(ctx, l); begun || err != nil {
		return err
	}
	if d.UsesCIKey() {
		return d.resumeWithoutKey(ctx, id, l)
	}
	key, found, err := loadKey(d.path(signingKeyFile))
	if err != nil || !found {
		return errors.Join(err, fmt.Errorf("neither the log of this author, %s, nor its signing key is here", id))
	}
	leaf := d.firstEntry(id)
	if leaf == nil {
		if leaf, err = d.signFirstEntry(id, network, key); err != nil {
			return err
		}
	}
	if err := durable.Write(d.path(restartedFile), nil, 0o600); err != nil {
		return err
	}
	_, err = l.Resume(ctx, leaf, key)
	return err
}

// signFirstEntry rebuilds the first entry of author id, which earlier versions did not save. It needs the first keys.
func (d Dir) signFirstEntry(id ledger.AuthorID, network string, key ledger.Key) ([]byte, error) {
	next, err := d.Next()
	if err != nil {
		return nil, err
	}
	in := inception(network, next, key)
	if in.Work, _, err = d.readWork(); err != nil {
		return nil, err
	}
	leaf, err := ledger.EncodeInception(in, key)
	if err != nil || ledger.AuthorIDOf(leaf) != id { // the proof of work fits only the first keys
		return nil, &damage.Error{
			Path:  filepath.Dir(d.dir),
			Cause: fmt.Errorf("the log of this author, %s, is missing, and its keys are not the first ones", id),
			Fix:   "restore a backup, or move " + d.dir + " away to get a new author (docs/damage.md)",
		}
	}
	return leaf, nil
}

// inception returns the first log entry of an author who signs with key alone, and declares next as its successor.
func inception(network string, next, key ledger.Key) ledger.Inception {
	return ledger.Inception{
		Network:       network,
		Keys:          []ledger.PublicKey{key.Public()},
		Threshold:     1,
		Next:          []string{next.Public().Fingerprint()},
		NextThreshold: 1,
	}
}

// withWork returns in, the first entry of an author's log, with a proof of work added. It uses the saved proof, or
// computes and saves a new one. It computes none if bits is 0, or if l already has a log that starts with this entry
// without a proof.
func (d Dir) withWork(
	ctx context.Context, in ledger.Inception, key ledger.Key, bits int, l *ledger.Ledger,
) (ledger.Inception, error) {
	work, found, err := d.readWork()
	if err != nil || found {
		in.Work = work
		return in, err
	}
	leaf, err := ledger.EncodeInception(in, key)
	if err != nil || bits == 0 {
		return in, err
	}
	if _, err := l.Head(ledger.AuthorIDOf(leaf)); !errors.Is(err, ledger.ErrUnknownAuthor) {
		return in, err
	}
	if in.Work, err = in.Mine(ctx, bits); err != nil {
		return in, err
	}
	return in, durable.Write(d.path(workFile), fmt.Appendf(nil, "%d %d\n", in.Work.Bits, in.Work.Nonce), 0o600)
}

// readWork returns the saved proof of work for the first entry of the author's log, if there is one.
func (d Dir) readWork() (w ledger.Work, found bool, err error) {
	b, err := os.ReadFile(d.path(workFile))
	if errors.Is(err, fs.ErrNotExist) {
		return w, false, nil
	}
	if err == nil {
		_, err = fmt.Sscanf(string(b), "%d %d\n", &w.Bits, &w.Nonce)
	}
	if err != nil {
		return w, false, fmt.Errorf("reading %s: %w", d.path(workFile), err)
	}
	return w, true, nil
}
