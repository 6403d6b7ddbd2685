package claims

import (
	"context"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/nameproof"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/typed"
)

// AuthorOf implements logs.Claims. A domain that was used here does not fall to a registry of its next owner.
func (n *Names) AuthorOf(domain string) (ledger.AuthorID, error) {
	n.mu.Lock()
	name := n.names[domain]
	namesImages := name != nil && name.namesImages()
	n.mu.Unlock()
	if !namesImages {
		return "", nil
	}
	if p := n.deps.Approver.People().Person(domain); p != nil && len(p.Authors()) > 0 {
		return p.Authors()[0], nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	now := n.deps.Clock.SafeNow()
	switch {
	case name.isValid(now):
		if !name.Used {
			name.Used, n.dirty[nameKey+domain] = true, true
		}
		return name.Owner, nil
	case name.Used, name.ownerChanged():
		return "", name.checkOwner("", now)
	}
	return "", nil
}

// DomainOf implements logs.Claims. A domain that means somebody else here is not printed, nor one that looks so.
func (n *Names) DomainOf(author ledger.AuthorID) string {
	for _, name := range n.NamesOf(author) {
		if nameproof.KindOf(name.Name) != nameproof.Domain || name.Registry || name.LooksLike != "" {
			continue
		}
		if given := n.known().aliases[name.Name]; given == "" || given == author {
			return name.Name
		}
	}
	return ""
}

// NamesOf implements logs.Claims.
func (n *Names) NamesOf(author ledger.AuthorID) []authorlog.Name {
	n.mu.Lock()
	all := n.validNames(author)
	n.mu.Unlock()
	if len(all) == 0 {
		return nil
	}
	if known := n.known(); !known.authors[author] {
		for i := range all {
			all[i].LooksLike = known.looksLike(all[i].Name)
		}
	}
	return all
}

// validNames are the names of an author that count. The caller holds mu.
func (n *Names) validNames(author ledger.AuthorID) (all []authorlog.Name) {
	for _, c := range n.claims[author] {
		if name := n.names[c.Name]; name.Owner == author && name.isValid(n.deps.Clock.SafeNow()) {
			all = append(all, authorlog.Name{Name: c.Name, Checked: name.Answered, Registry: name.Registry})
		}
	}
	return all
}

// NamespaceOf implements logs.Claims. The longest namespace decides.
func (n *Names) NamespaceOf(ctx context.Context, repository string, ask bool) (author ledger.AuthorID, rest string) {
	for text := repository; strings.Count(text, "/") > 1; {
		text = text[:strings.LastIndexByte(text, '/')]
		if nameproof.KindOf(text) != nameproof.Namespace {
			break
		}
		author, open := n.resolve(text)
		if author == "" && open && ask && n.cfg.Check && n.allowLookup(text) {
			n.check(ctx, text)
			author, _ = n.resolve(text)
		}
		if author != "" {
			return author, repository[len(text)+1:]
		}
	}
	return "", ""
}

// resolve is whom a name means, or "". claimed: somebody claims it.
func (n *Names) resolve(text string) (author ledger.AuthorID, claimed bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	name := n.names[text]
	if name != nil && name.isValid(n.deps.Clock.SafeNow()) {
		author = name.Owner
	}
	return author, name != nil && len(name.claimants) > 0
}

// knownNames is what the user knows. It does not change once it is made.
type knownNames struct {
	authors   map[ledger.AuthorID]bool   // the user's own, and those named or trusted
	aliases   map[string]ledger.AuthorID // aliases and people
	claimed   map[string]bool            // by these authors
	skeletons map[string]string          // of the names given, and of those of these authors that count
}

func (f *knownNames) looksLike(name string) string { return f.skeletons[typed.Shape(name)] }

// OnTrustChanged implements logs.Claims.
func (n *Names) OnTrustChanged() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.knownCache = nil
	n.trustVersion++
}

func (n *Names) known() *knownNames {
	n.mu.Lock()
	f, trusts := n.knownCache, n.trustVersion
	n.mu.Unlock()
	if f != nil {
		return f
	}
	f = &knownNames{map[ledger.AuthorID]bool{n.deps.Me.ID: true}, map[string]ledger.AuthorID{}, map[string]bool{}, map[string]string{}}
	for _, p := range n.deps.Approver.People().People {
		for _, author := range slices.Backward(p.Authors()) {
			f.authors[author], f.aliases[p.Name] = true, author
		}
	}
	aliases, err := n.deps.Store.Aliases()
	for _, a := range aliases {
		f.authors[a.Author], f.aliases[a.Name] = true, a.Author
	}
	for name := range f.aliases {
		f.skeletons[typed.Shape(name)] = name
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	for author := range f.authors {
		for _, c := range n.claims[author] {
			if f.claimed[c.Name] = true; n.names[c.Name].Owner == author {
				f.skeletons[typed.Shape(c.Name)] = c.Name
			}
		}
	}
	if err == nil && trusts == n.trustVersion {
		n.knownCache = f
	}
	return f
}
