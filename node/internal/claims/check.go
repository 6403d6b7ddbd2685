package claims

import (
	"context"
	"maps"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/internal/peers"
)

const (
	// restFor is how long a site is left alone after a check there confirmed nothing. So invented names below one
	// domain cost its host little, and keep no other name waiting.
	restFor = time.Minute
	// freshFor is how long an answer serves those who ask at once.
	freshFor = 2 * time.Second
)

// Results of checks.
const (
	resultNamed   = "named"
	resultNobody  = "nobody"
	resultChanged = "changed"
	resultAway    = "away"
)

// Results counts the checks since the start: "named" (the host names an author who claims it), "changed" (another one
// than before), "nobody" and "away".
func (n *Names) Results() map[string]uint64 {
	n.mu.Lock()
	defer n.mu.Unlock()
	all := map[string]uint64{resultNamed: 0, resultNobody: 0, resultChanged: 0, resultAway: 0}
	maps.Copy(all, n.results)
	return all
}

// Run checks the names that are due, until ctx ends.
func (n *Names) Run(ctx context.Context) {
	if err := n.rereadAll(ctx); err != nil {
		n.log.Warn("cannot read the names that authors claim", "err", err)
	}
	for peers.Pause(ctx, n.cfg.Pause) {
		if text := n.takeDue(); text != "" {
			n.check(ctx, text)
		}
		n.save()
	}
}

// mayBeDue has the next look at all names come in time for one. The caller holds mu.
func (n *Names) mayBeDue(name *name) {
	if name.due.Before(n.next) {
		n.next = name.due
	}
}

// takeDue finds the name to check now, or "": first those that matter to the user, then the one that has waited longest.
func (n *Names) takeDue() string {
	if !n.cfg.Check {
		return ""
	}
	known := n.known()
	n.mu.Lock()
	defer n.mu.Unlock()
	now := n.Now()
	if wait := n.next.Sub(now); wait > 0 && wait <= firstWithin { // else the clock was set back
		return ""
	}
	n.tidy()
	maps.DeleteFunc(n.resting, func(_ string, since time.Time) bool { return now.Sub(since).Abs() >= restFor })
	n.next = now.Add(firstWithin)
	var first *name
	matters := func(name *name) bool { return name.Used || known.claimed[name.text] }
	for _, name := range n.names {
		if len(name.claimants) == 0 {
			continue
		}
		if name.due.Sub(now) > againAfter+firstWithin {
			name.plan(now, false)
		}
		n.mayBeDue(name)
		if _, rests := n.resting[siteOf(name.text)]; name.due.After(now) || rests && !matters(name) {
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

// siteOf is the last two labels of a name's host.
func siteOf(name string) string {
	host := name[:strings.IndexAny(name+"/", ":/")]
	return host[strings.LastIndexByte(host[:max(0, strings.LastIndexByte(host, '.'))], '.')+1:]
}

// check asks the host of a name, unless somebody has just done so.
func (n *Names) check(ctx context.Context, text string) {
	unlock, err := n.asking.Lock(ctx, text)
	if err != nil {
		return
	}
	defer unlock()
	n.mu.Lock()
	was := n.names[text]
	isFresh := was != nil && n.Now().Sub(was.Asked).Abs() < freshFor && was.due.After(n.Now())
	n.mu.Unlock()
	if isFresh {
		return
	}
	a := n.hosts.ask(ctx, text)
	if ctx.Err() != nil {
		return
	}
	defer n.save()
	n.mu.Lock()
	defer n.mu.Unlock()
	name, now := n.name(text), n.Now().UTC()
	before := name.Says
	if name.take(a, now); name.Says == n.Me.ID && name.isConfirmed() {
		name.Means = name.Says // the user has taken it over
	}
	name.plan(now, name.claimants[n.Me.ID])
	n.mayBeDue(name)
	n.unsaved[nameKey+text], n.familiar = true, nil
	result := resultNobody
	switch {
	case a.away:
		result = resultAway
	case name.hasChangedHands():
		result = resultChanged
	case name.isConfirmed():
		result = resultNamed
	}
	if n.results[result]++; result != resultNamed {
		n.resting[siteOf(text)] = now
	}
	if result == resultChanged && name.Says != before && name.Used {
		n.log.Warn("a name has changed hands; dockchain doctor shows more", "name", text, "author", name.Says, "before", name.Means)
	}
	n.log.Debug("name checked", "name", text, "result", result, "problem", a.problem)
}
