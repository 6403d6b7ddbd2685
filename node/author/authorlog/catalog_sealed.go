package authorlog

import (
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/sealed"
	"github.com/dockchains/dockchain/node/store"
)

// Disclosure is a disclosure of a sealed document's key, with its position in a log.
type Disclosure struct {
	sealed.Disclosure
	At store.EntryAt
}

// maxDisclosers limits how many authors' logs are searched for the key of one encrypted document. maxAttests limits
// how many of one author's attestations about one digest are read.
const maxDisclosers, maxAttests = 128, 1024

// EachAttest calls f for the recent attestations that the given author made about subject, newest first, until f
// returns false. f gets each attestation's log index, and stands reports whether it is still valid.
func (c *Catalog) EachAttest(subject digest.Digest, by ledger.AuthorID, f func(a *ledger.Attest, index uint64, stands bool) bool) error {
	places, err := c.newestAbout(string(subject), by, maxAttests)
	if err != nil {
		return err
	}
	for _, at := range slices.Backward(places) {
		e, why, err := c.EntryAt(at)
		if err != nil {
			return err
		}
		if a, ok := e.Statement.(*ledger.Attest); ok && a.Subject == subject && !f(a, at.Index, why == "") {
			break
		}
	}
	return nil
}

// DisclosuresOf returns the log entries that pass on the key, or a key share, of the encrypted document s, which is
// recorded at the position at. people lists everyone who may hold the key or a share: the document's author, readers
// and trustees, and anyone to whom it was passed on. Entries by anyone else are ignored.
func (c *Catalog) DisclosuresOf(at store.EntryAt, s sealed.Seal) (all []Disclosure, people []ledger.AuthorID, err error) {
	add := func(more ...ledger.AuthorID) {
		for _, a := range more {
			if len(people) < maxDisclosers && !slices.Contains(people, a) {
				people = append(people, a)
			}
		}
	}
	add(at.Author)
	add(s.For...)
	for _, t := range s.Trustees {
		add(t.Author)
	}
	for i := 0; i < len(people) && err == nil; i++ {
		by, from := people[i], len(all)
		err = c.EachAttest(sealed.SealSubject(at.Author, at.Index), by, func(a *ledger.Attest, index uint64, _ bool) bool {
			if d, ok := sealed.ParseDisclosure(a); ok && (!d.IsPart || s.TrusteeIndex(by) >= 0) {
				all = slices.Insert(all, from, Disclosure{d, store.EntryAt{Author: by, Index: index}})
				add(d.To...)
			}
			return true
		})
	}
	return all, people, err
}

// NamesOf returns the display names of authors.
func (c *Catalog) NamesOf(authors []ledger.AuthorID) (names []string) {
	for _, a := range authors {
		names = append(names, c.NameOf(a))
	}
	return names
}

// describeSealed returns the public metadata of the encrypted document in attestation a, or nil if a has none. at is
// the log entry that holds a.
func (c *Catalog) describeSealed(a *ledger.Attest, at store.EntryAt) *api.Sealed {
	s, ok := sealed.ParseSeal(a)
	if !ok {
		return nil
	}
	out := &api.Sealed{Since: s.At, Dated: c.deps.Dates.Earliest(at.Author, at.Index), For: c.NamesOf(s.For), Need: s.Need}
	for _, t := range s.Trustees {
		out.Trustees = append(out.Trustees, c.NameOf(t.Author))
	}
	all, _, _ := c.DisclosuresOf(at, s) // best effort
	for _, d := range all[:min(len(all), MaxOpinions)] {
		out.Opened = append(out.Opened, api.DisclosedShare{
			By:     c.NameOf(d.At.Author),
			Entry:  d.At.Index,
			To:     c.NamesOf(d.To),
			IsPart: d.IsPart,
		})
	}
	return out
}
