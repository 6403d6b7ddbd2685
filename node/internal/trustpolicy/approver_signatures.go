package trustpolicy

import (
	"context"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/openpgp"
	"github.com/dockchains/dockchain/node/people"
	"github.com/dockchains/dockchain/node/store"
)

// localSignatures are the signatures here on an image by the people of a rule.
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

// isPublisher reports whether an image is a person's own: by its release, its repository, or its namespace in a registry.
func (ap *Approver) isPublisher(ctx context.Context, p people.Person, u Use) bool {
	return slices.Contains(p.Authors(), u.Publisher) || slices.ContainsFunc(u.Repositories, func(repository string) bool {
		owner, _ := ap.deps.Catalog.Claims().NamespaceOf(ctx, repository, false)
		return p.Owns(repository) || slices.Contains(p.Authors(), owner)
	})
}

// signaturesBy stops at the first signature of a person's key that counts.
func (ap *Approver) signaturesBy(p people.Person, k people.Key, u Use) (all []people.Said) {
	if k.Author != "" && k.Author == u.Publisher {
		return []people.Said{{Key: k.ID()}}
	}
	if k.Cosign != nil {
		return nil // see cosignSignatures
	}
	logs := []ledger.AuthorID{k.Author}
	if k.OpenPGP != nil {
		logs = append(p.Authors(), "") // her own first: then it costs nothing what strangers wrote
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

// signaturesInLog reads what one log, or with "" all, have of a key on a subject, up to the first
// signature that counts.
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

// subjectsOf are those under which the store finds what a key signed.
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

// signature reads an entry as a signature by a key on the image. ok is false where it is none.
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
				ap.forged.Set(forgery{at, s.Key}, struct{}{}) // by a stranger
				return s, false
			}
		}
	}
	if why != "" && s.Fault == nil {
		s.Fault = &people.Fault{Word: openpgp.Revoked, Why: why}
	}
	return s, ok && (u.role == "" || s.Role == u.role)
}

// hasRevoked tells whether a person took an image back in a log of her own, where somebody else
// has her OpenPGP signature on it in theirs.
func (ap *Approver) hasRevoked(p people.Person, at store.EntryAt, u Use) *people.Fault {
	own := p.Authors()
	if slices.Contains(own, at.Author) {
		return nil
	}
	for _, author := range own {
		head, err := ap.deps.Ledger.Head(author)
		if err != nil {
			continue // it was never read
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

// verifyOpenPGP checks an OpenPGP signature on an image. Whose log it is in matters only for its date.
func (ap *Approver) verifyOpenPGP(k people.Key, signed ledger.ImageSignature, at store.EntryAt) (_ *people.Fault, outlived bool) {
	found, err := openpgp.ReadSignatures(signed.OpenPGP)
	if err != nil || len(found) != 1 {
		return &people.Fault{Word: openpgp.Altered}, false
	}
	data := openpgp.Over(found...)
	_, _ = data.Write(signed.Text()) // hashes take all
	f, outlived := k.OpenPGP.CheckDated(found[0], data, ap.deps.Clock.Now(), ap.deps.Dates.TimeOf(at))
	if f != nil {
		return &people.Fault{Word: f.Word, Why: f.Why}, false
	}
	return nil, outlived
}

// forgery is an entry with an OpenPGP signature that a key did not make.
type forgery struct {
	at  store.EntryAt
	key string
}

// maxForgeries bounds the cache of invalid signatures.
const maxForgeries = 100_000
