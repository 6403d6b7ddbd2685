package claims

import (
	"context"
	"maps"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

const (
	// siteCooldown is how long ownership checks skip a domain and its subdomains after a check under that domain has
	// failed. Bogus claims under one domain thus put little load on its host and do not delay other names.
	siteCooldown = time.Minute
	// resultTTL is how long the result of checking who owns a name is reused, so that concurrent lookups share one
	// request.
	resultTTL = 2 * time.Second
)

// Outcomes of checking who owns a claimed name, such as a domain.
const (
	resultNamed       = "named"
	resultNobody      = "nobody"
	resultChanged     = "changed"
	resultUnreachable = "away"
)

// Results counts the name ownership checks since startup by outcome: "named" (a claim was confirmed), "changed" (the
// proof names a different author than before), "nobody" (no claim was confirmed) and "away" (host unreachable).
func (r *Resolver) Results() map[string]uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := map[string]uint64{resultNamed: 0, resultNobody: 0, resultChanged: 0, resultUnreachable: 0}
	maps.Copy(all, r.results)
	return all
}

// Run verifies the ownership of claimed names, such as domains, whenever a check is due, until ctx ends.
func (r *Resolver) Run(ctx context.Context) {
	if err := r.reloadAll(ctx); err != nil {
		r.log.Warn("cannot read the names that authors claim", "err", err)
	}
	for retry.Sleep(ctx, r.cfg.Pause) {
		if text := r.nextDue(); text != "" {
			r.check(ctx, text)
		}
		r.save()
	}
}

// updateNextDue makes sure that the background checker looks for work no later than when name's ownership check is
// due. The caller must hold mu.
func (r *Resolver) updateNextDue(name *nameState) {
	if name.due.Before(r.next) {
		r.next = name.due
	}
}

// nextDue returns a claimed name whose ownership check is due, or "". Names that the user uses or that authors known
// to the user claim come first, then the most overdue.
func (r *Resolver) nextDue() string {
	if !r.cfg.Check {
		return ""
	}
	known := r.known()
	r.mu.Lock()
	defer r.mu.Unlock()
	now := r.deps.Clock.Now()
	if wait := r.next.Sub(now); wait > 0 && wait <= firstCheckWindow { // else the clock was set back
		return ""
	}
	r.prune()
	maps.DeleteFunc(r.cooldown, func(_ string, since time.Time) bool { return now.Sub(since).Abs() >= siteCooldown })
	r.next = now.Add(firstCheckWindow)
	var first *nameState
	matters := func(name *nameState) bool { return name.Used || known.claimed[name.text] }
	for _, name := range r.names {
		if len(name.claimants) == 0 {
			continue
		}
		if name.due.Sub(now) > recheckInterval+firstCheckWindow {
			name.schedule(now, false)
		}
		r.updateNextDue(name)
		if _, rests := r.cooldown[baseDomain(name.text)]; name.due.After(now) || (rests && !matters(name)) {
			continue
		}
		if first == nil || (matters(name) && !matters(first)) || (matters(name) == matters(first) && name.due.Before(first.due)) {
			first = name
		}
	}
	if first == nil {
		return ""
	}
	return first.text
}

// baseDomain returns the last two labels of the host in a claimed name, such as example.com for a.b.example.com.
func baseDomain(name string) string {
	host := name[:strings.IndexAny(name+"/", ":/")]
	return host[strings.LastIndexByte(host[:max(0, strings.LastIndexByte(host, '.'))], '.')+1:]
}

// check fetches the ownership proof of the claimed name text, such as a domain, and records the result. It does
// nothing if another check has ended while it waited, or has just got an answer.
func (r *Resolver) check(ctx context.Context, text string) { r.checkWith(ctx, r.hosts, text) }

func (r *Resolver) checkWith(ctx context.Context, client *hostClient, text string) {
	earlier := r.snapshot(text).Checked
	unlock, err := r.checkLocks.Lock(ctx, text)
	if err != nil {
		return
	}
	defer unlock()
	r.mu.Lock()
	was := r.names[text]
	isFresh := was != nil && r.deps.Clock.Now().Sub(was.Checked).Abs() < resultTTL && was.due.After(r.deps.Clock.Now())
	isReusable := isFresh && (was.Outcome != failed || !was.Checked.Equal(earlier))
	r.mu.Unlock()
	if isReusable {
		return
	}
	a := client.query(ctx, text)
	if ctx.Err() != nil {
		return
	}
	if a.outcome() == failed {
		r.negative.Delete(text) // only an answer spares the next pull its lookup
	}
	defer r.save()
	r.mu.Lock()
	defer r.mu.Unlock()
	name, now := r.getOrAdd(text), r.deps.Clock.Now().UTC()
	before := name.HostAuthor
	if name.applyResult(a, now); name.HostAuthor == r.deps.Me.ID && name.isConfirmed() {
		name.setOwner(name.HostAuthor) // the user has proved ownership
	}
	name.schedule(now, name.claimants[r.deps.Me.ID])
	r.updateNextDue(name)
	r.dirty[nameKey+text], r.knownCache = true, nil
	result := resultNobody
	switch {
	case a.unreachable:
		result = resultUnreachable
	case name.ownerChanged():
		result = resultChanged
	case name.isConfirmed():
		result = resultNamed
	}
	if r.results[result]++; result != resultNamed {
		r.cooldown[baseDomain(text)] = now
	}
	if result == resultChanged && name.HostAuthor != before && name.Used {
		r.log.Warn("a name has changed hands; dockchain doctor shows more",
			"name", text, "author", name.HostAuthor, "before", name.Owner)
	}
	r.log.Debug("name checked", "name", text, "result", result, "problem", a.problem)
}
