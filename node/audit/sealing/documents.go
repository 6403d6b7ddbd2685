package sealing

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/sealed"
	"github.com/dockchains/dockchain/node/store"
)

// statement is the plaintext of a sealed document: an in-toto statement plus its author.
type statement struct {
	Type          string          `json:"_type"`
	Subject       []subject       `json:"subject"`
	PredicateType string          `json:"predicateType"`
	Predicate     json.RawMessage `json:"predicate"`
	Author        ledger.AuthorID `json:"author"`
}

type subject struct {
	Name   string            `json:"name"`
	Digest map[string]string `json:"digest"`
}

// Seal encrypts a document about an image for the readers in req, and records it in this node's log. Any trustees in
// req each get a share of the key.
func (s *Sealer) Seal(ctx context.Context, req api.SealRequest) (none api.Said, err error) {
	readers, err := s.resolveAuthors(req.For)
	if err != nil {
		return none, err
	}
	trustees, need, err := s.trustees(req.Trustees)
	if err != nil {
		return none, err
	}
	a, err := s.deps.Signer.BuildAttest(ctx, req.AttestRequest, s.deps.Sources)
	if err != nil {
		return none, err
	}
	plain, err := s.statementOf(a)
	if err != nil {
		return none, err
	}
	own, err := s.ensureOwnKey(ctx, req.Keeper)
	if err != nil {
		return none, err
	}
	all := slices.Concat(readers, trustees)
	s.refresh(ctx, all...)
	recipients, err := s.recipients(all)
	if err != nil {
		return none, err
	}
	box, err := sealed.Encrypt(plain, append(recipients[:len(readers)], own.Recipient().String())...)
	if err == nil && len(box) > sealed.MaxDocument {
		err = fmt.Errorf("%w: the sealed document has %d bytes, the limit is %d",
			api.ErrBadRequest, len(box), sealed.MaxDocument)
	}
	if err != nil {
		return none, err
	}
	key, err := sealed.FileKey(box, own)
	if err != nil {
		return none, err
	}
	seal := sealed.Seal{At: s.deps.Clock.Now().UTC().Truncate(time.Second), Size: int64(len(box)), For: readers, Need: need}
	if seal.Document, err = s.files.Put(box); err == nil {
		err = s.splitKey(&seal, trustees, key, func(int) []byte { return sealed.Random() })
	}
	if err != nil {
		return none, err
	}
	s.notify()
	return s.deps.Signer.AppendStatement(ctx, seal.Attest(a.Name, a.Subject), req.Way, func() (uint64, bool, error) { return 0, false, nil })
}

func (s *Sealer) statementOf(a *ledger.Attest) ([]byte, error) {
	if a.Content != nil || len(a.Predicate) == 0 || a.Predicate[0] != '{' || !strings.Contains(a.PredicateType, ":") {
		return nil, fmt.Errorf("%w: a sealed document is a JSON object, and needs a URI as its type",
			api.ErrBadRequest)
	}
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	about := subject{a.Name, map[string]string{string(a.Subject.Algorithm()): a.Subject.Encoded()}}
	err := enc.Encode(statement{"https://in-toto.io/Statement/v1", []subject{about}, a.PredicateType, []byte(api.UnescapeHTML(string(a.Predicate))), s.deps.Me.ID})
	return b.Bytes(), err
}

// Open decrypts a sealed document, or returns its encrypted file or the keys for journal days, as req selects.
func (s *Sealer) Open(ctx context.Context, req api.OpenRequest) (api.Opened, error) {
	author, err := s.deps.Catalog.ResolveAuthor(req.Author)
	if err != nil {
		return api.Opened{}, err
	}
	if req.Days != nil {
		return api.Opened{Days: s.OpenDays(ctx, author, req.Days, true)}, nil
	}
	of, err := s.documentAt(ctx, store.EntryAt{Author: author, Index: req.Entry})
	if err != nil {
		return api.Opened{}, err
	}
	out := api.Opened{Image: of.attest.Subject.String(), Name: of.attest.Name}
	if req.Sealed {
		out.File, err = s.exportFile(ctx, of)
		return out, err
	}
	_, st, err := s.unseal(ctx, of)
	out.PredicateType, out.Predicate = st.PredicateType, st.Predicate
	return out, err
}

// exportFile returns a document's encrypted file. If the document was disclosed to this node's author, it adds their
// reader key as a recipient, because the age command cannot use a disclosed file key.
func (s *Sealer) exportFile(ctx context.Context, of seal) ([]byte, error) {
	box, err := s.ensureFile(ctx, of)
	if err != nil {
		return nil, err
	}
	id, err := s.identity()
	if err != nil {
		return box, nil //nolint:nilerr // saving the file needs no key
	}
	if _, err := sealed.FileKey(box, id); err == nil {
		return box, nil
	}
	if key, _, err := s.unseal(ctx, of); err == nil {
		return sealed.AddRecipient(box, key, id.Recipient())
	}
	return box, nil
}

func (s *Sealer) documentAt(ctx context.Context, at store.EntryAt) (seal, error) {
	of, err := s.sealAt(at)
	if api.IsNotFound(err) {
		s.refresh(ctx, at.Author)
		of, err = s.sealAt(at)
	}
	if err == nil && of.IsJournal() {
		err = fmt.Errorf("%w: that entry seals a journal: use dockchain journal --all, or dockchain disclose --journal",
			api.ErrBadRequest)
	}
	return of, err
}

// unseal decrypts the document that the given log entry refers to, and returns its symmetric key and its content.
func (s *Sealer) unseal(ctx context.Context, of seal) (key []byte, st statement, err error) {
	have, err := s.secretsOf(ctx, of, false)
	if err != nil {
		return nil, st, err
	}
	isReader := of.at.Author == s.deps.Me.ID || slices.Contains(of.For, s.deps.Me.ID)
	keys, why := have.candidateKeys(of.Lock, of.Context(of.at.Author), nil)
	if !isReader && why != nil {
		if have, err = s.secretsOf(ctx, of, true); err != nil {
			return nil, st, err
		}
		if keys, why = have.candidateKeys(of.Lock, of.Context(of.at.Author), nil); keys == nil {
			return nil, st, why
		}
	}
	box, err := s.ensureFile(ctx, of)
	if err != nil {
		return nil, st, err
	}
	if isReader {
		why = fmt.Errorf("%w: it is not for the key in %s", api.ErrNoReaderKey, s.cfg.KeyFile)
		if id, err := s.identity(); err == nil {
			if key, err := sealed.FileKey(box, id); err == nil {
				keys = slices.Insert(keys, 0, candidateKey{key, s.deps.Me.ID})
			}
		}
	}
	var wrong []error
	for _, k := range keys {
		plain, err := sealed.DecryptWithKey(box, k.key)
		if err == nil {
			st, err = of.parseStatement(plain)
			return k.key, st, err
		}
		wrong = append(wrong, fmt.Errorf("%w: the key from %s does not open it",
			api.ErrSealed, s.deps.Catalog.NameOf(k.from)))
	}
	return nil, st, errors.Join(append(wrong, why)...)
}

// parseStatement decodes the decrypted document plain. It checks that the document names the same author and image as
// the log entry that refers to it.
func (of seal) parseStatement(plain []byte) (st statement, err error) {
	about := of.attest.Subject
	if json.Unmarshal(plain, &st) != nil || st.Author != of.at.Author ||
		len(st.Subject) != 1 || st.Subject[0].Digest[string(about.Algorithm())] != about.Encoded() {
		return statement{}, fmt.Errorf("%w: the document is by another author, or about another image, than its entry says",
			api.ErrSealed)
	}
	return st, nil
}
