package trustpolicy

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/store"
)

const (
	// maxUntrustedEntries limits the log entries of untrusted authors that are examined when building a proof of who
	// signed an image.
	maxUntrustedEntries = 4096
	// maxEntriesPerLog limits the entries that are examined in each untrusted log.
	maxEntriesPerLog = 16
	// maxRoles limits the signatures by one key that are included in a proof of who signed an image. The proof has one
	// for each role in which the key signed.
	maxRoles = 8
)

// ProveSigned returns a proof of the locally known signatures on image d in repository. release is the publisher's
// release entry, or nil. If not all signatures fit, trusted people come first, then aliased authors.
func (ap *Approver) ProveSigned(ctx context.Context, repository string, d digest.Digest, release *store.EntryAt) (*ledger.Signed, error) {
	found := &entrySet{byAuthor: map[ledger.AuthorID][]uint64{}}
	if release != nil {
		found.add(*release)
	}
	trust, _, err := ap.file.read()
	if trust == nil {
		return nil, err
	}
	u := Use{Repositories: []string{repository}, Digest: d}
	for _, p := range trust.People {
		for _, k := range p.Keys {
			if err := ap.addKeyEntries(ctx, k, u, found); err != nil {
				return nil, err
			}
		}
	}
	if err := ap.addOtherEntries(ctx, u, found); err != nil {
		return nil, err
	}
	var logs []*ledger.SignedLog
	for _, author := range found.authors {
		log, err := ap.deps.Ledger.ProveSigned(ctx, author, d, found.byAuthor[author]...)
		switch {
		case ctx.Err() != nil:
			return nil, context.Cause(ctx)
		case err != nil: // a frozen log proves nothing
			ap.log.Warn("cannot prove an author's signatures", "author", author, "err", err)
			continue
		}
		logs = append(logs, log)
	}
	if len(logs) == 0 {
		return nil, fmt.Errorf("%w: this node knows nobody who signed %s@%s", api.ErrNotFound, repository, d)
	}
	p, n := ledger.NewSigned(repository, d, logs...)
	if n < len(logs) {
		ap.log.Warn("not all signatures fit into the proof of an image", "digest", d, "logs", len(logs), "in_it", n)
	}
	return p, nil
}

// entrySet is a set of log entries grouped by author, with the authors in insertion order.
type entrySet struct {
	authors  []ledger.AuthorID
	byAuthor map[ledger.AuthorID][]uint64
}

func (p *entrySet) add(at store.EntryAt) {
	if len(p.byAuthor[at.Author]) == 0 {
		p.authors = append(p.authors, at.Author)
	}
	if !slices.Contains(p.byAuthor[at.Author], at.Index) {
		p.byAuthor[at.Author] = append(p.byAuthor[at.Author], at.Index)
	}
}

// addKeyEntries adds the log entries with key k's signatures on image u to found, one for each role in which k signed.
// It picks a valid signature, or else the last invalid one, so that whoever checks the proof can see why it fails.
func (ap *Approver) addKeyEntries(ctx context.Context, k people.Key, u Use, found *entrySet) error {
	if k.Cosign != nil {
		return nil // cosign signatures are not in logs
	}
	last, counts := map[string]store.EntryAt{}, map[string]bool{}
	for _, subject := range subjectsOf(k, u.digests()) {
		err := ap.deps.Store.EachAbout(subject, k.Author, func(at store.EntryAt) bool {
			if s, ok := ap.signature(k, at, u); ok && !counts[s.Role] {
				last[s.Role], counts[s.Role] = at, s.Fault == nil
			}
			return len(last) < maxRoles && ctx.Err() == nil
		})
		if err != nil {
			return err
		}
	}
	for _, role := range slices.Sorted(maps.Keys(last)) {
		found.add(last[role])
	}
	return ctx.Err()
}

// addOtherEntries adds to found the signatures of the user, of aliased authors and then of untrusted authors.
func (ap *Approver) addOtherEntries(ctx context.Context, u Use, found *entrySet) error {
	named, err := ap.deps.Catalog.NamedAuthors()
	if err != nil {
		return err
	}
	for author := range named {
		if err := ap.addKeyEntries(ctx, people.Key{Author: author}, u, found); err != nil {
			return err
		}
	}
	looked, of := 0, map[ledger.AuthorID]int{}
	err = ap.deps.Store.EachAbout(string(u.Digest), "", func(at store.EntryAt) bool {
		if of[at.Author]++; of[at.Author] > maxEntriesPerLog {
			return true
		}
		looked++
		if e, why, err := ap.deps.Catalog.EntryAt(at); err == nil && why == "" {
			signed, err := ledger.SignatureOf(e)
			if err == nil && signed.Repository == u.Repositories[0] && e.Release == nil {
				found.add(at)
			}
		}
		return looked < maxUntrustedEntries && len(found.authors) < ledger.MaxSignedSignatures && ctx.Err() == nil
	})
	if err != nil {
		return err
	}
	return ctx.Err()
}
