package claims

import (
	"cmp"
	"context"
	"slices"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/nameproof"
)

const (
	// ownerChangeTTL is how long an owner change is reported if the user neither uses the name nor knows its previous
	// owner.
	ownerChangeTTL = 7 * day
	// maxChanged limits how many claimed names are reported as having a new owner.
	maxChanged = 10
)

// Changed lists the claimed names whose owner has changed, starting with those that the user uses or whose previous
// owner the user knows. The remaining names are listed only for ownerChangeTTL, because anyone can cause such a change
// with a domain of their own.
func (r *Resolver) Changed() (all []api.ChangedName) {
	known := r.known()
	r.mu.Lock()
	defer r.mu.Unlock()
	rank := map[string]int{}
	for _, name := range r.names {
		if !name.ownerChanged() || name.Declined == name.HostAuthor {
			continue
		}
		if !name.Used && !known.authors[name.Owner] {
			if rank[name.text] = 1; r.deps.Clock.SafeNow().Sub(name.Since) > ownerChangeTTL {
				continue
			}
		}
		all = append(all, api.ChangedName{
			Name:   name.text,
			Before: string(name.Owner),
			Now:    string(name.HostAuthor),
			Since:  name.Since,
			Kept:   known.aliases[name.text] == name.Owner,
		})
	}
	slices.SortFunc(all, func(a, b api.ChangedName) int {
		return cmp.Or(rank[a.Name]-rank[b.Name], b.Since.Compare(a.Since), cmp.Compare(a.Name, b.Name))
	})
	return all[:min(len(all), maxChanged)]
}

// HasNoRegistry reports whether domain is known to mean no registry. The user can then use domain as an alias for an
// author without hiding a registry's images.
func (r *Resolver) HasNoRegistry(domain string) bool {
	name := r.snapshot(domain)
	return name.namesImages()
}

// SetOwner records which author the user accepts as the owner of the name text. If the name's current ownership proof
// lists author, author becomes the owner. Otherwise the author in the proof is marked as declined.
func (r *Resolver) SetOwner(text string, author ledger.AuthorID) {
	r.update(text, func(name *nameState) {
		if name.HostAuthor == author && name.isConfirmed() {
			name.setOwner(author)
		} else {
			name.Declined = name.HostAuthor
		}
	})
}

// Forget clears the recorded owner of the claimed name text if its ownership is no longer verified, or if it hides a
// registry. It reports whether it did. It first asks the host of a domain, which may have just changed.
func (r *Resolver) Forget(ctx context.Context, text string) (was bool) {
	domain, _ := nameproof.Parse(text) // no state has the name ""
	if name := r.snapshot(domain); r.cfg.Check && name.namesImages() {
		r.check(ctx, domain)
	}
	r.update(text, func(name *nameState) {
		hasLapsed := (name.Owner != "" || name.Used) && !name.isValid(r.deps.Clock.SafeNow())
		was = hasLapsed || name.hidesRegistry()
		if was {
			name.Owner, name.Used, name.Declined = "", false, ""
			name.assignOwner()
		}
	})
	return was
}

func (r *Resolver) update(text string, f func(*nameState)) {
	text, err := nameproof.Parse(text)
	if err != nil {
		return
	}
	defer r.save()
	r.mu.Lock()
	defer r.mu.Unlock()
	if name := r.names[text]; name != nil {
		f(name)
		r.dirty[nameKey+text], r.knownCache = true, nil
	}
}
