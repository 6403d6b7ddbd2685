package claims

import (
	"context"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/nameproof"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/logs"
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
	if p := n.Approval.People().Person(domain); p != nil && len(p.Authors()) > 0 {
		return p.Authors()[0], nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	now := n.Certain()
	switch {
	case name.counts(now):
		if !name.Used {
			name.Used, n.unsaved[nameKey+domain] = true, true
		}
		return name.Means, nil
	case name.Used, name.hasChangedHands():
		return "", name.whyNot("", now)
	}
	return "", nil
}

// DomainOf implements logs.Claims. A domain that means somebody else here is not printed, nor one that looks so.
func (n *Names) DomainOf(author ledger.AuthorID) string {
	for _, name := range n.NamesOf(author) {
		if nameproof.KindOf(name.Name) != nameproof.Domain || name.Registry || name.LooksLike != "" {
			continue
		}
		if given := n.known().given[name.Name]; given == "" || given == author {
			return name.Name
		}
	}
	return ""
}

// NamesOf implements logs.Claims.
func (n *Names) NamesOf(author ledger.AuthorID) []logs.Name {
	n.mu.Lock()
	all := n.counting(author)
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

// counting are the names of an author that count. The caller holds mu.
func (n *Names) counting(author ledger.AuthorID) (all []logs.Name) {
	for _, c := range n.claims[author] {
		if name := n.names[c.Name]; name.Means == author && name.counts(n.Certain()) {
			all = append(all, logs.Name{Name: c.Name, Checked: name.Answered, Registry: name.Registry})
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
		author, open := n.meant(text)
		if author == "" && open && ask && n.cfg.Check && n.mayAskAgain(text) {
			n.check(ctx, text)
			author, _ = n.meant(text)
		}
		if author != "" {
			return author, repository[len(text)+1:]
		}
	}
	return "", ""
}

// meant is whom a name means, or "". claimed: somebody claims it.
func (n *Names) meant(text string) (author ledger.AuthorID, claimed bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	name := n.names[text]
	if name != nil && name.counts(n.Certain()) {
		author = name.Means
	}
	return author, name != nil && len(name.claimants) > 0
}

// familiar is what the user knows. It does not change once it is made.
type familiar struct {
	authors map[ledger.AuthorID]bool   // the user's own, and those named or trusted
	given   map[string]ledger.AuthorID // aliases and people
	claimed map[string]bool            // by these authors
	shapes  map[string]string          // of the names given, and of those of these authors that count
}

func (f *familiar) looksLike(name string) string { return f.shapes[typed.Shape(name)] }

// NoteTrust implements logs.Claims.
func (n *Names) NoteTrust() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.familiar = nil
	n.trusts++
}

func (n *Names) known() *familiar {
	n.mu.Lock()
	f, trusts := n.familiar, n.trusts
	n.mu.Unlock()
	if f != nil {
		return f
	}
	f = &familiar{map[ledger.AuthorID]bool{n.Me.ID: true}, map[string]ledger.AuthorID{}, map[string]bool{}, map[string]string{}}
	for _, p := range n.Approval.People().People {
		for _, author := range slices.Backward(p.Authors()) {
			f.authors[author], f.given[p.Name] = true, author
		}
	}
	aliases, err := n.Store.Aliases()
	for _, a := range aliases {
		f.authors[a.Author], f.given[a.Name] = true, a.Author
	}
	for name := range f.given {
		f.shapes[typed.Shape(name)] = name
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	for author := range f.authors {
		for _, c := range n.claims[author] {
			if f.claimed[c.Name] = true; n.names[c.Name].Means == author {
				f.shapes[typed.Shape(c.Name)] = c.Name
			}
		}
	}
	if err == nil && trusts == n.trusts {
		n.familiar = f
	}
	return f
}
