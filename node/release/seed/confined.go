package seed

import (
	"context"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// confinedPoll is how often the images that were not announced are checked again.
const confinedPoll = 5 * time.Second

// Confine withholds image ih from strangers if a confined author has released it, unless the user has it from another
// author too. It reports whether the image is confined. See package hosts.
func (s *Seeder) Confine(ih metainfo.Infohash) bool {
	if !s.deps.Hosts.ConfinesAnyone() {
		return false
	}
	places, _ := s.deps.Store.ReleasesOf(ih.String()) // without the database, nothing is served
	i := slices.IndexFunc(places, func(at store.ReleaseAt) bool { return s.deps.Hosts.IsConfined(at.Author) })
	if i < 0 {
		return false
	}
	author := places[i].Author
	for _, at := range places {
		if at.Author == s.deps.Me.ID || (s.deps.Quotas.IsInUse(at.Author) && !s.deps.Hosts.IsConfined(at.Author)) {
			author = at.Author
		}
	}
	if own, _ := s.deps.Store.Shares(ih.String(), s.deps.Me.ID, 1); len(own) > 0 {
		author = s.deps.Me.ID
	}
	if e, _, err := s.deps.Catalog.EntryAt(store.EntryAt(places[i])); err == nil {
		s.deps.Hosts.SetAuthor(e.Release, author)
	}
	return s.deps.Hosts.IsConfined(author)
}

// MayGive reports whether peer p may learn that this node has the stored blob d. That is so unless all images with d are
// confined, and p is outside their circle. p is "" for a standard client.
func (s *Seeder) MayGive(p peer.ID, d digest.Digest) bool {
	if !s.deps.Hosts.ConfinesAnyone() {
		return true
	}
	images := s.deps.Inventory.withBlob(d)
	return len(images) == 0 || slices.ContainsFunc(images, func(ih metainfo.Infohash) bool {
		return s.deps.Hosts.MayDiscuss(p, []byte(ih.String()))
	})
}

// MayGiveTorrent is [Seeder.MayGive] for the torrent of a layer or an image.
func (s *Seeder) MayGiveTorrent(to string, ih metainfo.Infohash) bool {
	if !s.deps.Hosts.ConfinesAnyone() {
		return true
	}
	p, _ := peer.Decode(to) // a standard client has none
	if d, isLayer := s.deps.Inventory.LayerBlob(ih); isLayer {
		return s.MayGive(p, d)
	}
	return s.deps.Hosts.MayDiscuss(p, []byte(ih.String()))
}

var digestPattern = lazyregexp.New(`sha256:[0-9a-f]{64}|sha512:[0-9a-f]{128}`)

// MayAnswer reports whether the request req of peer p names nothing that is withheld from p.
func (s *Seeder) MayAnswer(p peer.ID, req []byte) bool {
	if !s.deps.Hosts.ConfinesAnyone() {
		return true
	}
	isWithheld := func(d []byte) bool { return !s.MayGive(p, digest.Digest(d)) }
	return s.deps.Hosts.MayDiscuss(p, req) && !slices.ContainsFunc(digestPattern().FindAll(req, -1), isWithheld)
}

// withhold is [Seeder.Confine] for a stored image, which it leaves to announceWithheldLoop if it is confined.
func (s *Seeder) withhold(ih metainfo.Infohash) bool {
	isConfined := s.Confine(ih)
	if isConfined {
		s.withheld.Set(ih, struct{}{})
	}
	return isConfined
}

// announceWithheldLoop seeds and announces the images that are no longer confined, until ctx ends.
func (s *Seeder) announceWithheldLoop(ctx context.Context) {
	for retry.Sleep(ctx, confinedPoll) {
		for ih := range s.withheld.All() {
			s.withheld.Delete(ih)
			if hold, ok := s.deps.Inventory.Get(ih); ok && s.deps.Validator.MayServe(ctx, ih) {
				s.startServing(ctx, ih, hold)
			}
		}
	}
}
