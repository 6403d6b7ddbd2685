package claims

import (
	"context"
	"maps"
	"net/http"
	"net/netip"
	"slices"

	"github.com/dockchains/dockchain/ledger"
)

// HostOf returns a verified domain of author at which a node serves her images, or "". The user must have used that
// name, so that viewing an image contacts no host. It implements hosts.Names.
func (r *Resolver) HostOf(author ledger.AuthorID) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.claims[author] {
		if name := r.names[c.Name]; r.cfg.Check && name.IsNode && name.Used && name.Owner == author && name.isValid(r.deps.Clock.SafeNow()) {
			return c.Name
		}
	}
	return ""
}

// PrefixesAt returns the elements that may precede the author's repositories at domain, and whether a node serves her
// images there. It implements [authorlog.Claims].
func (r *Resolver) PrefixesAt(domain string) (prefixes []string, isHost bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if name := r.names[domain]; name != nil {
		return name.Prefixes, name.IsNode
	}
	return nil, false
}

// Confined returns the authors whom this node knows from a host's header, and whom the user has not chosen since. It
// implements hosts.Names.
func (r *Resolver) Confined() map[ledger.AuthorID]bool {
	r.mu.Lock()
	isEmpty := len(r.confining) == 0
	r.mu.Unlock()
	if isEmpty {
		return nil
	}
	known := r.known()
	r.mu.Lock()
	defer r.mu.Unlock()
	all := map[ledger.AuthorID]bool{}
	for name := range r.confining {
		if name.Confines != "" && !known.authors[name.Confines] {
			all[name.Confines] = true
		}
	}
	return all
}

// noteHeader records that domain has named an author in a header, so that its first owner is confined.
func (r *Resolver) noteHeader(domain string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if name := r.getOrAdd(domain); name.Owner == "" {
		name.isFromHeader, r.confining[name] = true, true
	}
}

// openContact records that domain has named an author, unless it has given a definite answer. The record is saved, so
// that what the cache has got from there meanwhile is also refused after a restart.
func (r *Resolver) openContact(domain string) {
	r.mu.Lock()
	name := r.getOrAdd(domain)
	isNew := name.Contact != contactOpen && name.Contact != contactPlain
	if isNew {
		name.Contact, r.dirty[nameKey+domain] = contactOpen, true
		if hadNoProof := !name.Answered.IsZero() && name.HostAuthor == ""; hadNoProof { // by any earlier check
			name.Contact = contactPlain
		}
	}
	r.mu.Unlock()
	if isNew {
		r.save()
	}
}

// IsUnmet reports whether the images of domain are refused, because it has named an author and given no definite answer.
func (r *Resolver) IsUnmet(domain string) bool {
	return r.cfg.Check && r.env.MeetsHosts && r.snapshot(domain).Contact == contactOpen && !r.env.IsRegistry(domain)
}

// endDoubt ends the state contactDoubted if domain answers as a registry that names no author.
func (r *Resolver) endDoubt(ctx context.Context, domain string) (hasEnded bool) {
	if r.snapshot(domain).Contact != contactDoubted {
		return false
	}
	isRegistry, _ := r.hosts.hasRegistry(ctx, domain) // the failed proof is what gets reported
	if isRegistry {
		r.update(domain, func(name *nameState) { name.Contact = "" })
	}
	return isRegistry
}

// Release ends the confinement of author for good.
func (r *Resolver) Release(author ledger.AuthorID) {
	r.mu.Lock()
	before := len(r.confining)
	maps.DeleteFunc(r.confining, func(name *nameState, _ bool) bool {
		if name.Confines != author {
			return false
		}
		name.Confines, name.isFromHeader, r.dirty[nameKey+name.text] = "", false, true
		return true
	})
	hasChanged := len(r.confining) < before
	r.mu.Unlock()
	if hasChanged {
		r.save()
	}
}

// Transport returns the client for the hosts of names. It is anonymous, needs TLS, and reaches only public addresses.
func (r *Resolver) Transport() http.RoundTripper { return r.hosts }

// Addresses returns those addresses of domain that [Resolver.Transport] would reach.
func (r *Resolver) Addresses(ctx context.Context, domain string) ([]netip.Addr, error) {
	all, err := r.env.Machine.Lookup(ctx, r.env.Sockets, domain)
	return slices.DeleteFunc(all, func(a netip.Addr) bool { return r.hosts.checkAddr(a) != nil }), err
}
