package claims

import (
	"context"
	"slices"

	"github.com/dockchains/dockchain/internal/nameproof"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/store"
)

// maxRead bounds the entries of an author that are read for claims: the newest.
const maxRead = 256

// claim is one that stands in a log.
type claim struct {
	Name  string `json:"name"`
	Entry uint64 `json:"entry"`
}

// OnEntries implements logs.Claims. A log that was frozen or recovered is indexed again from its beginning.
func (n *Names) OnEntries(entries []*ledger.Entry) {
	changed := map[ledger.AuthorID]bool{}
	for _, e := range entries {
		switch s := e.Statement.(type) {
		case *ledger.Attest:
			if s.PredicateType == ledger.ClaimPredicate {
				changed[e.Author] = true
			}
		case *ledger.Release:
		default:
			if len(n.claimsOf(e.Author)) > 0 || e.Index > 0 && isRecovery(s) {
				changed[e.Author] = true
			}
		}
	}
	for author := range changed {
		n.reload(author)
	}
}

// isRecovery reports whether a statement can void the end of a claim.
func isRecovery(s ledger.Statement) bool {
	switch s.(type) {
	case *ledger.Recover, *ledger.Revoke:
		return true
	}
	return false
}

// OnLogRemoved implements logs.Claims.
func (n *Names) OnLogRemoved(author ledger.AuthorID) { n.reload(author) }

func (n *Names) claimsOf(author ledger.AuthorID) []claim {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.claims[author]
}

// reload takes an author's claims from the log.
func (n *Names) reload(author ledger.AuthorID) {
	n.readMu.Lock()
	defer n.readMu.Unlock()
	all, err := n.read(author)
	if err != nil && !errdefs.IsNotFound(err) {
		n.log.Warn("cannot read the names that an author claims", "author", author, "err", err)
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if !slices.Equal(all, n.claims[author]) {
		n.replace(author, all)
	}
}

func (n *Names) read(author ledger.AuthorID) (all []claim, err error) {
	var places []store.EntryAt
	if err := n.deps.Store.EachAbout(string(author.Inception()), author, func(at store.EntryAt) bool {
		places = append(places, at)
		return true
	}); err != nil || len(places) == 0 {
		return nil, err
	}
	stands, err := n.deps.Ledger.StandingSize(author)
	if err != nil {
		return nil, err
	}
	places = slices.DeleteFunc(places, func(at store.EntryAt) bool { return at.Index >= stands })
	seen := map[string]bool{}
	for _, at := range slices.Backward(places[max(0, len(places)-maxRead):]) {
		e, void, err := n.deps.Catalog.EntryAt(at)
		if err != nil {
			return nil, err
		}
		a, ok := e.Statement.(*ledger.Attest)
		if !ok || void != "" {
			continue
		}
		c, err := ledger.NameClaimIn(a)
		if err != nil || c.By != author || seen[c.Name] || !nameproof.IsCanonical(c.Name) {
			continue
		}
		if seen[c.Name] = true; !c.End {
			all = append(all, claim{c.Name, at.Index})
		}
		if len(all) == ledger.MaxClaims {
			break
		}
	}
	slices.Reverse(all)
	return all, nil
}

// replace makes these the claims of an author. The caller holds mu.
func (n *Names) replace(author ledger.AuthorID, all []claim) {
	now, before := n.deps.Clock.Now(), n.claims[author]
	for _, c := range before {
		delete(n.names[c.Name].claimants, author)
	}
	for _, c := range all {
		name := n.getOrAdd(c.Name)
		was := name.record
		if name.addClaimant(author, now); name.record != was {
			n.dirty[nameKey+c.Name] = true
		}
		if isNew := !slices.Contains(before, c); isNew && (name.HostAuthor != author || name.due.IsZero()) {
			name.scheduleSoon(now)
		}
		n.updateNextDue(name)
	}
	if n.claims[author] = all; len(all) == 0 {
		delete(n.claims, author)
	}
	n.dirty[claimsKey+string(author)], n.knownCache = true, nil
}

// getOrAdd finds a name, or adds it. The caller holds mu.
func (n *Names) getOrAdd(text string) *nameState {
	if n.names[text] == nil {
		n.names[text] = &nameState{text: text, claimants: map[ledger.AuthorID]bool{}}
	}
	return n.names[text]
}

// reloadAll reads the claims in all logs: some may have come before a crash, or while an older program ran.
func (n *Names) reloadAll(ctx context.Context) error {
	unseen := map[ledger.AuthorID]bool{}
	n.mu.Lock()
	for author := range n.claims {
		unseen[author] = true
	}
	n.mu.Unlock()
	for after := ledger.AuthorID(""); ctx.Err() == nil; {
		heads, err := n.deps.Ledger.Heads(after, 256)
		if err != nil {
			return err
		}
		if len(heads) == 0 {
			for author := range unseen {
				n.reload(author)
			}
			break
		}
		for _, h := range heads {
			after = h.Author
			delete(unseen, after)
			n.reload(after)
		}
	}
	return nil
}
