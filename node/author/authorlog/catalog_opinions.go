package authorlog

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/dated"
	"github.com/dockchains/dockchain/ledger/openpgp"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/store"
)

// MaxOpinions limits how many endorsements, and how many attestations, are returned for an image.
const MaxOpinions = 100

// EntryAt returns the log entry at the given position. If the entry is no longer valid, why explains the reason. See
// [ReadEntry].
func (c *Catalog) EntryAt(at store.EntryAt) (e *ledger.Entry, why string, err error) {
	return ReadEntry(c.deps.Ledger, at)
}

// ReadEntry returns the log entry at the given position in l. If the entry is no longer valid, for example because it
// was revoked, why gives the reason.
func ReadEntry(l *ledger.Ledger, at store.EntryAt) (e *ledger.Entry, why string, err error) {
	leaves, err := l.Leaves(at.Author, at.Index, at.Index+1)
	if err != nil {
		return nil, "", err
	}
	if e, err = ledger.DecodeEntry(at.Author, at.Index, leaves[0]); err != nil {
		return nil, "", err
	}
	why, err = l.Stands(e)
	return e, why, err
}

// EndorsedDigest returns the digest of the image that e endorses or signs, if it does.
func EndorsedDigest(e *ledger.Entry) (digest.Digest, bool) {
	switch s := e.Statement.(type) {
	case *ledger.Endorse:
		return s.Digest, true
	case *ledger.Attest:
		if s.PredicateType == ledger.SignaturePredicate {
			return s.Subject, true
		}
	}
	return "", false
}

// OpinionsOf returns the endorsements and attestations of an image, with those of trusted people first. The
// publisher's own endorsements are left out.
func (c *Catalog) OpinionsOf(rec index.Record, trusted *people.Trust) (api.Opinions, error) {
	return c.OpinionsWith(rec, trusted, nil)
}

// OpinionsWith is OpinionsOf with the endorsements in remote, which has verified entries of logs that are not stored.
func (c *Catalog) OpinionsWith(rec index.Record, trusted *people.Trust, remote []*ledger.Entry) (api.Opinions, error) {
	var o api.Opinions
	if rec.Index > 0 {
		o.Dated = c.deps.Dates.Earliest(rec.Author, rec.Index)
	}
	endorsed := map[string]api.Endorsement{} // by author or key, the newest of each
	err := c.eachStatementAbout(string(rec.Digest), rec.Author, trusted, remote, func(e *ledger.Entry, by statementAuthor) {
		said := api.Endorsement{Author: string(e.Author), Name: by.name, Trusted: by.named, Entry: e.Index, Person: by.person}
		said.Unconfirmed = slices.Contains(remote, e)
		switch s := e.Statement.(type) {
		case *ledger.Endorse:
			if e.Author != rec.Author {
				said.Role, said.Comment = s.Role, s.Comment
				endorsed[said.Author] = said
			}
		case *ledger.Attest:
			if signed, err := ledger.SignatureIn(s); err == nil {
				if signed.Repository == RepoOf(rec) &&
					c.signedBy(signed, store.EntryAt{Author: e.Author, Index: e.Index}, trusted, &said) &&
					(said.Key != "" || e.Author != rec.Author) {
					endorsed[FirstNonEmpty(said.Key, said.Author)] = said
				}
				return
			}
			if s.PredicateType == dated.Predicate {
				return // a timestamp of a log, not about the image
			}
			if _, ok := s.Readme(); (ok || s.PredicateType == IndexesPredicate) && e.Author == rec.Author {
				return // it is a part of the release
			}
			a := api.Attestation{Author: said.Author, Name: by.name, Trusted: by.named, Entry: e.Index, PredicateType: s.PredicateType, Size: len(s.Predicate)}
			if a.Sealed = c.describeSealed(s, store.EntryAt{Author: e.Author, Index: e.Index}); s.Content != nil {
				a.Content = &api.AttestedContent{
					MediaType: s.Content.MediaType,
					Digest:    s.Content.Digest.String(),
					Size:      s.Content.Size,
				}
			}
			o.Attestations = append(o.Attestations, a)
		}
	})
	if err != nil {
		return o, fmt.Errorf("reading what others say about %s: %w", rec.Digest, err)
	}
	for _, e := range endorsed {
		o.Endorsements = append(o.Endorsements, e)
	}
	slices.SortFunc(o.Endorsements, func(a, b api.Endorsement) int {
		return cmp.Or(TrueFirst(a.Person != "", b.Person != ""), TrueFirst(a.Trusted, b.Trusted), cmp.Compare(a.Author, b.Author), cmp.Compare(a.Key, b.Key))
	})
	o.Attestations = trimAttestations(o.Attestations, rec.Author)
	slices.SortStableFunc(o.Attestations, func(a, b api.Attestation) int {
		return cmp.Or(TrueFirst(a.Trusted, b.Trusted), cmp.Compare(a.Author, b.Author), cmp.Compare(a.Entry, b.Entry))
	})
	o.Endorsements = o.Endorsements[:min(len(o.Endorsements), MaxOpinions)]
	return o, nil
}

