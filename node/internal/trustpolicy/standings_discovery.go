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
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// What an author says of an image stands in the DHT under the image's infohash and the author's
// id, where nobody else can write: see peers.OpinionKey. So it is found while the author's node is
// away, however many strangers speak of the image, and by who knows a link and whom she trusts.

const (
	// logSyncInterval is how often the logs are looked for of those who count and are unread.
	logSyncInterval = time.Minute
	// maxQueriedAuthors bounds those whose word on one image is asked for, whom the user heeds most first.
	maxQueriedAuthors = 64
	// maxAnnounced bounds the images on which the DHT has this author's word: the newest.
	maxAnnounced       = 200
	maxParallelQueries = 8
)

// RequestOpinions begins to ask for what people say of an image who count.
func (judge *Rater) RequestOpinions(ih metainfo.Infohash) {
	select {
	case judge.events.requested <- ih:
	default: // many are looked for already
	}
}

// runDiscovery announces what this author says, and finds what others do, until ctx ends.
func (judge *Rater) runDiscovery(ctx context.Context) {
	bring := time.NewTicker(logSyncInterval)
	defer bring.Stop()
	asked := map[metainfo.Infohash]time.Time{}
	for told := false; ; {
		told = told || judge.announce(ctx)
		judge.syncLogs(ctx)
		for again := false; !again; {
			select {
			case <-ctx.Done():
				return
			case <-judge.events.ownStatement:
				told, again = false, true
			case <-judge.events.newAuthor:
				again = true
			case <-bring.C:
				again = true
			case ih := <-judge.events.requested:
				if time.Since(asked[ih]) < logSyncInterval {
					continue
				}
				if len(asked) >= 1000 {
					clear(asked)
				}
				asked[ih] = time.Now()
				judge.queryOpinions(ctx, ih)
			}
		}
	}
}

// unsyncedAuthors are the authors of those who count of whose logs nothing is here.
func (judge *Rater) unsyncedAuthors() (all []ledger.AuthorID) {
	for _, p := range judge.scores.Load().people {
		for _, id := range p.Authors {
			if _, err := judge.deps.Ledger.Head(ledger.AuthorID(id)); err != nil {
				all = append(all, ledger.AuthorID(id))
			}
		}
	}
	return all[:min(len(all), maxQueriedAuthors)]
}

// syncLogs has the logs come here of those who count.
func (judge *Rater) syncLogs(ctx context.Context) {
	forEachParallel(judge.unsyncedAuthors(), func(author ledger.AuthorID) { judge.deps.Syncer.FetchLog(ctx, author) })
}

// queryOpinions reads in the DHT what those say of an image of whose logs nothing is here.
func (judge *Rater) queryOpinions(ctx context.Context, ih metainfo.Infohash) {
	ctx, cancel := context.WithTimeout(ctx, peers.AnnounceWait)
	defer cancel()
	forEachParallel(judge.unsyncedAuthors(), func(author ledger.AuthorID) {
		value, err := judge.deps.Net.GetValue(ctx, peers.OpinionKey(ih, author))
		if err != nil {
			return
		}
		p, err := ledger.DecodeProved(value)
		if err != nil {
			return
		}
		if e, _, err := p.Verify(); err == nil && e.Author == author {
			judge.followed.addRemote(e)
			signal(judge.events.changed)
		}
	})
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

// maxLearned bounds what is remembered of an author whose log is not here.
const maxLearned = 64

// addRemote remembers an entry of a log that is not here.
func (h *watchedAuthors) addRemote(e *ledger.Entry) {
	h.mu.Lock()
	defer h.mu.Unlock()
	all := slices.DeleteFunc(h.remote[e.Author], func(old *ledger.Entry) bool { return old.Index == e.Index })
	all = append(all, e)
	slices.SortFunc(all, func(a, b *ledger.Entry) int { return cmp.Compare(a.Index, b.Index) })
	h.remote[e.Author] = all[max(len(all)-maxLearned, 0):]
	h.dirty[e.Author], h.stale = true, true
}

func (h *watchedAuthors) remoteEntries(author ledger.AuthorID) []*ledger.Entry {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.remote[author])
}

// announce puts into the DHT what this author said last of each image, and where its log is. It
// reports whether all of it is there, which p2p repeats from then on.
func (judge *Rater) announce(ctx context.Context) bool {
	var places []store.EntryAt
	if err := judge.deps.Store.EachAbout(store.Judged, judge.deps.Me.ID, func(at store.EntryAt) bool {
		places = append(places, at)
		return true
	}); err != nil || len(places) == 0 {
		return err == nil
	}
	ctx, cancel := context.WithTimeout(ctx, peers.AnnounceWait)
	defer cancel()
	all := judge.announceOnce(string(judge.deps.Me.ID), func() error { return judge.deps.Net.Provide(ctx, peers.LogKey(judge.deps.Me.ID)) })
	seen := map[string]bool{}
	for _, at := range slices.Backward(places) {
		e, why, err := judge.deps.Catalog.EntryAt(at)
		if err != nil || why != "" {
			continue
		}
		for _, key := range judge.opinionKeys(e) {
			if seen[key] {
				continue
			}
			if seen[key] = true; len(seen) > maxAnnounced {
				return all
			}
			all = judge.announceOnce(fmt.Sprint(key, at.Index), func() error {
				p, err := judge.deps.Ledger.Prove(ctx, at.Author, at.Index)
				if err != nil {
					return err
				}
				return judge.deps.Net.PutValue(ctx, key, p.Encode())
			}) && all
		}
	}
	return all
}

// announceOnce does what was not done yet.
func (judge *Rater) announceOnce(what string, f func() error) bool {
	if !judge.announced[what] {
		err := f()
		if judge.announced[what] = err == nil; err != nil {
			judge.log.Debug("not announced", "what", what, "err", err)
		}
	}
	return judge.announced[what]
}

// opinionKeys are where the DHT has what an entry of this author's says of an image: one for each
// torrent under which others know it. None: it is about no image that somebody released or shares.
func (judge *Rater) opinionKeys(e *ledger.Entry) (keys []string) {
	var repo index.Repo
	var image digest.Digest
	s := &statements{}
	s.add(e.Statement)
	switch {
	case len(s.ran) > 0:
		repo, image = index.Repo{Author: s.ran[0].Author, Name: s.ran[0].Repo}, s.ran[0].Digest
	case len(s.endorsed) > 0:
		repo, image = s.endorsed[0].repo, s.endorsed[0].image
	default:
		return nil
	}
	torrents, err := judge.torrents(repo, image)
	if err != nil {
		judge.log.Debug("not announced", "digest", image, "err", err)
	}
	for _, text := range torrents {
		if ih, err := metainfo.ParseInfohash(text); err == nil {
			keys = append(keys, peers.OpinionKey(ih, judge.deps.Me.ID))
		}
	}
	return keys
}

// maxTorrents bounds the torrents of one shared image under which an opinion is told: the whole, and
// single platforms.
const maxTorrents = 4

// torrents are the infohashes of an image in a repository: one of a release.
func (judge *Rater) torrents(repo index.Repo, image digest.Digest) ([]string, error) {
	if repo.Author == "" {
		return judge.deps.Catalog.Shares.Torrents(repo.Name, image, maxTorrents)
	}
	places, err := judge.deps.Store.ReleasesOfDigest(image)
	for _, at := range places {
		if at.Author != repo.Author {
			continue
		}
		if r, _, err := judge.deps.Catalog.EntryAt(store.EntryAt(at)); err == nil && r.Release != nil {
			return []string{r.Release.Infohash}, nil
		}
	}
	return nil, err
}
