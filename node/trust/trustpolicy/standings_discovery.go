package trustpolicy

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// An author's opinion of an image is stored in the DHT under the infohash and the author's id, where nobody else can
// write (see peers.OpinionKey). Anyone with the magnet link and the author's id can find it while the author is
// offline, however many others have rated the image.

const (
	// logSyncInterval is how often the node asks peers for the missing logs of authors whose image ratings the user
	// trusts.
	logSyncInterval = time.Minute
	// maxQueriedAuthors limits the authors whose ratings of one image are looked up in the DHT. The most trusted
	// authors are chosen.
	maxQueriedAuthors = 64
	// maxAnnounced limits the user's image ratings (endorsements and run reports) that this node stores in the DHT.
	// The newest are chosen.
	maxAnnounced       = 200
	maxParallelQueries = 8
)

// AwaitOpinions looks up the ratings of image ih by people whom the user trusts, directly or indirectly, and whose logs
// are not stored. It waits briefly, updates the scores, and reports whether all answers have arrived.
func (rt *Rater) AwaitOpinions(ctx context.Context, ih metainfo.Infohash) (complete bool, err error) {
	if err := rt.RescoreIfStale(); err != nil {
		return false, err
	}
	if !rt.deps.Net.IsOnline() {
		return true, nil
	}
	complete = rt.lookups.await(ctx, ih, rt.unsyncedAuthors())
	return complete, rt.RescoreIfStale()
}

// RemoteEntries returns the ratings that were found in the DHT and count for the user.
func (rt *Rater) RemoteEntries() (all []*ledger.Entry) {
	for _, author := range rt.unsyncedAuthors() {
		if !rt.deps.Validator.IsFrozen(author) {
			all = append(all, rt.unrevokedRemote(author)...)
		}
	}
	return all
}

// unrevokedRemote returns author's ratings from the DHT, without those that the DHT has a revocation for.
func (rt *Rater) unrevokedRemote(author ledger.AuthorID) []*ledger.Entry {
	return slices.DeleteFunc(rt.followed.remoteEntries(author), func(e *ledger.Entry) bool {
		why, _ := rt.deps.Ledger.Stands(e) // fails without the log, unless a notice applies
		return why != ""
	})
}

// runDiscovery publishes the user's image ratings in the DHT, and fetches the logs of people whom the user trusts,
// until ctx is done.
func (rt *Rater) runDiscovery(ctx context.Context) {
	ticker := time.NewTicker(logSyncInterval)
	defer ticker.Stop()
	for announced, isRetry := false, false; ; {
		announced = announced || rt.announce(ctx)
		rt.syncLogs(ctx, isRetry)
		select {
		case <-ctx.Done():
			return
		case <-rt.events.ownStatement:
			announced = false
		case <-rt.events.newAuthor:
			isRetry = false
		case <-ticker.C:
			isRetry = true
		}
	}
}

// unsyncedAuthors returns the authors whose image ratings count for the user, but whose logs this node does not store.
func (rt *Rater) unsyncedAuthors() (all []ledger.AuthorID) {
	for _, p := range rt.scores.Load().people {
		for _, id := range p.Authors {
			if _, err := rt.deps.Ledger.Head(ledger.AuthorID(id)); err != nil {
				all = append(all, ledger.AuthorID(id))
			}
		}
	}
	return all[:min(len(all), maxQueriedAuthors)]
}

// syncLogs downloads the logs that this node lacks of authors whose image ratings the user trusts.
// A retry asks only once, because people who have never signed have no log.
func (rt *Rater) syncLogs(ctx context.Context, isRetry bool) {
	forEachParallel(rt.unsyncedAuthors(), func(author ledger.AuthorID) {
		if isRetry {
			rt.deps.Syncer.Require(ctx, author)
		} else {
			rt.deps.Syncer.FetchLog(ctx, author)
		}
	})
}

// queryOpinion looks up an opinion in the DHT and at the image's holders, and reports whether peers answered.
func (rt *Rater) queryOpinion(ctx context.Context, id opinionID) bool {
	if len(rt.deps.Net.Connected()) == 0 {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, peers.AnnounceWait)
	defer cancel()
	value, err := rt.deps.Net.GetValue(ctx, peers.OpinionKey(id.image, id.author))
	if err != nil { // the record expires after its author has left
		rt.deps.Syncer.FetchFromHolders(ctx, id.author, peers.InfohashKey(id.image))
		return ctx.Err() == nil && len(rt.deps.Net.Connected()) > 0
	}
	p, err := ledger.DecodeProved(value)
	if err != nil {
		return false
	}
	e, _, err := p.Verify()
	if err != nil || e.Author != id.author {
		return false
	}
	rt.deps.Syncer.StartLookUp(id.author)(ctx)
	rt.followed.addRemote(e)
	signal(rt.events.changed)
	return true
}

