package claims

import (
	"context"
	"maps"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

const (
	// siteCooldown is how long a site is left alone after a check there confirmed nothing. So invented names below one
	// domain cost its host little, and keep no other name waiting.
	siteCooldown = time.Minute
	// resultTTL is how long an answer serves those who ask at once.
	resultTTL = 2 * time.Second
)

// Results of checks.
const (
	resultNamed       = "named"
	resultNobody      = "nobody"
	resultChanged     = "changed"
	resultUnreachable = "away"
)

// Results counts the checks since the start: "named" (the host names an author who claims it), "changed" (another one
// than before), "nobody" and "away".
func (n *Names) Results() map[string]uint64 {
	n.mu.Lock()
	defer n.mu.Unlock()
	all := map[string]uint64{resultNamed: 0, resultNobody: 0, resultChanged: 0, resultUnreachable: 0}
	maps.Copy(all, n.results)
	return all
}

// Run checks the names that are due, until ctx ends.
func (n *Names) Run(ctx context.Context) {
	if err := n.reloadAll(ctx); err != nil {
		n.log.Warn("cannot read the names that authors claim", "err", err)
	}
	for retry.Sleep(ctx, n.cfg.Pause) {
		if text := n.nextDue(); text != "" {
			n.check(ctx, text)
		}
		n.save()
	}
}

// updateNextDue has the next look at all names come in time for one. The caller holds mu.
func (n *Names) updateNextDue(name *nameState) {
	if name.due.Before(n.next) {
		n.next = name.due
	}
}

// nextDue finds the name to check now, or "": first those that matter to the user, then the one that has waited longest.
func (n *Names) nextDue() string {
	if !n.cfg.Check {
		return ""
	}
	known := n.known()
	n.mu.Lock()
	defer n.mu.Unlock()
	now := n.deps.Clock.Now()
	if wait := n.next.Sub(now); wait > 0 && wait <= firstCheckWindow { // else the clock was set back
		return ""
	}
	n.prune()
	maps.DeleteFunc(n.cooldown, func(_ string, since time.Time) bool { return now.Sub(since).Abs() >= siteCooldown })
	n.next = now.Add(firstCheckWindow)
	var first *nameState
	matters := func(name *nameState) bool { return name.Used || known.claimed[name.text] }
	for _, name := range n.names {
		if len(name.claimants) == 0 {
			continue
		}
		if name.due.Sub(now) > recheckInterval+firstCheckWindow {
			name.schedule(now, false)
		}
		n.updateNextDue(name)
		if _, rests := n.cooldown[baseDomain(name.text)]; name.due.After(now) || rests && !matters(name) {
			continue
		}
		if first == nil || matters(name) && !matters(first) || matters(name) == matters(first) && name.due.Before(first.due) {
			first = name
		}
	}
	if first == nil {
		return ""
	}
	return first.text
}

// baseDomain is the last two labels of a name's host.
func baseDomain(name string) string {
	host := name[:strings.IndexAny(name+"/", ":/")]
	return host[strings.LastIndexByte(host[:max(0, strings.LastIndexByte(host, '.'))], '.')+1:]
}

// check asks the host of a name, unless somebody has just done so.
func (n *Names) check(ctx context.Context, text string) {
	unlock, err := n.checkLocks.Lock(ctx, text)
	if err != nil {
		return
	}
	defer unlock()
	n.mu.Lock()
	was := n.names[text]
	isFresh := was != nil && n.deps.Clock.Now().Sub(was.Checked).Abs() < resultTTL && was.due.After(n.deps.Clock.Now())
	n.mu.Unlock()
	if isFresh {
		return
	}
	a := n.hosts.query(ctx, text)
	if ctx.Err() != nil {
		return
	}
	defer n.save()
	n.mu.Lock()
	defer n.mu.Unlock()
	name, now := n.getOrAdd(text), n.deps.Clock.Now().UTC()
	before := name.HostAuthor
	if name.applyResult(a, now); name.HostAuthor == n.deps.Me.ID && name.isConfirmed() {
		name.Owner = name.HostAuthor // the user has taken it over
	}
	name.schedule(now, name.claimants[n.deps.Me.ID])
	n.updateNextDue(name)
	n.dirty[nameKey+text], n.knownCache = true, nil
	result := resultNobody
	switch {
	case a.unreachable:
		result = resultUnreachable
	case name.ownerChanged():
		result = resultChanged
	case name.isConfirmed():
		result = resultNamed
	}
	if n.results[result]++; result != resultNamed {
		n.cooldown[baseDomain(text)] = now
	}
	if result == resultChanged && name.HostAuthor != before && name.Used {
		n.log.Warn("a name has changed hands; dockchain doctor shows more", "name", text, "author", name.HostAuthor, "before", name.Owner)
	}
	n.log.Debug("name checked", "name", text, "result", result, "problem", a.problem)
}
