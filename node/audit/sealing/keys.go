package sealing

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"filippo.io/age"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/keyadvice"
	"github.com/dockchains/dockchain/node/author/sealed"
	"github.com/dockchains/dockchain/node/store/damage"
)

// identity loads the private key with which this node's author decrypts documents.
func (s *Sealer) identity() (*age.X25519Identity, error) {
	b, err := os.ReadFile(s.cfg.KeyFile)
	if err != nil {
		return nil, err
	}
	id, err := age.ParseX25519Identity(strings.TrimSpace(string(b)))
	if err != nil {
		return nil, &damage.Error{
			Path:  s.cfg.KeyFile,
			Cause: errors.New("it holds no key"), // age's error could quote the private key
			Fix:   "put the file back from a backup, or move it away and run dockchain author reader-key --replace",
		}
	}
	return id, nil
}

// announcedKey returns the newest public encryption key that author's log announces, and the index of that entry.
// recipient is "" if there is none.
func (s *Sealer) announcedKey(author ledger.AuthorID) (recipient string, entry uint64, err error) {
	err = s.deps.Catalog.EachAttest(sealed.KeySubject(author), author, func(a *ledger.Attest, index uint64, stands bool) bool {
		if stands {
			recipient, entry = sealed.ParseRecipient(a), index
		}
		return recipient == ""
	})
	return recipient, entry, err
}

// checkOwnKey returns an error if this node's log announces a public encryption key whose private key is not in the
// key file.
func (s *Sealer) checkOwnKey() error {
	recipient, _, err := s.announcedKey(s.deps.Me.ID)
	if recipient == "" || err != nil {
		return err
	}
	if id, err := s.identity(); err == nil && id.Recipient().String() == recipient {
		return nil
	}
	return fmt.Errorf("%w: your log announces one, but %s does not have it; %s",
		api.ErrNoReaderKey, s.cfg.KeyFile, keyadvice.For(s.deps.Me.UsesCIKey).ReaderKey)
}

// ReaderKey creates, if needed, the key with which this node's author decrypts documents. It announces the public key
// in the author's log.
func (s *Sealer) ReaderKey(ctx context.Context, req api.ReaderKeyRequest) (api.Said, error) {
	s.keyMu.Lock()
	defer s.keyMu.Unlock()
	if err := s.checkOwnKey(); err != nil && !req.Replace {
		return api.Said{}, err
	}
	id, err := s.identity()
	if errors.Is(err, fs.ErrNotExist) {
		if id, err = age.GenerateX25519Identity(); err == nil {
			err = api.SpaceError(durable.Write(s.cfg.KeyFile, []byte(id.String()+"\n"), 0o600))
		}
	}
	if err != nil {
		return api.Said{}, err
	}
	own := id.Recipient().String()
	return s.deps.Signer.AppendStatement(ctx, sealed.KeyAnnouncement(s.deps.Me.ID, own), req.Way, func() (uint64, bool, error) {
		recipient, entry, err := s.announcedKey(s.deps.Me.ID)
		return entry, recipient == own, err
	})
}

// ensureOwnKey returns the private key with which this node's author decrypts documents. On first use it creates the
// key and announces the public key.
func (s *Sealer) ensureOwnKey(ctx context.Context, keeper string) (*age.X25519Identity, error) {
	if _, err := s.ReaderKey(ctx, api.ReaderKeyRequest{Way: api.Way{Keeper: keeper}}); err != nil {
		return nil, fmt.Errorf("announcing your reader's key (dockchain author reader-key): %w", err)
	}
	return s.identity()
}

// recipients returns each author's public encryption key. It fails if an author's log announces none.
func (s *Sealer) recipients(authors []ledger.AuthorID) (all []string, err error) {
	var without []ledger.AuthorID
	for _, a := range authors {
		recipient, _, err := s.announcedKey(a)
		if err != nil {
			return nil, err
		}
		if all = append(all, recipient); recipient == "" {
			without = append(without, a)
		}
	}
	if without != nil {
		return nil, fmt.Errorf("%w: %s must first run dockchain author reader-key, on a node that is online",
			api.ErrNoReaderKey, s.formatNames(without))
	}
	return all, nil
}

func (s *Sealer) formatNames(authors []ledger.AuthorID) string {
	return strings.Join(s.deps.Catalog.NamesOf(authors), ", ")
}

// Problems returns warnings about missing encryption keys: that of this node's author, and those of the people who
// hold shares of the journal's key. It does not use the network.
func (s *Sealer) Problems() (all []string) {
	if err := s.checkOwnKey(); err != nil && !s.deps.Me.UsesCIKey { // that key stays on the author's machine
		all = append(all, err.Error())
	}
	trustees, _, err := s.trustees(s.cfg.Journal)
	if err == nil {
		_, err = s.recipients(trustees)
	}
	if err != nil {
		all = append(all, "the journal is not copied: "+err.Error())
	}
	return all
}
