package authorlog

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/registrykeeper"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// This file gets logs from the registries that authors have named as their keepers. Other authors cause no request.

const (
	// keeperWait is how long after its start a request to a keeper is waited for. It goes on for up to keeperTimeout.
	keeperWait, keeperTimeout = 5 * time.Second, 2 * time.Minute
	// changedLogWait is how long fetch and verify wait for a log that is known to have changed.
	changedLogWait = 45 * time.Second
	// keeperTTL is how long a keeper's answer is good enough for pulls.
	keeperTTL = time.Minute
	// keeperPollInterval is just under an hour, which keeps a verdict younger than recentLookup.
	keeperPollInterval = recentLookup - 2*keeperTTL
	// keeperRetry is the pause after a failed poll.
	keeperRetry       = 5 * time.Minute
	maxKeeperRequests = 64
)

// ImportKept takes what is new in a log from a registry, with the checks of a peer's. It returns the log's extras.
func (syncer *Syncer) ImportKept(ctx context.Context, log *registrykeeper.Log) (encodedExtras []byte, err error) {
	var more extras
	encodedExtras, err = log.Extras(ctx)
	if err == nil && encodedExtras != nil {
		err = json.Unmarshal(encodedExtras, &more)
	}
	if err != nil {
		return nil, fmt.Errorf("reading the notices of a log: %w", err)
	}
	syncer.deps.Quotas.State.MarkRequested(log.Author)
	defer syncer.deps.Quotas.State.MarkAwaited(log.Author)()
	return encodedExtras, syncer.addCopy(ctx, log.Author, log, more)
}

// fetchFromRegistry updates author's log from namespace. That takes one HEAD request if nothing has changed there.
func (syncer *Syncer) fetchFromRegistry(ctx context.Context, author ledger.AuthorID, namespace string) error {
	keepers, began := syncer.deps.Keepers, syncer.deps.Validator.deps.Clock.Now()
	contact, before := keepers.LastContact(author, namespace), syncer.LocalSize(ctx, author)
	var known []digest.Digest
	if contact.Size <= before { // otherwise the log was evicted
		known = append(known, contact.Digest)
	}
	setOutdated := func(is bool) {
		contact.IsOutdated = is
		keepers.SetContact(author, namespace, contact)
	}
	log, _, err := keepers.WatchLog(ctx, namespace, func() { setOutdated(true) }, known...)
	if log != nil && log.Author != author {
		err = fmt.Errorf("%w: %s has the log of another author", api.ErrRegistryNotFound, namespace)
	}
	switch {
	case err != nil && contact.IsOutdated:
		return fmt.Errorf("%v", err) // after a change, not even "not found" is an answer
	case err != nil:
		return err
	case log == nil:
		contact.At = began
		setOutdated(false)
		return nil
	}
	if _, err := syncer.ImportKept(ctx, log); err != nil {
		return fmt.Errorf("reading the log at %s: %w", namespace, err)
	}
	keepers.SetContact(author, namespace, log.Contact(began))
	return nil
}

// FetchFromLink fetches the log of the author of the magnet link t from the registry that the link names, if it names
// one. Anybody can write a link, so that registry's word dates no verdict, unless her log names it too.
func (syncer *Syncer) FetchFromLink(ctx context.Context, t Target) error {
	namespace := syncer.KeeperOfLink(t)
	if namespace == "" {
		return nil
	}
	err := syncer.fetchFromRegistry(ctx, t.Author, namespace)
	syncer.deps.Validator.linkRequests.Set(linkKey{t.Author, namespace}, failureOf(err))
	return err
}

// failureOf returns the error of a request to a registry, or nil if that says that it has no such log.
func failureOf(err error) error {
	if errors.Is(err, api.ErrRegistryNotFound) {
		return nil
	}
	return err
}

// KeeperOfLink returns the registry namespace in the magnet link t, or "" if there is none that this node may ask.
func (syncer *Syncer) KeeperOfLink(t Target) string {
	if t.Magnet == nil || t.Author == "" || syncer.deps.Keepers == nil || !registrykeeper.IsNamespace(t.Magnet.Keeper) {
		return ""
	}
	return t.Magnet.Keeper
}

// AskKeeper updates the stored log of t's author from her keeper, if that is a registry. It also asks the one in the
// link t, if that is not her verified keeper: the stored log may be too old. It waits for at most five seconds.
func (syncer *Syncer) AskKeeper(ctx context.Context, t Target) {
	ctx, cancel := context.WithTimeout(ctx, keeperWait)
	defer cancel()
	syncer.askKeeper(t.Author, 0)(ctx)
	inLink := syncer.KeeperOfLink(t)
	if inLink == "" || !syncer.hasLog(t.Author) || syncer.deps.Keepers.IsVerified(t.Author, inLink) {
		return
	}
	_ = syncer.FetchFromLink(ctx, t) // the verdict says how old the stored log is
	syncer.AskKeeperIfStale(ctx, t.Author)
}

// AskKeeperIfStale updates author's log from her keeper, if that is a registry whose last answer is over a minute old.
// It waits for at most five seconds.
func (syncer *Syncer) AskKeeperIfStale(ctx context.Context, author ledger.AuthorID) {
	syncer.askKeeper(author, keeperTTL)(ctx)
}

