package claims

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/nameproof"
)

// AuthorOf returns the author that domain stands for in image names, or "" if there is none. It returns an error if
// the owner has changed, or if this node has used the domain and it is no longer verified. The error keeps pulls from
// falling back to a registry run by the domain's next owner. It implements [authorlog.Claims].
func (r *Resolver) AuthorOf(domain string) (ledger.AuthorID, error) {
	r.mu.Lock()
	name := r.names[domain]
	namesImages := name != nil && name.namesImages()
	r.mu.Unlock()
	if !namesImages {
		return "", nil
	}
	person := r.deps.People().Person(domain)
	r.mu.Lock()
	defer r.mu.Unlock()
	author, now := name.Owner, r.deps.Clock.SafeNow()
	switch {
	case person != nil && len(person.Authors()) > 0:
		author = person.Authors()[0]
	case name.isValid(now):
	case name.Used, name.ownerChanged():
		return "", withRegistryHint(name.checkOwner("", now), domain)
	default:
		return "", nil
	}
	if !name.Used {
		name.Used, r.dirty[nameKey+domain] = true, true
	}
	return author, nil
}

// LastAuthorOf returns the author that domain has stood for on this node, even if its proof has gone since, or "". The
// result serves to find what the user has got under that name, and proves nothing.
func (r *Resolver) LastAuthorOf(domain string) ledger.AuthorID {
	r.mu.Lock()
	defer r.mu.Unlock()
	if name := r.names[domain]; name != nil && name.Used {
		return name.Owner
	}
	return ""
}

// withRegistryHint adds to err how the user can make domain mean a registry. The hint is part of the error, so that
// the registry's clients show it too.
func withRegistryHint(err error, domain string) error {
	return fmt.Errorf("%w; %s has named an author here; to use it as a registry, run dockchain alias rm %[2]s", err, domain)
}

// DomainOf returns a verified domain to display as author's name, or "". It skips domains that mean a registry, or that
// equal or resemble the user's name for another author. It implements [authorlog.Claims].
func (r *Resolver) DomainOf(author ledger.AuthorID) string {
	for _, name := range r.NamesOf(author) {
		if nameproof.KindOf(name.Name) != nameproof.Domain || name.Registry || name.LooksLike != "" {
			continue
		}
		if given := r.known().aliases[name.Name]; given == "" || given == author {
			return name.Name
		}
	}
	return ""
}

// NamesOf returns author's verified domains, accounts and registry namespaces. If the user does not know author, names
// that resemble a known name are flagged. It implements [authorlog.Claims].
func (r *Resolver) NamesOf(author ledger.AuthorID) []api.Name {
	r.mu.Lock()
	all := r.validNames(author)
	r.mu.Unlock()
	if len(all) == 0 {
		return nil
	}
	if known := r.known(); !known.authors[author] {
		for i := range all {
			all[i].LooksLike = known.looksLike(all[i].Name)
		}
	}
	return all
}

// validNames returns author's currently verified names. The caller must hold mu.
func (r *Resolver) validNames(author ledger.AuthorID) (all []api.Name) {
	for _, c := range r.claims[author] {
		if name := r.names[c.Name]; name.Owner == author && name.isValid(r.deps.Clock.SafeNow()) {
			all = append(all, api.Name{Name: c.Name, Checked: name.Answered, Registry: name.meansRegistry()})
		}
	}
	return all
}

// NamespaceOf returns the verified owner of the registry namespace that contains repository, and the repository's path
// below that namespace. If namespaces are nested, the longest verified one is used; if there is none, both results are
// empty. If ask is true, it may contact the registry to verify a pending claim. It implements [authorlog.Claims].
func (r *Resolver) NamespaceOf(ctx context.Context, repository string, ask bool) (author ledger.AuthorID, rest string) {
	for text := range namespacesOf(repository) {
		author, open := r.resolve(text)
		if author == "" && open && ask && r.cfg.Check && r.allowLookup(text) {
			r.check(ctx, text)
			author, _ = r.resolve(text)
		}
		if author != "" {
			return author, repository[len(text)+1:]
		}
	}
	return "", ""
}

