package claims

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/nameproof"
	"github.com/dockchains/dockchain/node/cache/pulled"
)

const (
	// logSyncTimeout limits fetching the log of the author listed in a name's ownership proof.
	logSyncTimeout = 5 * time.Second
	// negativeTTL is the minimum time between two lookups of a domain's owner that image pulls trigger. registryTTL
	// applies instead if the domain runs a registry.
	negativeTTL, registryTTL = 5 * time.Second, day
	maxNegativeEntries       = 1000
)

var errDisabled = fmt.Errorf("%w: %s", api.ErrUnproven, disabledText)

const disabledText = "this node does not check names; " +
	"to turn on --check-names: dockchain config set check_names true && dockchain restart"

// Lookup fetches the ownership proof of the name text, such as a domain, and returns the author whose claim it
// confirms. If the owner has changed, it returns the new owner together with ErrChangedHands. If a failed request leaves
// the name unconfirmed, the error is ErrUnchecked.
func (n *Names) Lookup(ctx context.Context, text string) (ledger.AuthorID, error) {
	r := n.deps.Resolver
	text, err := nameproof.Parse(text)
	if err != nil {
		return "", fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	if !r.cfg.Check {
		if author, _ := r.resolve(text); author != "" {
			return author, nil
		}
		return "", errDisabled
	}
	r.check(ctx, text)
	var hostErr error
	if name := r.snapshot(text); !name.isConfirmed() {
		limited, cancel := context.WithTimeout(ctx, keptLogTimeout)
		hostErr = n.fetchFromHost(limited, name)
		cancel()
	}
	keeperErr := n.fetchFromNamespace(ctx, r.snapshot(text))
	if name := r.snapshot(text); name.HostAuthor != "" && !name.isConfirmed() {
		n.syncLog(ctx, name.HostAuthor)
	}
	if ctx.Err() != nil {
		return "", context.Cause(ctx)
	}
	switch name := r.snapshot(text); {
	case name.ownerChanged() && name.isConfirmed():
		return name.HostAuthor, name.checkOwner("", n.deps.Clock.SafeNow())
	case name.isValid(n.deps.Clock.SafeNow()):
		r.update(text, func(name *nameState) { name.Used = name.Used || name.IsNode }) // so that it is her first peer
		return name.Owner, nil
	default:
		unproven := fmt.Errorf("%w: %s", api.ErrUnproven, name.invalidReason(""))
		return "", cmp.Or(name.checkFailure(), hostErr, keeperErr, unproven)
	}
}

// snapshot returns a copy of the state of the claimed name text. The copy's claimants map has only the author listed
// in the name's ownership proof.
func (r *Resolver) snapshot(text string) nameState {
	r.mu.Lock()
	defer r.mu.Unlock()
	is := r.names[text]
	if is == nil {
		return nameState{text: text}
	}
	return nameState{record: is.record, text: text, claimants: map[ledger.AuthorID]bool{is.HostAuthor: is.isConfirmed()}}
}

// syncLog asks peers for an author's log, or for what is new in it.
func (n *Names) syncLog(ctx context.Context, author ledger.AuthorID) {
	if author == n.deps.Me.ID {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, logSyncTimeout)
	defer cancel()
	if _, err := n.deps.Ledger.Head(author); err != nil {
		n.deps.Syncer.FetchLog(ctx, author)
	} else if _, err := n.deps.Syncer.Refresh(ctx, author); err != nil {
		n.log.Debug("log not refreshed", "author", author, "err", err)
	}
}

// WithDomainLookup calls use, which fetches or pulls the image target. If target starts with a domain that has no
// verified owner yet, it may also look up the owner, and then call use again. If some author claims the domain, and it
// runs no registry, the lookup comes first. Otherwise it follows if use has failed, or the host has named an author.
func (n *Names) WithDomainLookup(ctx context.Context, target string, use func() error) error {
	domain, ok := n.domainOf(target)
	if !ok {
		return use()
	}
	author, claimed := n.deps.Resolver.resolve(domain)
	if author != "" {
		return n.useOwned(ctx, target, domain, author, use)
	}
	var why error // why the domain has no owner
	if claimed {
		var asked bool
		if asked, why = n.lookupUnlessRegistry(ctx, domain); asked && why == nil {
			return use()
		}
	}
	err := use()
	if errors.Is(err, api.ErrUnchecked) { // use has already met the host
		return err
	}
	isHers, unknown := n.MeetHost(ctx, target)
	switch {
	case isHers:
		return use()
	case (err != nil && !isNoRegistry(err)) || ctx.Err() != nil:
		return err
	case unknown != nil || err == nil:
		return unknown
	}
	if !claimed {
		var asked bool
		if asked, why = n.lookupUnlessRegistry(ctx, domain); asked && why == nil {
			return use()
		}
	}
	isUnknown := errors.Is(why, api.ErrUnchecked)
	switch {
	case claimed && why != nil && !isUnknown:
		return why
	case isUnknown && errors.Is(err, api.ErrOtherRegistry): // that is what could not be found out
		return why
	case isUnknown && !errors.Is(err, api.ErrUpstream): // which names a failed request itself
		return fmt.Errorf("%w; %v", err, why)
	}
	return err
}

// domainOf returns the domain with which the image name target begins. ok is false without one, or without checks.
func (n *Names) domainOf(target string) (domain string, ok bool) {
	domain, _, several := strings.Cut(n.deps.Catalog.Normalize(target), "/")
	return domain, n.deps.Resolver.cfg.Check && several && strings.Contains(domain, ".")
}

// useOwned is WithDomainLookup for a domain of author.
func (n *Names) useOwned(ctx context.Context, target, domain string, author ledger.AuthorID, use func() error) error {
	r := n.deps.Resolver
	if name := r.snapshot(domain); name.IsNode {
		_, _ = r.AuthorOf(domain)                                             // marks it as used, which makes it her host
		n.deps.Syncer.FollowHost(ctx, author, !strings.Contains(target, "@")) // digests follow a tag at once
	}
	err := use()
	switch name := r.snapshot(domain); {
	case name.hidesRegistry() && errors.Is(err, api.ErrNotFound):
		return withRegistryHint(err, domain)
	case errors.Is(err, api.ErrTimeout) && r.Confined()[author]:
		return fmt.Errorf("%w; only %s and neighbours were asked; dockchain fetch asks all nodes", err, domain)
	}
	return err
}

// isNoRegistry reports whether a pull that failed with err may have addressed a host that runs no registry.
func isNoRegistry(err error) bool {
	return errors.Is(err, api.ErrNotFound) || errors.Is(err, api.ErrUpstream) || errors.Is(err, api.ErrOtherRegistry)
}

// lookupUnlessRegistry verifies which author owns domain, unless the domain runs a registry. Concurrent pulls share
// one lookup. asked reports whether this call or a very recent one made the lookup; if so, the error is its outcome. A
// failed request is not remembered.
func (n *Names) lookupUnlessRegistry(ctx context.Context, domain string) (asked bool, _ error) {
	r := n.deps.Resolver
	if _, err := n.deps.Store.Alias(domain); err == nil || !nameproof.IsCanonical(domain) || r.isKnownRegistry(domain) {
		return false, nil
	}
	unlock, err := r.checkLocks.Lock(ctx, "for "+domain)
	if err != nil {
		return false, nil
	}
	defer unlock()
	if !r.allowLookup(domain) {
		name := r.snapshot(domain)
		if n.deps.Clock.Now().Sub(name.Checked).Abs() >= negativeTTL+requestTimeout {
			return false, nil
		}
		return true, name.checkOwner("", n.deps.Clock.SafeNow())
	}
	has, err := r.hosts.hasRegistry(ctx, domain)
	if has {
		r.suppressLookups(domain, registryTTL)
		return false, nil
	}
	if err == nil {
		_, err = n.Lookup(ctx, domain)
	} else if a := r.hosts.unreachableResult("https://"+domain+"/v2/", err); a.isRefusal {
		return false, nil
	} else {
		err = uncheckedError(domain, a.problem)
	}
	if errors.Is(err, api.ErrUnchecked) {
		r.negative.Delete(domain)
	}
	return true, err
}

// isKnownRegistry reports whether domain is known to be a registry from an earlier check, the settings or past pulls.
// It sends no request.
func (r *Resolver) isKnownRegistry(domain string) (is bool) {
	name := r.snapshot(domain)
	if name.meansRegistry() || r.env.IsRegistry(domain) {
		return true
	}
	_ = r.deps.Store.Upstream().View(func(tx kv.Txn) error { // on error, the caller probes the host
		for range kv.Keys(tx, pulled.ImageKey+domain+"/", "") {
			is = true
			break
		}
		return nil
	})
	return is
}

// allowLookup reports whether an image pull may look up the owner of the domain text now. If so, it suppresses further
// lookups of that domain for negativeTTL.
func (r *Resolver) allowLookup(text string) bool {
	until, _ := r.negative.Get(text)
	if wait := until.Sub(r.deps.Clock.Now()); wait > 0 && wait <= registryTTL {
		return false
	}
	r.suppressLookups(text, negativeTTL)
	return true
}

func (r *Resolver) suppressLookups(text string, d time.Duration) {
	r.negative.Set(text, r.deps.Clock.Now().Add(d))
}

// CheckSoon schedules an immediate ownership check of the names that author claims, unless they have been checked
// before.
func (r *Resolver) CheckSoon(author ledger.AuthorID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.claims[author] {
		if name := r.names[c.Name]; name.Checked.IsZero() {
			name.due = r.deps.Clock.Now()
			r.updateNextDue(name)
		}
	}
}
