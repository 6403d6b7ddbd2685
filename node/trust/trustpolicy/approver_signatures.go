package trustpolicy

import (
	"context"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/openpgp"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/store"
)

// localSignatures returns the signatures on an image, from the local logs, by the people whom r accepts.
func (ap *Approver) localSignatures(ctx context.Context, trust *people.Trust, r people.Rule, u Use) (all []people.Said) {
	u.role = r.As
	for _, p := range trust.PeopleOf(r) {
		if r.As != "" && ap.isPublisher(ctx, p, u) {
			all = append(all, p.AsPublisher(r))
			continue
		}
		for _, k := range p.Keys {
			if ctx.Err() != nil {
				return all
			}
			all = slices.Concat(all, ap.signaturesBy(p, k, u), ap.namespaceSignature(ctx, k, u))
		}
	}
	return all
}

// isPublisher reports whether p released the image, owns its repository or owns its registry namespace.
func (ap *Approver) isPublisher(ctx context.Context, p people.Person, u Use) bool {
	return slices.Contains(p.Authors(), u.Publisher) || slices.ContainsFunc(u.Repositories, func(repository string) bool {
		owner, _ := ap.deps.Catalog.Claims().NamespaceOf(ctx, repository, false)
		return p.Owns(repository) || slices.Contains(p.Authors(), owner)
	})
}

// signaturesBy returns the first valid signature on the image by p's key k or, if there is none, all invalid ones.
func (ap *Approver) signaturesBy(p people.Person, k people.Key, u Use) (all []people.Said) {
	if k.Author != "" && k.Author == u.Publisher {
		return []people.Said{{Key: k.ID()}}
	}
	if k.Cosign != nil {
		return nil // see cosignSignatures
	}
	logs := []ledger.AuthorID{k.Author}
	if k.OpenPGP != nil {
		logs = append(p.Authors(), "") // p's own logs first, so that spam in other logs costs nothing
	}
	for _, log := range logs {
		for _, subject := range subjectsOf(k, u.digests()) {
			found := ap.signaturesInLog(log, subject, p, k, u)
			if n := len(found); n > 0 && found[n-1].Fault == nil {
				return found[n-1:]
			}
			all = append(all, found...)
		}
	}
	return all
}

// signaturesInLog returns the signatures on image u by p's key k, up to the first valid one. subject is the store key
// under which they are indexed. It searches the given author's log, or all logs if log is "".
func (ap *Approver) signaturesInLog(log ledger.AuthorID, subject string, p people.Person, k people.Key, u Use) (all []people.Said) {
	err := ap.deps.Store.EachAbout(subject, log, func(at store.EntryAt) bool {
		s, ok := ap.signature(k, at, u)
		if ok && s.Fault == nil && k.OpenPGP != nil {
			s.Fault = ap.hasRevoked(p, at, u)
		}
		if ok {
			all = append(all, s)
		}
		return !ok || s.Fault != nil
	})
	if err != nil {
		ap.log.Warn("cannot read signatures", "err", err)
	}
	return all
}

// subjectsOf returns the store keys under which k's signatures on digests are indexed.
func subjectsOf(k people.Key, digests []digest.Digest) (subjects []string) {
	for _, d := range digests {
		if k.OpenPGP == nil {
			subjects = append(subjects, string(d))
			continue
		}
		for _, f := range k.OpenPGP.Fingerprints() {
			subjects = append(subjects, store.SignedBy(f, d), store.SignedBy(f[max(0, len(f)-16):], d))
		}
	}
	return subjects
}

// signature checks the log entry at the given position. ok is false unless it is a signature by k on the image in u.
func (ap *Approver) signature(k people.Key, at store.EntryAt, u Use) (s people.Said, ok bool) {
	s.Key = k.ID()
	if _, forged := ap.forged.Get(forgery{at, s.Key}); forged && k.OpenPGP != nil {
		return s, false
	}
	e, why, err := ap.deps.Catalog.EntryAt(at)
	if err != nil {
		return s, false
	}
	switch said := e.Statement.(type) {
	case *ledger.Endorse:
		s.Role = said.Role
		ok = k.Author != "" && slices.Contains(u.Repositories, string(said.Author)+"/"+said.Repo)
	case *ledger.Attest:
		signed, err := ledger.SignatureIn(said)
		s.Role = signed.Role
		if ok = err == nil && slices.Contains(u.Repositories, signed.Repository) && (len(signed.OpenPGP) > 0) == (k.OpenPGP != nil); ok && k.OpenPGP != nil {
			if s.Fault, s.Outlived = ap.verifyOpenPGP(k, signed, at); s.Fault != nil && s.Fault.Word == openpgp.Altered {
				ap.forged.Set(forgery{at, s.Key}, struct{}{}) // someone else put k's id on the signature
				return s, false
			}
		}
	}
	if why != "" && s.Fault == nil {
		s.Fault = &people.Fault{Word: openpgp.Revoked, Why: why}
	}
	return s, ok && (u.role == "" || s.Role == u.role)
}

// hasRevoked returns the reason if p has revoked image u in p's own log, or nil. at is the log entry that holds p's
// OpenPGP signature on the image; the check applies only if that entry is in someone else's log.
func (ap *Approver) hasRevoked(p people.Person, at store.EntryAt, u Use) *people.Fault {
	own := p.Authors()
	if slices.Contains(own, at.Author) {
		return nil
	}
	for _, author := range own {
		head, err := ap.deps.Ledger.Head(author)
		if err != nil {
			continue // the log is not stored
		}
		for _, d := range u.digests() {
			next := &ledger.Entry{Author: author, Index: head.Size, Statement: &ledger.Attest{Subject: d}}
			if why, err := ap.deps.Ledger.Stands(next); err == nil && why != "" {
				return &people.Fault{Word: openpgp.Revoked, Why: why}
			}
		}
	}
	return nil
}

// verifyOpenPGP verifies an image's OpenPGP signature with key k, and returns the reason if it is invalid. at is the
// log entry that holds the signature. It is used only to establish the signature's date, so it may be in anyone's log.
// outlived is true if k has expired, but the signature is still valid because it predates the expiry.
func (ap *Approver) verifyOpenPGP(k people.Key, signed ledger.ImageSignature, at store.EntryAt) (_ *people.Fault, outlived bool) {
	found, err := openpgp.ReadSignatures(signed.OpenPGP)
	if err != nil || len(found) != 1 {
		return &people.Fault{Word: openpgp.Altered}, false
	}
	data := openpgp.Over(found...)
	_, _ = data.Write(signed.Text()) // writing to a hash never fails
	f, outlived := k.OpenPGP.CheckDated(found[0], data, ap.deps.Clock.Now(), ap.deps.Dates.TimeOf(at))
	if f != nil {
		return &people.Fault{Word: f.Word, Why: f.Why}, false
	}
	return nil, outlived
}

// forgery identifies a log entry whose OpenPGP signature names key but fails verification.
type forgery struct {
	at  store.EntryAt
	key string
}

// maxForgeries bounds the cache of invalid signatures.
const maxForgeries = 100_000
