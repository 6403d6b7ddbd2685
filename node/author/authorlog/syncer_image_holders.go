package authorlog

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/reputation"
)

// A node announces an endorser's or sharer's log only by announcing the image. A record for the log itself would reveal
// whom its user trusts. So these logs are requested from the image's holders, as is the log behind a link that names no
// author.
const (
	// holdersTTL is how long the same holders are not asked for the same log again.
	holdersTTL = 30 * time.Second
	// missingHeadTTL is how long the search for a missing log relies on an earlier lookup of its head.
	missingHeadTTL = time.Hour
	// maxLinkAuthors limits the logs that one peer's answer about a link adds beyond the budget.
	maxLinkAuthors = 4
)

// FetchFromHolders fetches or updates author's log from the nodes that announce one of the DHT keys.
func (syncer *Syncer) FetchFromHolders(ctx context.Context, author ledger.AuthorID, keys ...[]byte) {
	id := fmt.Sprintf("%s %s", author, keys)
	at, _ := syncer.holdersAsked.Get(id)
	if len(keys) == 0 || author == syncer.deps.Me.ID || time.Since(at) < holdersTTL || !syncer.HasPeers() {
		return
	}
	syncer.deps.Quotas.State.MarkRequested(author)
	before := syncer.LocalSize(ctx, author)
	syncer.searchLog(ctx, author, func(ctx context.Context) iter.Seq[peer.ID] {
		return syncer.liveProviders(ctx, peers.MaxProviders, keys...)
	})
	if syncer.LocalSize(ctx, author) > before {
		syncer.StartLookUp(author)(ctx) // the holder may lack a revocation
	}
	if ctx.Err() == nil {
		syncer.holdersAsked.Set(id, time.Now())
	}
}

// awaitHead asks the DHT for the head of author's log, unless it has answered recently.
func (syncer *Syncer) awaitHead(ctx context.Context, author ledger.AuthorID) {
	v := syncer.deps.Validator
	if v.deps.Clock.Now().Sub(v.notices.Status(author).LookedUp) > missingHeadTTL {
		syncer.Notices.LookUp(author).Wait(ctx)
	}
}

// headImageKeys returns the DHT keys for the holders of the image that author's newest known entry shares, endorses
// or signs, if it does.
func (syncer *Syncer) headImageKeys(author ledger.AuthorID) [][]byte {
	head, err := ledger.DecodeProved(syncer.deps.Validator.notices.Status(author).Proof)
	if err != nil {
		return nil
	}
	e, err := ledger.DecodeEntry(author, head.Index, head.Entry)
	if err != nil {
		return nil
	}
	if e.Share != nil {
		return InfohashKeys(e.Share.Release.Infohash)
	}
	signed, _ := ledger.SignatureOf(e) // other entries name no repository
	owner, _, _ := strings.Cut(signed.Repository, "/")
	if publisher, err := ledger.ParseAuthorID(owner); err == nil && publisher != author {
		return peers.LogKeys(publisher)
	}
	return nil
}

// InfohashKeys returns the DHT keys for the holders of the given images.
func InfohashKeys(infohashes ...string) (keys [][]byte) {
	for _, text := range infohashes {
		if ih, err := metainfo.ParseInfohash(text); err == nil {
			keys = append(keys, peers.InfohashKey(ih))
		}
	}
	return keys
}

// knowsLink reports whether a stored log releases or shares the image of the magnet link t.
func (syncer *Syncer) knowsLink(ctx context.Context, t Target) bool {
	records, _ := syncer.deps.Catalog.LocalRecords(ctx, t) // a later read of the release reports errors
	shares, _ := syncer.deps.Store.Shares(t.Infohash(), t.Author, 1)
	return len(records)+len(shares) > 0
}

// fetchLogsOfLink asks peers and the holders of the magnet link t who released or shared it, and fetches their logs.
func (syncer *Syncer) fetchLogsOfLink(ctx context.Context, t Target) {
	if isPrivate := syncer.deps.NamesPrivate; isPrivate != nil && isPrivate(ctx, []string{t.Text}) {
		return
	}
	search, cancel := syncer.withFetchTimeout(ctx, t)
	defer cancel()
	var updates sync.WaitGroup
	defer updates.Wait()
	var fetched sync.Map
	syncer.deps.Peers.EachPeerOnce(search, InfohashKeys(t.Infohash()), func(p peer.ID) {
		for _, author := range syncer.requestLinkAuthors(search, t, p) {
			syncer.deps.Quotas.State.MarkRequested(author)
			if !syncer.catchUpOrResume(search, search, author, p) {
				continue
			}
			if _, seen := fetched.LoadOrStore(author, true); !seen {
				updates.Go(func() { syncer.updateLog(ctx, author) }) // p may have an old copy
			}
		}
		if syncer.knowsLink(search, t) {
			cancel()
		}
	})
}

// requestLinkAuthors returns the authors who, as p proves, have released or shared the magnet link t.
func (syncer *Syncer) requestLinkAuthors(ctx context.Context, t Target, p peer.ID) (authors []ledger.AuthorID) {
	ctx, cancel := context.WithTimeout(ctx, peers.QueryTimeout)
	defer cancel()
	req := peers.Encode(peers.ReleasesRequest{Infohash: t.Infohash()})
	b, err := syncer.deps.Net.Request(ctx, p, peers.OpReleases, req)
	if err != nil {
		return nil
	}
	all, err := peers.DecodeReleases(b)
	if err != nil {
		syncer.deps.Peers.Penalize(p, reputation.BrokenPromise)
		return nil
	}
	if syncer.deps.Quotas.ChargePeer(p, len(all), len(b)) != nil {
		return nil
	}
	for _, proved := range t.SortByLinkName(all) {
		e, _, err := proved.Verify()
		if err != nil {
			syncer.deps.Peers.Penalize(p, reputation.BadSignature)
			return nil
		}
		r := ReleaseIn(e)
		if r != nil && r.Infohash == t.Infohash() && t.AcceptsAuthor(e.Author) && !slices.Contains(authors, e.Author) {
			authors = append(authors, e.Author)
		}
	}
	return authors[:min(len(authors), maxLinkAuthors)]
}

// ReleaseIn returns the image that e releases or shares, or nil.
func ReleaseIn(e *ledger.Entry) *ledger.Release {
	if e.Share != nil {
		return &e.Share.Release
	}
	return e.Release
}
