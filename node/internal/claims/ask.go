package claims

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/nameproof"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/mirror"
	"github.com/dockchains/dockchain/node/internal/problem"
	"github.com/dockchains/dockchain/node/kv"
)

const (
	// logWithin bounds the asking of peers for the claim of an author whom a host names.
	logWithin = 5 * time.Second
	// vainFor is how long pulls do not ask a host again, and registryFor how long if it has a registry.
	vainFor, registryFor = 5 * time.Second, day
	maxVain              = 1000
)

var errOff = fmt.Errorf("%w: this node does not check names; start it with --check-names", problem.ErrUnproven)

// Ask asks the host of a name now, and finds the author who claims it too. If the name has changed hands, the error
// says so, and comes with the new owner.
func (n *Names) Ask(ctx context.Context, text string) (ledger.AuthorID, error) {
	text, err := nameproof.Parse(text)
	if err != nil {
		return "", fmt.Errorf("%w: %w", problem.ErrBadRequest, err)
	}
	if !n.cfg.Check {
		if author, _ := n.meant(text); author != "" {
			return author, nil
		}
		return "", errOff
	}
	n.check(ctx, text)
	if name := n.copyOf(text); name.Says != "" && !name.isConfirmed() {
		n.bring(ctx, name.Says)
	}
	if ctx.Err() != nil {
		return "", context.Cause(ctx)
	}
	switch name := n.copyOf(text); {
	case name.hasChangedHands() && name.isConfirmed():
		return name.Says, name.whyNot("", n.Certain())
	case name.counts(n.Certain()):
		return name.Means, nil
	default:
		return "", fmt.Errorf("%w: %s", problem.ErrUnproven, name.fault(""))
	}
}

// copyOf is a name as it is now, with none of its claimants but the one whom its host names.
func (n *Names) copyOf(text string) name {
	n.mu.Lock()
	defer n.mu.Unlock()
	is := n.names[text]
	if is == nil {
		return name{text: text}
	}
	return name{record: is.record, text: text, claimants: map[ledger.AuthorID]bool{is.Says: is.isConfirmed()}}
}

// bring asks peers for an author's log, or for what is new in it.
func (n *Names) bring(ctx context.Context, author ledger.AuthorID) {
	if n.Net == nil || author == n.Me.ID {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, logWithin)
	defer cancel()
	if _, err := n.Ledger.Head(author); err != nil {
		n.Logsync.BringLog(ctx, author)
	} else if _, err := n.Logsync.Refresh(ctx, author); err != nil {
		n.log.Debug("log not refreshed", "author", author, "err", err)
	}
}

// Using runs use, which fetches or pulls an image by a name. If that begins with a domain which has no registry, and
// names nobody so far, the domain is asked at once: before use if somebody claims it, else after use has failed.
func (n *Names) Using(ctx context.Context, target string, use func() error) error {
	domain, _, several := strings.Cut(n.Catalog.Meant(target), "/")
	if !n.cfg.Check || !several || !strings.Contains(domain, ".") {
		return use()
	}
	author, claimed := n.meant(domain)
	if author != "" {
		return use()
	}
	if claimed {
		asked, why := n.askUnlessRegistry(ctx, domain)
		err := use()
		if asked && why != nil && isAbsence(err) {
			return why
		}
		return err
	}
	err := use()
	if !isAbsence(err) || ctx.Err() != nil {
		return err
	}
	if asked, why := n.askUnlessRegistry(ctx, domain); !asked || why != nil {
		return err
	}
	return use()
}

// isAbsence reports whether an error is what a host without a registry causes.
func isAbsence(err error) bool {
	return errors.Is(err, problem.ErrNotFound) || errors.Is(err, problem.ErrUpstream) || errors.Is(err, problem.ErrOtherRegistry)
}

// askUnlessRegistry asks a domain whom it names, and gives the error of Ask. Those who pull at the same time share one
// answer.
func (n *Names) askUnlessRegistry(ctx context.Context, domain string) (asked bool, _ error) {
	if _, err := n.Store.Alias(domain); err == nil || !nameproof.Is(domain) || n.isKnownRegistry(domain) {
		return false, nil
	}
	unlock, err := n.asking.Lock(ctx, "for "+domain)
	if err != nil {
		return false, nil
	}
	defer unlock()
	if !n.mayAskAgain(domain) {
		name := n.copyOf(domain)
		return n.Now().Sub(name.Asked).Abs() < vainFor+answerWithin, name.whyNot("", n.Certain())
	}
	if has, err := n.hosts.hasRegistry(ctx, domain, ""); has || err != nil {
		if has {
			n.leaveAlone(domain, registryFor)
		}
		return false, nil
	}
	_, err = n.Ask(ctx, domain)
	return true, err
}

// isKnownRegistry needs no question: the settings say so, or images were pulled from there.
func (n *Names) isKnownRegistry(domain string) (is bool) {
	name := n.copyOf(domain)
	if name.Registry || n.isRegistry(domain) {
		return true
	}
	_ = n.Store.Upstream().View(func(tx kv.Txn) error { // else the host is asked
		for range kv.Keys(tx, mirror.ImageKey+domain+"/", "") {
			is = true
			break
		}
		return nil
	})
	return is
}

// mayAskAgain reports whether a pull may cause a question about a name, and notes that it does.
func (n *Names) mayAskAgain(text string) bool {
	n.mu.Lock()
	wait := n.vain[text].Sub(n.Now())
	n.mu.Unlock()
	if wait > 0 && wait <= registryFor {
		return false
	}
	n.leaveAlone(text, vainFor)
	return true
}

func (n *Names) leaveAlone(text string, d time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.vain) >= maxVain {
		clear(n.vain)
	}
	n.vain[text] = n.Now().Add(d)
}

// CheckSoon has the claims of an author checked next, unless they count.
func (n *Names) CheckSoon(author ledger.AuthorID) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, c := range n.claims[author] {
		if name := n.names[c.Name]; name.Asked.IsZero() {
			name.due = n.Now()
			n.mayBeDue(name)
		}
	}
}
