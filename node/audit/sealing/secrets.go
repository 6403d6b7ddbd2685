package sealing

import (
	"context"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/sealed"
)

// secrets holds the keys and key shares that this node's author has for one encrypted document or journal.
type secrets struct {
	sealer    *Sealer
	seal      seal
	own       []byte                 // this author's key share or seed, if it is a trustee
	disclosed []authorlog.Disclosure // keys and key shares revealed to this author, decrypted
}

// secretsOf collects the key material available for an encrypted document or journal: this author's own key share, and
// the keys and shares that others have revealed to this author. If fresh is set, it first updates the logs of those
// who could have revealed any.
func (s *Sealer) secretsOf(ctx context.Context, of seal, fresh bool) (secrets, error) {
	all, people, err := s.deps.Catalog.DisclosuresOf(of.at, of.Seal)
	if fresh && err == nil {
		s.refresh(ctx, people...)
		all, _, err = s.deps.Catalog.DisclosuresOf(of.at, of.Seal)
	}
	have := secrets{sealer: s, seal: of}
	have.own, _ = s.ownPart(of) // other trustees' shares may be enough
	for _, d := range all {
		if !d.IsFor(s.deps.Me.ID) {
			continue
		}
		if len(d.To) > 0 {
			d.Secret, _ = s.decrypt(d.Secret) // on error, the secret is later reported as wrong
		}
		have.disclosed = append(have.disclosed, d)
	}
	return have, err
}

type candidateKey struct {
	key  []byte
	from ledger.AuthorID
}

// secretIn returns the key or key share that d reveals for a day of a journal (in days since 1970), or for a document
// if day is nil. covers is false if d does not include that day.
func secretIn(d authorlog.Disclosure, day *uint32) (secret []byte, covers bool) {
	if day == nil {
		return d.Secret, true
	}
	if *day < d.Day || *day-d.Day >= d.Days {
		return nil, false
	}
	if at := int(*day-d.Day) * sealed.KeySize; len(d.Secret) == int(d.Days)*sealed.KeySize {
		secret = d.Secret[at : at+sealed.KeySize]
	}
	return secret, true
}

// candidateKeys returns the decryption keys to try: first the one recovered from lock with the trustees' key shares,
// then any keys that were revealed directly. If there are too few shares, why says which are missing. context is the
// string that lock was created with. day selects a journal day, and is nil for a document.
func (sc secrets) candidateKeys(lock sealed.Lock, context string, day *uint32) (keys []candidateKey, why error) {
	of, me := sc.seal, sc.sealer.deps.Me.ID
	parts := make([][]byte, len(of.Trustees))
	if own := sc.own; own != nil {
		if day != nil {
			own = partOf(own, *day)
		}
		if i := of.TrusteeIndex(me); lock.VerifyPart(i, own, context) {
			parts[i] = own
		}
	}
	wrong := map[ledger.AuthorID]bool{}
	for _, d := range sc.disclosed {
		switch secret, covers := secretIn(d, day); {
		case !covers:
		case !d.IsPart && len(secret) == sealed.KeySize:
			keys = append(keys, candidateKey{secret, d.At.Author})
		case d.IsPart && lock.VerifyPart(of.TrusteeIndex(d.At.Author), secret, context):
			parts[of.TrusteeIndex(d.At.Author)] = secret
		default:
			wrong[d.At.Author] = true
		}
	}
	if key := lock.Open(parts, of.Need); key != nil && of.Need > 0 {
		return append([]candidateKey{{key, of.at.Author}}, keys...), nil
	}
	return keys, sc.describeMissing(parts, wrong)
}

// describeMissing returns an error for data that this author cannot decrypt. The error names the people who could
// reveal the key or the missing key shares. parts has each holder's share, or nil if it is missing. wrong marks the
// holders who revealed an invalid share.
func (sc secrets) describeMissing(parts [][]byte, wrong map[ledger.AuthorID]bool) error {
	s, of := sc.sealer, sc.seal
	var says []string
	if !of.IsJournal() {
		says = append(says, "its readers are "+s.formatNames(append([]ledger.AuthorID{of.at.Author}, of.For...)))
	}
	var gave, others, bad []ledger.AuthorID
	for i, t := range of.Trustees {
		if parts[i] != nil {
			gave = append(gave, t.Author)
		} else if others = append(others, t.Author); wrong[t.Author] {
			bad = append(bad, t.Author)
		}
	}
	switch {
	case gave != nil:
		says = append(says, fmt.Sprintf("too few trustees have disclosed it to you: %d are needed, and you have the part of %s, but not of %s",
			of.Need, s.formatNames(gave), s.formatNames(others)))
	case others != nil:
		says = append(says, fmt.Sprintf("%d of the trustees %s can disclose it", of.Need, s.formatNames(others)))
	}
	if bad != nil {
		says = append(says, "the part from "+s.formatNames(bad)+" is wrong")
	}
	return fmt.Errorf("%w: %s", api.ErrSealed, strings.Join(says, "; "))
}
