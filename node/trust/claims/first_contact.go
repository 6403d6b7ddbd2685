package claims

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/node/author/nameproof"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

const (
	// contactWait is how long a pull waits for the first contact with a host, which goes on for up to contactLinger.
	contactWait, contactLinger = 5 * time.Second, time.Minute
	// contactPause is how long a host stays a registry after a contact that has confirmed no claim.
	contactPause = time.Hour
	maxContacts  = 16
)

// A contactKey names a first contact. A claim that arrives after one is a reason for another.
type contactKey struct {
	domain    string
	isClaimed bool
}

// MeetHost finds out whether the registry of the image target has become an author's name. It sends nothing unless a
// response of that registry has named an author. It reports whether target now means an image of hers.
func (n *Names) MeetHost(ctx context.Context, target string) (isHers bool) {
	r := n.deps.Resolver
	domain, ok := n.domainOf(target)
	if !ok || !r.env.MeetsHosts || !r.env.IsNode(domain) {
		return false
	}
	if author, _ := r.resolve(domain); author == "" {
		n.awaitContact(ctx, domain)
	}
	author, _ := r.AuthorOf(domain) // after an error, the pull has reported it
	_, isForeign := n.deps.Catalog.HostedName(n.deps.Catalog.Normalize(target))
	return author != "" && !isForeign
}

// awaitContact starts or joins the first contact with domain, and waits for it briefly.
func (n *Names) awaitContact(ctx context.Context, domain string) {
	_, isClaimed := n.deps.Resolver.resolve(domain)
	key := contactKey{domain, isClaimed}
	last, _ := n.contacted.Get(key)
	if n.deps.Clock.Now().Sub(last).Abs() < contactPause || !nameproof.IsCanonical(domain) || n.deps.Resolver.env.IsRegistry(domain) {
		return
	}
	contact, leave, err := n.contacts.Join(domain, n.deps.Clock.Now, func(ctx context.Context, _ *transfers.Task[time.Time]) error {
		ctx, cancel := context.WithTimeout(ctx, contactLinger)
		defer cancel()
		n.contact(ctx, domain)
		n.contacted.Set(key, n.deps.Clock.Now())
		return nil
	})
	if err != nil {
		return
	}
	defer leave()
	select {
	case <-contact.Done:
	case <-time.After(contactWait - n.deps.Clock.Now().Sub(contact.Value)):
	case <-ctx.Done():
	}
}

// contact checks the proof of domain, and fetches from there the log of the author whom it names. She will be confined,
// unless the user has her images already. If she does not claim domain, it stays a registry, and her log goes again. With
// that log, the node would take the registry's images for her releases, and seed them.
func (n *Names) contact(ctx context.Context, domain string) {
	r := n.deps.Resolver
	wasConfined := r.Confined()
	r.noteHeader(domain)
	r.check(ctx, domain)
	name := r.snapshot(domain)
	if n.deps.Quotas.IsInUse(name.HostAuthor) && !wasConfined[name.HostAuthor] {
		r.update(domain, func(name *nameState) { name.isFromHeader = false })
		r.Release(name.HostAuthor)
	}
	hadLog := name.HostAuthor == "" || n.deps.Syncer.LocalSize(ctx, name.HostAuthor) > 0
	n.fetchFromHost(ctx, name)
	if author, _ := r.resolve(domain); hadLog || author != "" || n.deps.Syncer.LocalSize(ctx, name.HostAuthor) == 0 {
		return
	}
	if err := n.deps.Quotas.Discard(ctx, name.HostAuthor); err != nil {
		n.log.Warn("cannot delete the log of a host's author", "host", domain, "err", err)
	}
}

// fetchFromHost fetches the log of the author in the proof of name from its host, if a node serves her images there.
func (n *Names) fetchFromHost(ctx context.Context, name nameState) {
	if !name.IsNode || !n.deps.Resolver.env.MeetsHosts || name.HostAuthor == "" || name.HostAuthor == n.deps.Me.ID {
		return
	}
	if err := n.deps.Syncer.FetchFromHost(ctx, name.HostAuthor, name.text); err != nil {
		n.log.Debug("cannot fetch a log from its host", "host", name.text, "err", err)
	}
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
