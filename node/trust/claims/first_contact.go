package claims

import (
	"context"
	"errors"
	"io/fs"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/author/nameproof"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// A host that names an author in a header is either her host or a plain registry. Until it has given a definite answer,
// that is unknown, and its images are refused: they may be releases that nobody has checked.

const (
	// contactRequestTimeout replaces requestTimeout, because a pull fails with the request.
	contactRequestTimeout = 15 * time.Second
	// contactRetry is the pause before the second and last attempt of a contact, and contactTimeout limits both together.
	contactRetry, contactTimeout = time.Second, 2 * time.Minute
	// recontactWait is how long a pull waits for a contact if an earlier answer can stand in.
	recontactWait = 5 * time.Second
	// A host that was a registry is asked again contactPause after an answer, and recontactPause after a failure.
	contactPause, recontactPause = time.Hour, time.Minute
	maxContacts                  = 16
)

// A contactState says what the contacts with a host have found, unless they have found its owner.
type contactState string

const (
	contactOpen  contactState = "open"  // the host has named an author, and has given no definite answer yet
	contactPlain contactState = "plain" // by its last definite answer, it is a plain registry
	// contactDoubted means that the host was used as a plain registry without any answer. It may or may not have named
	// an author. The revocations of those who claim it apply until it answers.
	contactDoubted contactState = "doubted"
)

// A contactKey names a first contact. A claim that arrives after one is a reason for another.
type contactKey struct {
	domain    string
	isClaimed bool
}

// MeetHost finds out whether the registry of the image target has become an author's name. It sends nothing unless a
// response of that registry has named an author. It reports whether target now means an image of hers. If that is
// unknown, the error is [api.ErrUnchecked].
func (n *Names) MeetHost(ctx context.Context, target string) (isHers bool, _ error) {
	r := n.deps.Resolver
	domain, ok := n.domainOf(target)
	if !ok || !r.env.MeetsHosts {
		return false, nil
	}
	owner, isClaimed := r.resolve(domain)
	state := r.snapshot(domain).Contact
	mayBeHers := r.env.IsNode(domain) || state == contactOpen || (state == contactDoubted && isClaimed)
	if !mayBeHers {
		return false, nil
	}
	var unknown error
	if owner == "" && nameproof.IsCanonical(domain) && !r.env.IsRegistry(domain) {
		unknown = n.awaitContact(ctx, contactKey{domain, isClaimed})
	}
	author, _ := r.AuthorOf(domain) // after an error, the pull has reported it
	if author == "" {
		return false, unknown
	}
	_, isForeign := n.deps.Catalog.HostedName(n.deps.Catalog.Normalize(target))
	return !isForeign, nil
}

// awaitContact starts or joins the contact with a host. It fails unless the host has given a definite answer, now or
// earlier.
func (n *Names) awaitContact(ctx context.Context, key contactKey) error {
	r, now := n.deps.Resolver, n.deps.Clock.Now
	if r.env.IsNode(key.domain) {
		r.openContact(key.domain)
	}
	isOpen := r.snapshot(key.domain).Contact == contactOpen
	next, _ := n.nextContacts.Get(key)
	if pause := next.Sub(now()); !isOpen && pause > 0 && pause <= contactPause { // a longer one means a clock was set back
		return nil
	}
	contact, leave, err := n.contacts.Join(key.domain, now, func(ctx context.Context, _ *transfers.Task[time.Time]) error {
		return n.runContact(ctx, key)
	})
	if err != nil && isOpen {
		return uncheckedError(key.domain, err)
	}
	if err != nil {
		return nil //nolint:nilerr // the earlier answer stands
	}
	defer leave()
	if !isOpen {
		select {
		case <-contact.Done:
		case <-time.After(recontactWait - now().Sub(contact.Value)):
		case <-ctx.Done():
		}
		return nil
	}
	select {
	case <-contact.Done:
		return contact.Err
	case <-ctx.Done():
		return uncheckedError(key.domain, context.Cause(ctx))
	}
}

// runContact makes up to two attempts at a definite answer, and records the result.
func (n *Names) runContact(ctx context.Context, key contactKey) error {
	ctx, cancel := context.WithTimeout(ctx, contactTimeout)
	defer cancel()
	err := n.contact(ctx, key.domain)
	if err != nil && retry.Sleep(ctx, contactRetry) {
		err = n.contact(ctx, key.domain)
	}
	if err != nil {
		n.nextContacts.Set(key, n.deps.Clock.Now().Add(recontactPause))
		return err
	}
	n.nextContacts.Set(key, n.deps.Clock.Now().Add(contactPause))
	n.deps.Resolver.update(key.domain, func(name *nameState) {
		if name.Contact == contactOpen {
			name.Contact = contactPlain
		}
	})
	return nil
}

// contact checks the proof of domain, and fetches from there the log of the author whom it names. She will be confined,
// unless the user has her images already. If she does not claim domain, it stays a registry, and her log goes again.
//
// It fails unless the host has given a definite answer.
func (n *Names) contact(ctx context.Context, domain string) error {
	r := n.deps.Resolver
	if hasEnded := r.endDoubt(ctx, domain); hasEnded {
		return nil
	}
	wasConfined := r.Confined()
	r.noteHeader(domain)
	r.checkWith(ctx, r.hosts.withTimeout(contactRequestTimeout), domain)
	if ctx.Err() != nil {
		return uncheckedError(domain, context.Cause(ctx))
	}
	name := r.snapshot(domain)
	if name.Outcome != answered {
		return name.checkFailure()
	}
	if n.deps.Quotas.IsInUse(name.HostAuthor) && !wasConfined[name.HostAuthor] {
		r.update(domain, func(name *nameState) { name.isFromHeader = false })
		r.Release(name.HostAuthor)
	}
	hadLog := name.HostAuthor == "" || n.deps.Syncer.LocalSize(ctx, name.HostAuthor) > 0
	unknown := n.fetchFromHost(ctx, name)
	if author, _ := r.resolve(domain); author != "" {
		return nil
	}
	if hadLog || n.deps.Syncer.LocalSize(ctx, name.HostAuthor) == 0 {
		return unknown
	}
	if err := n.deps.Quotas.Discard(ctx, name.HostAuthor); err != nil {
		n.log.Warn("cannot delete the log of a host's author", "host", domain, "err", err)
	}
	return unknown
}

// fetchFromHost fetches the log of the author in the proof of name from its host, if a node serves her images there. A
// host that denies the log or lacks it has answered, so that is no error.
func (n *Names) fetchFromHost(ctx context.Context, name nameState) error {
	if !name.IsNode || !n.deps.Resolver.env.MeetsHosts || name.HostAuthor == "" || name.HostAuthor == n.deps.Me.ID {
		return nil
	}
	err := n.deps.Syncer.FetchFromHost(ctx, name.HostAuthor, name.text)
	if err == nil {
		err = n.deps.Syncer.AwaitIndexed(ctx, name.HostAuthor) // a peer may have sent the claim a moment ago
	}
	if err == nil || errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return nil
	}
	return uncheckedError(name.text, err)
}

// Choose ends the confinement of the author of the image target, because the user fetches it.
func (n *Names) Choose(target string) {
	if len(n.deps.Resolver.Confined()) == 0 {
		return
	}
	if t, err := n.deps.Catalog.ParseTarget(target); err == nil && t.Author != "" {
		n.deps.Resolver.Release(t.Author)
	}
}
