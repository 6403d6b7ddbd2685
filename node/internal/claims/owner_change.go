package claims

import (
	"cmp"
	"slices"
	"time"

	"github.com/dockchains/dockchain/internal/nameproof"
	"github.com/dockchains/dockchain/ledger"
)

const (
	// ownerChangeTTL is how long a change of hands is reported that concerns nobody whom the user knows.
	ownerChangeTTL = 7 * day
	// maxChanged bounds the names that are reported.
	maxChanged = 10
)

// ChangedName is a name whose host names another author than before. It means nobody until you decide.
type ChangedName struct {
	Name   string    `json:"name"`
	Before string    `json:"before"` // the author whom it named
	Now    string    `json:"now"`    // the author whom it names
	Since  time.Time `json:"since"`
	// You gave the earlier author this name, so it still means that author here.
	Kept bool `json:"kept,omitempty"`
}

// Changed lists the names that have changed hands, first those that matter to the user. Anybody can sell a domain to
// themselves, so the others are not listed for long.
func (r *Resolver) Changed() (all []ChangedName) {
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
		all = append(all, ChangedName{name.text, string(name.Owner), string(name.HostAuthor), name.Since, known.aliases[name.text] == name.Owner})
	}
	slices.SortFunc(all, func(a, b ChangedName) int {
		return cmp.Or(rank[a.Name]-rank[b.Name], b.Since.Compare(a.Since), cmp.Compare(a.Name, b.Name))
	})
	return all[:min(len(all), maxChanged)]
}

// HasNoRegistry reports whether a domain is known to have no registry, which an alias of that name would hide.
func (r *Resolver) HasNoRegistry(domain string) bool {
	name := r.snapshot(domain)
	return name.namesImages()
}

// SetOwner notes whom the user wants a name to mean: its present owner, or another one.
func (r *Resolver) SetOwner(text string, author ledger.AuthorID) {
	r.update(text, func(name *nameState) {
		if name.HostAuthor == author && name.isConfirmed() {
			name.Owner = author
		} else {
			name.Declined = name.HostAuthor
		}
	})
}

// Forget drops whom a name has meant, if it no longer counts, and reports whether there was such a name.
func (r *Resolver) Forget(text string) (was bool) {
	r.update(text, func(name *nameState) {
		if was = name.Owner != "" && !name.isValid(r.deps.Clock.SafeNow()); was {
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