// NamespaceFailure returns an error if a namespace that contains repository is claimed, and a failed request has left
// the claim unverified. It implements [authorlog.Claims].
func (r *Resolver) NamespaceFailure(repository string) error {
	for text := range namespacesOf(repository) {
		if author, isClaimed := r.resolve(text); author == "" && isClaimed {
			name := r.snapshot(text)
			if err := name.checkFailure(); err != nil {
				return err
			}
		}
	}
	return nil
}

// RevokersOf returns the authors whose revocations apply to the images of repository, HOST/REPO, and its path in their
// logs. That is the verified owner of its namespace, or else those who claim a doubted host. It sends no request, and
// implements [authorlog.Claims].
func (r *Resolver) RevokersOf(ctx context.Context, repository string) (authors []ledger.AuthorID, rest string) {
	if owner, rest := r.NamespaceOf(ctx, repository, false); owner != "" {
		return []ledger.AuthorID{owner}, rest
	}
	domain, rest, _ := strings.Cut(repository, "/")
	r.mu.Lock()
	defer r.mu.Unlock()
	if name := r.names[domain]; name != nil && name.Contact == contactDoubted {
		authors = slices.Sorted(maps.Keys(name.claimants))
	}
	return authors, rest
}

// namespacesOf yields the registry namespaces that contain repository, the longest first.
func namespacesOf(repository string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for text := repository; strings.Count(text, "/") > 1; {
			text = text[:strings.LastIndexByte(text, '/')]
			if nameproof.KindOf(text) != nameproof.Namespace || !yield(text) {
				return
			}
		}
	}
}

// resolve returns the verified owner of a name, or "", and whether any author claims it.
func (r *Resolver) resolve(text string) (author ledger.AuthorID, claimed bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	name := r.names[text]
	if name != nil && name.isValid(r.deps.Clock.SafeNow()) {
		author = name.Owner
	}
	return author, name != nil && len(name.claimants) > 0
}

// knownNames is an immutable snapshot of the authors and names that the user knows.
type knownNames struct {
	authors   map[ledger.AuthorID]bool   // own, aliased and trusted authors
	aliases   map[string]ledger.AuthorID // author ids, keyed by alias or by a trusted person's name
	claimed   map[string]bool            // names that the known authors claim
	skeletons map[string]string          // known names by typed.Shape, to detect lookalikes
}

func (f *knownNames) looksLike(name string) string { return f.skeletons[typed.Shape(name)] }

// OnTrustChanged invalidates the cache of the authors and names that the user knows. It implements [authorlog.Claims].
func (r *Resolver) OnTrustChanged() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.knownCache = nil
	r.trustVersion++
}

func (r *Resolver) known() *knownNames {
	r.mu.Lock()
	f, trusts := r.knownCache, r.trustVersion
	r.mu.Unlock()
	if f != nil {
		return f
	}
	f = &knownNames{
		authors:   map[ledger.AuthorID]bool{r.deps.Me.ID: true},
		aliases:   map[string]ledger.AuthorID{},
		claimed:   map[string]bool{},
		skeletons: map[string]string{},
	}
	for _, p := range r.deps.People().People {
		for _, author := range slices.Backward(p.Authors()) {
			f.authors[author], f.aliases[p.Name] = true, author
		}
	}
	aliases, err := r.deps.Store.Aliases()
	for _, a := range aliases {
		f.authors[a.Author], f.aliases[a.Name] = true, a.Author
	}
	for name := range f.aliases {
		f.skeletons[typed.Shape(name)] = name
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for author := range f.authors {
		for _, c := range r.claims[author] {
			if f.claimed[c.Name] = true; r.names[c.Name].Owner == author {
				f.skeletons[typed.Shape(c.Name)] = c.Name
			}
		}
	}
	if err == nil && trusts == r.trustVersion {
		r.knownCache = f
	}
	return f
}
