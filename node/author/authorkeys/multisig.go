package authorkeys

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/ledger"
)

// ErrProposed means that the author's first entry still needs the signatures of other key holders.
var ErrProposed = errors.New("this author waits for the signatures of others")

// Names of the files that hold the first log entry of an author with several signers, before and after the entry has
// enough signatures.
const (
	proposedFile  = "proposed"
	inceptionFile = "inception"
)

// Multisig describes a new author with several key holders.
type Multisig struct {
	Holders   []string // the other signers' public keys, each encoded as a ledger.Holder
	Threshold int      // signatures that an entry needs
	WorkBits  int      // difficulty in bits of the first log entry's proof of work; 0 for none
	// Network returns the name of the network. Propose calls it once the holders are parsed and the Dir exists.
	Network func() (string, error)
}

// Propose creates the keys of a new multisig author, and returns its proposed first entry. Open fails with
// [ErrProposed] until [Dir.Begin] gets the signed entry.
func (d Dir) Propose(ctx context.Context, m Multisig) (string, error) {
	if _, err := os.Stat(d.path(signingKeyFile)); !errors.Is(err, fs.ErrNotExist) {
		return "", errors.Join(err, fmt.Errorf("%w: %s has an author's keys already", fs.ErrExist, d.dir))
	}
	var holders []ledger.Holder
	for _, line := range m.Holders {
		h, err := ledger.ParseHolder([]byte(line))
		if err != nil {
			return "", err
		}
		holders = append(holders, h)
	}
	if err := os.MkdirAll(d.dir, 0o700); err != nil {
		return "", err
	}
	network, err := m.Network()
	if err != nil {
		return "", err
	}
	// Write the marker before the keys, or Open could start a single-key log with them.
	if err := durable.Write(d.path(proposedFile), nil, 0o600); err != nil {
		return "", err
	}
	next, key, err := d.initialKeys()
	if err != nil {
		return "", err
	}
	in := inception(network, next, key)
	set := ledger.KeySet{Keys: in.Keys, Next: in.Next}.With(m.Threshold, holders...)
	in.Keys, in.Threshold, in.Next, in.NextThreshold = set.Keys, set.Threshold, set.Next, set.NextThreshold
	if m.WorkBits > 0 {
		if in.Work, err = in.Mine(ctx, m.WorkBits); err != nil {
			return "", fmt.Errorf("doing the proof of work for the author's log: %w", err)
		}
	}
	p, err := ledger.ProposeInception(in, key)
	if err != nil {
		return "", err
	}
	return string(p.Encode()), durable.Write(d.path(proposedFile), p.Encode(), 0o600)
}

// Begin adds this machine's signature to proposal, the encoded first log entry of a multisig author, and saves it. It
// fails unless enough key holders have signed. The next [Dir.Open] starts the log with that entry.
func (d Dir) Begin(proposal string) (ledger.AuthorID, error) {
	p, err := ledger.DecodeProposal([]byte(proposal))
	if err != nil {
		return "", err
	}
	state, err := p.Verify()
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(d.path(proposedFile)); err != nil || state.Entry.Inception == nil {
		return "", errors.Join(err, fmt.Errorf("%w: no author was proposed in %s", fs.ErrNotExist, d.dir))
	}
	key, found, err := loadKey(d.path(signingKeyFile))
	if err != nil || !found {
		return "", errors.Join(err, fmt.Errorf("%w: %s", fs.ErrNotExist, d.path(signingKeyFile)))
	}
	if _, err := p.Sign(key); err != nil {
		return "", err
	}
	if state, err = p.Verify(); err != nil {
		return "", err
	}
	if !state.IsComplete() {
		return "", fmt.Errorf("%w: the entry %d of %d, the checkpoint %d",
			ledger.ErrUnsigned, len(state.Signed), state.Must, len(state.Confirmed))
	}
	id := state.Entry.Author
	if err := durable.Write(d.path(inceptionFile), p.Encode(), 0o600); err != nil {
		return "", err
	}
	if err := durable.Write(d.path(authorIDFile), []byte(id+"\n"), 0o600); err != nil {
		return "", err
	}
	return id, os.Remove(d.path(proposedFile))
}

// IsProposed reports whether the author's first entry is waiting for signatures.
func (d Dir) IsProposed() bool {
	_, err := os.Stat(d.path(proposedFile))
	return err == nil && !d.HasAuthor()
}

// initMultisigLog starts a multisig author's log with the signed first entry that [Dir.Begin] saved on disk, and
// reports whether there was one.
func (d Dir) initMultisigLog(ctx context.Context, l *ledger.Ledger) (bool, error) {
	b, err := os.ReadFile(d.path(inceptionFile))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	p, err := ledger.DecodeProposal(b)
	if err == nil {
		_, err = l.AppendProposal(ctx, p)
	}
	if err != nil {
		return false, fmt.Errorf("beginning the author's log with %s: %w", d.path(inceptionFile), err)
	}
	return true, nil
}
