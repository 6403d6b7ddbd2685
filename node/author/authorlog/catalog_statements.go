package authorlog

import (
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/bykind"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/openpgp"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/store"
)

// Limits on the statements about one subject.
const (
	maxOfKind        = 16   // valid statements that are listed for each author and kind
	maxKnownReads    = 4096 // entries that are read of each known author: eleven years of nightly scans
	maxStrangerReads = 1000 // entries that are read of all others together, though each may have maxOfKind
)

// eachValidAbout calls f for the newest valid statements of each author and kind about subject. Strangers cannot
// displace the known authors, or signatures by trusted OpenPGP keys.
func (c *Catalog) eachValidAbout(
	subject string, known []ledger.AuthorID, trusted *people.Trust, f func(*ledger.Entry),
) error {
	places, err := c.deps.Store.About(subject, "")
	if err != nil {
		return err
	}
	var strangers []ledger.AuthorID
	for _, at := range places {
		if !slices.Contains(known, at.Author) {
			strangers = append(strangers, at.Author)
		}
	}
	strangers = slices.Compact(strangers)
	seen := map[store.EntryAt]bool{}
	for i, author := range slices.Concat(strangers, known) {
		reads := maxKnownReads
		if i < len(strangers) {
			reads = max(maxOfKind, maxStrangerReads/len(strangers))
		}
		entries, err := c.newestOfEachKind(subject, author, reads)
		if err != nil {
			return err
		}
		for _, e := range entries {
			seen[store.EntryAt{Author: author, Index: e.Index}] = true
			f(e)
		}
	}
	if places, err = c.signedByTrusted(digest.Digest(subject), trusted); err != nil {
		return err
	}
	for _, at := range places {
		if seen[at] {
			continue
		}
		seen[at] = true
		e, why, err := c.EntryAt(at)
		if err != nil {
			return err
		}
		if why == "" {
			f(e)
		}
	}
	return nil
}

// newestOfEachKind reads at most reads of author's entries about subject. It returns the newest valid ones of each
// kind, in log order.
func (c *Catalog) newestOfEachKind(subject string, author ledger.AuthorID, reads int) ([]*ledger.Entry, error) {
	places, err := c.newestAbout(subject, author, reads)
	if err != nil {
		return nil, err
	}
	var entries []*ledger.Entry
	count := map[statementKind]int{}
	for _, at := range slices.Backward(places) {
		e, why, err := c.EntryAt(at)
		if err != nil {
			return nil, err
		}
		if kind := kindOfStatement(e.Statement); why == "" && count[kind] < maxOfKind {
			count[kind]++
			entries = append(entries, e)
		}
		if len(count) == MaxOpinions { // no more kinds can be listed
			break
		}
	}
	slices.Reverse(entries)
	return entries, nil
}

// newestAbout returns the positions of author's last n entries about subject, in log order.
func (c *Catalog) newestAbout(subject string, author ledger.AuthorID, n int) (places []store.EntryAt, err error) {
	err = c.deps.Store.EachAbout(subject, author, func(at store.EntryAt) bool {
		places = append(places[max(len(places)+1-n, 0):], at)
		return true
	})
	return places, err
}

// A statementKind is shared by statements that may displace each other. It is zero for endorsements and vouches.
type statementKind struct{ predicateType, repository, signer string }

func kindOfStatement(st ledger.Statement) (kind statementKind) {
	a, ok := st.(*ledger.Attest)
	if !ok {
		return kind
	}
	kind.predicateType = a.PredicateType
	if signed, err := ledger.SignatureIn(a); err == nil {
		kind.repository = signed.Repository
		if found, err := openpgp.ReadSignatures(signed.OpenPGP); err == nil && len(found) == 1 {
			kind.signer = found[0].Signer()
		}
	}
	return kind
}

// signedByTrusted returns the positions of signatures on d, in any log, that claim to be by a trusted OpenPGP key.
func (c *Catalog) signedByTrusted(d digest.Digest, trusted *people.Trust) (places []store.EntryAt, _ error) {
	for _, p := range trusted.People {
		for _, k := range p.Keys {
			if k.OpenPGP == nil {
				continue
			}
			for _, f := range k.OpenPGP.Fingerprints() {
				limit := len(places) + MaxOpinions
				err := c.deps.Store.EachAbout(store.SignedBy(f, d), "", func(at store.EntryAt) bool {
					places = append(places, at)
					return len(places) < limit
				})
				if err != nil {
					return nil, err
				}
			}
		}
	}
	return places, nil
}

// trimAttestations returns at most MaxOpinions of all. Trusted authors come first, then the publisher, then strangers.
func trimAttestations(all []api.Attestation, publisher ledger.AuthorID) (kept []api.Attestation) {
	var trusted, own, others []api.Attestation
	for _, a := range all {
		switch {
		case a.Trusted:
			trusted = append(trusted, a)
		case a.Author == string(publisher):
			own = append(own, a)
		default:
			others = append(others, a)
		}
	}
	add := func(more []api.Attestation, reserve int) {
		kept = append(kept, bykind.Trim(more, int64(MaxOpinions-len(kept)-reserve), func(a api.Attestation) (string, int64) {
			return a.Author + " " + a.PredicateType, 1
		})...)
	}
	add(trusted, min(len(own), maxOfKind))
	add(own, 0)
	add(others, 0)
	return kept
}