// RepoOf returns the canonical repository name of rec: AUTHOR-ID/REPO, or HOST/REPO for an upstream image.
func RepoOf(rec index.Record) string {
	if rec.Author == "" {
		return rec.Repo
	}
	return string(rec.Author) + "/" + rec.Repo
}

// signedBy fills in said with the role, comment and signer of image signature s. It returns false if s has an OpenPGP
// signature that is malformed or not valid. at is the log entry that holds s.
func (c *Catalog) signedBy(s ledger.ImageSignature, at store.EntryAt, trusted *people.Trust, said *api.Endorsement) (ok bool) {
	said.Role, said.Comment = s.Role, s.Comment
	if len(s.OpenPGP) == 0 {
		return true
	}
	found, err := openpgp.ReadSignatures(s.OpenPGP)
	if err != nil || len(found) != 1 {
		return false
	}
	said.Person, said.Key, said.Trusted = "", "openpgp:"+found[0].Signer(), false
	k := trusted.Signer(found[0])
	if k == nil {
		return true // unknown key: listed unverified
	}
	said.Key = "openpgp:" + k.Fingerprint()
	said.Person, _, _ = trusted.Owner(said.Key)
	data := openpgp.Over(found...)
	_, _ = data.Write(s.Text()) // writing to a hash never fails
	fault, _ := k.CheckDated(found[0], data, c.deps.Clock.Now(), c.deps.Dates.TimeOf(at))
	return fault == nil
}

// TrueFirst is a comparison function that sorts true before false.
func TrueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// statementAuthor describes the author of a log entry from the user's point of view.
type statementAuthor struct {
	name   string // display name
	named  bool   // whether name is the user's alias for the author or a network member's name
	person string // name of the trusted person who signs as this author, or ""
}

// eachStatementAbout calls f for the valid log entries about subject, such as an image digest, in log order for each
// author. The publisher, if any, and aliased and trusted authors are included, however many others have written.
// The endorsements of subject in remote come last.
func (c *Catalog) eachStatementAbout(
	subject string, publisher ledger.AuthorID, trusted *people.Trust, remote []*ledger.Entry,
	f func(e *ledger.Entry, by statementAuthor),
) error {
	names, err := c.NamedAuthors()
	if err != nil {
		return err
	}
	known := slices.Collect(maps.Keys(names))
	if publisher != "" {
		known = append(known, publisher)
	}
	for _, p := range trusted.People {
		known = append(known, p.Authors()...)
	}
	slices.Sort(known)
	visit := func(e *ledger.Entry) {
		var by statementAuthor
		by.name, by.named = c.NameIn(names, e.Author)
		by.person, _, _ = trusted.Owner(string(e.Author))
		f(e, by)
	}
	if err := c.eachValidAbout(subject, slices.Compact(known), trusted, visit); err != nil {
		return err
	}
	for _, e := range remote {
		if d, _ := EndorsedDigest(e); d.String() == subject {
			visit(e)
		}
	}
	return nil
}

// NamedAuthors returns the names of this node's author, of aliased authors and of network members. If an author has
// several aliases, the first is used.
func (c *Catalog) NamedAuthors() (map[ledger.AuthorID]string, error) {
	aliases, err := c.deps.Store.Aliases()
	if err != nil {
		return nil, err
	}
	names := map[ledger.AuthorID]string{c.deps.Me.ID: SelfAuthor}
	for _, a := range aliases {
		if _, ok := names[a.Author]; !ok {
			names[a.Author] = a.Name
		}
	}
	for author := range c.Members().Names() {
		if name := c.memberName(author); name != "" && names[author] == "" {
			names[author] = name
		}
	}
	return names, nil
}

// NameIn returns author's display name from names. If names has none, it returns the author's domain or id, and
// trusted is false.
func (c *Catalog) NameIn(names map[ledger.AuthorID]string, author ledger.AuthorID) (name string, trusted bool) {
	if name, trusted = names[author]; !trusted {
		name = FirstNonEmpty(c.Claims().DomainOf(author), string(author))
	}
	return name, trusted
}

// VouchersFor returns the unexpired vouches for author: other authors' statements that can raise this author's log
// quota. Those by authors with an alias come first.
func (c *Catalog) VouchersFor(author ledger.AuthorID) ([]api.Voucher, error) {
	latest := map[ledger.AuthorID]api.Voucher{}
	err := c.eachStatementAbout(string(author), "", &people.Trust{}, nil, func(e *ledger.Entry, by statementAuthor) {
		if v, ok := e.Statement.(*ledger.Vouch); ok {
			latest[e.Author] = api.Voucher{
				Author:  string(e.Author),
				Name:    by.name,
				Trusted: by.named,
				Entry:   e.Index,
				Until:   v.Expires,
			}
		}
	})
	if err != nil {
		return nil, fmt.Errorf("reading who vouches for %s: %w", author, err)
	}
	var out []api.Voucher
	for _, v := range latest {
		if v.Until.After(c.deps.Clock.Now()) {
			out = append(out, v)
		}
	}
	slices.SortFunc(out, func(a, b api.Voucher) int {
		return cmp.Or(TrueFirst(a.Trusted, b.Trusted), cmp.Compare(a.Author, b.Author))
	})
	return out[:min(len(out), MaxOpinions)], nil
}
