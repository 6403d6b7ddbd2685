package claims

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/nameproof"
	"github.com/dockchains/dockchain/node/author/registrykeeper"
	"github.com/dockchains/dockchain/node/author/signing"
)

// keptLogTimeout limits the download of the log that a namespace keeps.
const keptLogTimeout = time.Minute

// KeeperClient returns the client for the registries that keep authors' releases. It has the limits of
// [Resolver.Transport].
func (r *Resolver) KeeperClient() registrykeeper.Client {
	return registrykeeper.Client{Registries: r.keepers.registries}
}

// Checks reports whether the node contacts the hosts of names.
func (r *Resolver) Checks() bool { return r.cfg.Check }

// KeeperOf returns the namespace that author's log claims and names as her keeper, or "", and whether that claim is
// verified. It implements [registrykeeper.Names].
func (r *Resolver) KeeperOf(author ledger.AuthorID) (namespace string, isVerified bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.claims[author] {
		if name := r.names[c.Name]; c.IsKeeper {
			return c.Name, name.Owner == author && name.isValid(r.deps.Clock.SafeNow())
		}
	}
	return "", false
}

// CheckKeeper verifies the claim to author's keeper, unless it holds, or was just denied. It implements
// [registrykeeper.Names].
func (r *Resolver) CheckKeeper(ctx context.Context, author ledger.AuthorID) error {
	namespace, isVerified := r.KeeperOf(author)
	if namespace == "" || isVerified {
		return nil
	}
	unlock, err := r.checkLocks.Lock(ctx, "for "+namespace) // waits for a check that has just been allowed
	if err != nil {
		return err
	}
	defer unlock()
	if r.allowLookup(namespace) {
		r.check(ctx, namespace)
	}
	name := r.snapshot(namespace)
	return name.checkFailure()
}

// WithKeepers returns the authors whose logs name a keeper. It implements [registrykeeper.Names].
func (r *Resolver) WithKeepers() (authors []ledger.AuthorID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for author, all := range r.claims {
		if slices.ContainsFunc(all, func(c claim) bool { return c.IsKeeper }) {
			authors = append(authors, author)
		}
	}
	return authors
}

// KeptLog returns what [Resolver.SetKeptLog] has saved for namespace. It implements [registrykeeper.Names].
func (r *Resolver) KeptLog(namespace string) registrykeeper.Contact { return r.snapshot(namespace).Log }

// SetKeptLog saves what the node has seen of the log of namespace's owner. It implements [registrykeeper.Names].
func (r *Resolver) SetKeptLog(namespace string, c registrykeeper.Contact) {
	r.update(namespace, func(name *nameState) { name.Log = c })
}

// fetchFromNamespace fetches the log that the namespace name keeps, if it is of the author in the namespace's proof. It
// is no error if there is none.
func (n *Names) fetchFromNamespace(ctx context.Context, name nameState) error {
	if name.Digest == "" || n.deps.Keepers == nil || name.HostAuthor == n.deps.Me.ID {
		return nil
	}
	began := n.deps.Clock.Now()
	opening, cancel := context.WithTimeout(ctx, logSyncTimeout)
	defer cancel()
	log, _, err := n.deps.Keepers.OpenLog(opening, name.text)
	if err == nil && nameproof.NewImage(log.Author).Digest() == name.Digest {
		ctx, cancel := context.WithTimeout(ctx, keptLogTimeout)
		defer cancel()
		if _, err = n.deps.Syncer.ImportKept(ctx, log); err == nil {
			n.deps.Keepers.SetContact(log.Author, name.text, log.Contact(began))
		}
	}
	if err == nil || errors.Is(err, api.ErrRegistryNotFound) {
		return nil
	}
	return uncheckedError(name.text, err)
}

// ChooseKeeper appends an entry that names a claimed namespace as this author's keeper, or ends that, unless the log
// already says so.
func (n *Names) ChooseKeeper(ctx context.Context, req api.KeeperChoice) (api.Said, error) {
	if !registrykeeper.IsNamespace(req.Namespace) || n.deps.Ledger.Network() != "public" {
		return api.Said{}, fmt.Errorf("%w: only a namespace of a registry can be named as a keeper, in the public network", api.ErrBadRequest)
	}
	r, me := n.deps.Resolver, n.deps.Me.ID
	st, err := (&ledger.KeeperChoice{By: me, Name: req.Namespace, End: req.End}).Attest()
	if err != nil {
		return api.Said{}, signing.WrapBadEntry(err)
	}
	defer r.save()
	return n.deps.Signer.AppendStatement(ctx, st, req.Way, func() (uint64, bool, error) {
		r.reload(me)
		all := r.claimsOf(me)
		i := slices.IndexFunc(all, func(c claim) bool { return c.Name == req.Namespace })
		if i < 0 {
			return 0, false, fmt.Errorf("%w: you do not claim %s", api.ErrNotFound, req.Namespace)
		}
		return all[i].Entry, all[i].IsKeeper != req.End, nil
	})
}