func forEachParallel(authors []ledger.AuthorID, f func(ledger.AuthorID)) {
	var wg sync.WaitGroup
	defer wg.Wait()
	slots := make(chan struct{}, maxParallelQueries)
	for _, author := range authors {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			f(author)
		})
	}
}

// maxRemoteEntries limits the DHT entries that are cached for an author whose log is not stored.
const maxRemoteEntries = 64

// addRemote caches log entry e, which was found in the DHT, for an author whose log this node does not store.
func (h *watchedAuthors) addRemote(e *ledger.Entry) {
	h.mu.Lock()
	defer h.mu.Unlock()
	all := slices.DeleteFunc(h.remote[e.Author], func(old *ledger.Entry) bool { return old.Index == e.Index })
	all = append(all, e)
	slices.SortFunc(all, func(a, b *ledger.Entry) int { return cmp.Compare(a.Index, b.Index) })
	h.remote[e.Author] = all[max(len(all)-maxRemoteEntries, 0):]
	h.dirty[e.Author], h.stale = true, true
}

func (h *watchedAuthors) remoteEntries(author ledger.AuthorID) []*ledger.Entry {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.remote[author])
}

// announce puts this author's latest rating of each image, and a provider record for its log, in the DHT. It reports
// whether all puts succeeded. Package p2p republishes them from then on.
func (rt *Rater) announce(ctx context.Context) bool {
	ratings, err := rt.ratingsBy(rt.deps.Me.ID)
	if err != nil || len(ratings) == 0 {
		return err == nil
	}
	ctx, cancel := context.WithTimeout(ctx, peers.AnnounceWait)
	defer cancel()
	all := rt.announceOnce(string(rt.deps.Me.ID), func() error { return rt.deps.Net.Provide(ctx, peers.LogKey(rt.deps.Me.ID)) })
	seen := map[string]bool{}
	for _, r := range slices.Backward(ratings) {
		for _, key := range rt.opinionKeys(r) {
			if seen[key] {
				continue
			}
			if seen[key] = true; len(seen) > maxAnnounced {
				return all
			}
			all = rt.announceOnce(fmt.Sprint(key, r.index), func() error {
				p, err := rt.deps.Ledger.Prove(ctx, rt.deps.Me.ID, r.index)
				if err != nil {
					return err
				}
				return rt.deps.Net.PutValue(ctx, key, p.Encode())
			}) && all
		}
	}
	return all
}

// announceOnce calls f, unless an earlier call with the same key (what) succeeded. It reports whether this call or an
// earlier one succeeded.
func (rt *Rater) announceOnce(what string, f func() error) bool {
	if !rt.announced[what] {
		err := f()
		if rt.announced[what] = err == nil; err != nil {
			rt.log.Debug("not announced", "what", what, "err", err)
		}
	}
	return rt.announced[what]
}

// opinionKeys returns the DHT keys for this author's rating r, one per torrent of the rated image. It returns none
// unless r rates a released or shared image.
func (rt *Rater) opinionKeys(r *rating) (keys []string) {
	var repo index.Repo
	var image digest.Digest
	switch s := r.decoded; {
	case len(s.ran) > 0:
		repo, image = index.Repo{Author: s.ran[0].Author, Name: s.ran[0].Repo}, s.ran[0].Digest
	case len(s.endorsed) > 0:
		repo, image = s.endorsed[0].repo, s.endorsed[0].image
	default:
		return nil
	}
	torrents, err := rt.torrents(repo, image)
	if err != nil {
		rt.log.Debug("not announced", "digest", image, "err", err)
	}
	for _, text := range torrents {
		if ih, err := metainfo.ParseInfohash(text); err == nil {
			keys = append(keys, peers.OpinionKey(ih, rt.deps.Me.ID))
		}
	}
	return keys
}

// maxTorrents limits the infohashes under which one rating is stored in the DHT. A shared image can have several
// torrents: one for all platforms, and one for each single platform.
const maxTorrents = 4

// torrents returns the infohashes of image in repo. An author's release has one. A shared image of another registry
// may have several, for different platforms.
func (rt *Rater) torrents(repo index.Repo, image digest.Digest) ([]string, error) {
	if repo.Author == "" {
		return rt.deps.Catalog.Shares.Torrents(repo.Name, image, maxTorrents)
	}
	places, err := rt.deps.Store.ReleasesOfDigest(image)
	for _, at := range places {
		if at.Author != repo.Author {
			continue
		}
		if r, _, err := rt.deps.Catalog.EntryAt(store.EntryAt(at)); err == nil && r.Release != nil {
			return []string{r.Release.Infohash}, nil
		}
	}
	return nil, err
}