// AskKeeperForNews is [Syncer.AskKeeperIfStale] for something that the stored log lacks. Only an answer of the last
// moment is good enough.
func (syncer *Syncer) AskKeeperForNews(ctx context.Context, author ledger.AuthorID) {
	syncer.askKeeper(author, refreshTTL)(ctx)
}

// RequireKept fails with [api.ErrUnchecked] if author's verified keeper has shown a changed log that cannot be read,
// because the change may be a revocation. Only in that case does it send a request, or wait for one.
func (syncer *Syncer) RequireKept(ctx context.Context, author ledger.AuthorID) error {
	if _, contact := syncer.deps.Keepers.OfVerified(author); !contact.IsOutdated {
		return nil
	}
	awaitRequest(ctx, syncer.startKeeperRequest(author, refreshTTL), changedLogWait)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	namespace, contact := syncer.deps.Keepers.OfVerified(author)
	if !contact.IsOutdated {
		return nil
	}
	last, _ := syncer.deps.Validator.keeperRequests.Get(author)
	return fmt.Errorf("%w whether the image is revoked: its author's log at %s has changed, and cannot be read: %v",
		api.ErrUnchecked, namespace, cmp.Or(last.failure(), errNoAnswer))
}

// askKeeper starts a request to author's keeper, unless one is running, or has begun within maxAge.
func (syncer *Syncer) askKeeper(author ledger.AuthorID, maxAge time.Duration) (wait func(context.Context)) {
	request := syncer.startKeeperRequest(author, maxAge)
	return func(ctx context.Context) { awaitRequest(ctx, request, keeperWait) }
}

// awaitRequest waits until request, which may be nil, has ended or has run for limit.
func awaitRequest(ctx context.Context, request *transfers.Task[time.Time], limit time.Duration) {
	if request == nil {
		return
	}
	select {
	case <-request.Done:
	case <-time.After(limit - time.Since(request.Value)):
	case <-ctx.Done():
	}
}

// startKeeperRequest returns the running request to author's keeper, or a new one. It returns nil if none is due.
func (syncer *Syncer) startKeeperRequest(author ledger.AuthorID, maxAge time.Duration) *transfers.Task[time.Time] {
	if author == syncer.deps.Me.ID || syncer.deps.Keepers.Named(author) == "" {
		return nil
	}
	last, ok := syncer.deps.Validator.keeperRequests.Get(author)
	if ok && !last.isRunning && syncer.ageOf(last) < maxAge {
		return nil
	}
	poll := func(ctx context.Context, _ *transfers.Task[time.Time]) error {
		syncer.pollKeeper(ctx, author)
		return nil
	}
	request, leave, err := syncer.keeperTasks.Join(string(author), time.Now, poll)
	if err != nil {
		return nil
	}
	leave() // it goes on without waiters
	return request
}

// ageOf uses the wall clock, which goes on while the machine sleeps.
func (syncer *Syncer) ageOf(r logRequest) time.Duration {
	return syncer.deps.Validator.deps.Clock.Now().Round(0).Sub(r.began).Abs()
}

// pollKeeper updates author's log from her verified keeper, and from the next one if the log then names another.
func (syncer *Syncer) pollKeeper(ctx context.Context, author ledger.AuthorID) {
	ctx, cancel := context.WithTimeout(ctx, keeperTimeout)
	defer cancel()
	began, before := syncer.deps.Validator.deps.Clock.Now(), syncer.LocalSize(ctx, author)
	requests := syncer.deps.Validator.keeperRequests
	last, _ := requests.Get(author)
	requests.Set(author, logRequest{began: began, err: last.err, isRunning: true})
	var err error
	for asked := ""; err == nil && syncer.deps.Keepers.Named(author) != asked; {
		asked, err = syncer.deps.Keepers.Verified(ctx, author)
		if err == nil {
			err = syncer.fetchFromRegistry(ctx, author, asked)
		}
	}
	requests.Set(author, logRequest{began: began, err: failureOf(err)})
	if err != nil {
		syncer.log.Debug("cannot fetch a log from its keeper", "author", author, "err", err)
	}
	if syncer.LocalSize(ctx, author) > before && syncer.HasPeers() {
		syncer.spreading.Go(func() { syncer.Spread(context.WithoutCancel(ctx), author) }) // she may reach no peer herself
	}
}

// pollKeepersLoop asks the keepers of the user's authors at the start and about once an hour, until ctx ends.
func (syncer *Syncer) pollKeepersLoop(ctx context.Context) {
	defer syncer.spreading.Wait()
	defer syncer.keeperTasks.StopAll()
	for pause := time.Second; retry.Sleep(ctx, pause); pause = keeperTTL {
		authors := syncer.deps.Keepers.Authors()
		if len(authors) == 0 {
			continue
		}
		needed := syncer.deps.Quotas.neededAuthors()
		for _, author := range authors {
			maxAge := keeperPollInterval
			if last, _ := syncer.deps.Validator.keeperRequests.Get(author); last.err != nil {
				maxAge = keeperRetry
			}
			if needed[author] || syncer.deps.Quotas.IsInUse(author) {
				syncer.askKeeper(author, maxAge)(ctx)
			}
		}
	}
}
