package retention

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/pull"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	// countsPerRound is of how many images the holders are counted in one round, and brought how many come.
	countsPerRound, fetchesPerRound = 32, 4
	// recountsPerRound is of how many held images the holders are counted again in one, where the room is full.
	recountsPerRound = 8
	// busyPollInterval is how often it is looked whether somebody here wants something else.
	busyPollInterval = time.Second
	// donorIdleTimeout is how long an image may make no progress.
	donorIdleTimeout = time.Minute
	// headroom is how much is left free of what others here may want, as a part of what is used.
	headroom = 10
)

// awaitRound waits for the next round, as long as between two counts of holders.
func (d *Donor) awaitRound(ctx context.Context) bool {
	return retry.Sleep(ctx, d.deps.PinState.Cfg.CheckEvery)
}

// prune lets go of what is taken back or refused by now, and of what is more than the room, the
// images first that the most others hold.
func (d *Donor) prune(ctx context.Context) {
	held := d.all()
	order := slices.SortedFunc(maps.Keys(held), func(a, b metainfo.Infohash) int {
		i, _ := d.deps.PinState.otherHolders(a)
		j, _ := d.deps.PinState.otherHolders(b)
		return cmp.Or(cmp.Compare(j, i), cmp.Compare(a.String(), b.String()))
	})
	_, used := d.Usage()
	for _, ih := range order {
		if ctx.Err() != nil {
			return
		}
		_, here := d.deps.Inventory.Complete(ih)
		if here && used <= d.capacity() && d.deps.Validator.MayServe(ctx, ih) && d.isAllowed(ctx, ih) {
			continue
		}
		if ctx.Err() != nil {
			return
		}
		if d.drop(ctx, ih) {
			used -= held[ih].Size
		}
	}
}

// drop ends a donation and reports whether it did. The image stays seeded if the user has pinned it.
func (d *Donor) drop(ctx context.Context, ih metainfo.Infohash) bool {
	if img, ok := d.deps.Inventory.Get(ih); ok && !d.deps.PinState.IsPinned(img.Record.Root.Digest) {
		if err := d.deps.Seeder.Unregister(ctx, ih); err != nil {
			d.log.Warn("cannot remove an image held for everybody", "infohash", ih, "err", err)
			return false
		}
	}
	d.Forget(ih)
	return true
}

// isAllowed asks the user's rules about an image that is here.
func (d *Donor) isAllowed(ctx context.Context, ih metainfo.Infohash) bool {
	sharers, _, err := d.deps.Shares.Of(ih.String())
	if err != nil || len(sharers) == 0 {
		return false
	}
	s := sharers[0]
	_, err = d.deps.Approver.CheckRelease(s.Name())(ctx, "", s.Registry+"/"+s.Repo, s.Image.Digest, s.Root().Digest)
	return err == nil || ctx.Err() != nil
}

// fill brings a few images that few hold.
func (d *Donor) fill(ctx context.Context) {
	held, wanted := d.all(), d.candidates(ctx)
	chosen, as := chooseCandidates(wanted, slices.Collect(maps.Values(held)), d.capacity())
	if len(chosen) == 0 {
		d.evictReplicated(ctx, held, wanted)
	}
	for i, c := range chosen[:min(len(chosen), fetchesPerRound)] {
		if !d.awaitIdle(ctx) {
			return
		}
		if !d.fits(c.size) {
			continue
		}
		if err := d.fetchWhileIdle(ctx, c, as[i]); err != nil && ctx.Err() == nil {
			d.log.Debug("image is not held for everybody", "infohash", c.infohash, "err", err)
		}
	}
}

// evictReplicated lets go of an image that enough others hold by now, where a rarer one has no room. The
// next round brings that.
func (d *Donor) evictReplicated(ctx context.Context, held map[metainfo.Infohash]donation, wanted []candidate) {
	oldest := slices.SortedFunc(maps.Keys(held), func(a, b metainfo.Infohash) int {
		i, _ := d.deps.PinState.counts.Get(a)
		j, _ := d.deps.PinState.counts.Get(b)
		return cmp.Or(i.At.Compare(j.At), cmp.Compare(a.String(), b.String()))
	})
	for _, ih := range oldest[:min(len(oldest), recountsPerRound)] {
		without := maps.Clone(held)
		delete(without, ih)
		if chosen, _ := chooseCandidates(wanted, slices.Collect(maps.Values(without)), d.capacity()); len(chosen) == 0 {
			continue
		}
		hold, here := d.deps.Inventory.Complete(ih)
		if !here || len(d.deps.Pinner.CountHolders(ctx, ih, hold.Record.Root.Digest).Peers) < enoughHolders || ctx.Err() != nil {
			continue
		}
		if d.drop(ctx, ih) {
			return
		}
	}
}

// candidates are shared images that are not here, with their holders: of too many those that come
// first in an order of this node's own, whom this user trusts before all others.
func (d *Donor) candidates(ctx context.Context) []candidate {
	var all []candidate
	err := d.deps.Store.SharedImages(enoughHolders, func(infohash string, by []ledger.AuthorID) {
		ih, err := metainfo.ParseInfohash(infohash)
		if err != nil {
			return
		}
		if _, here := d.deps.Inventory.Complete(ih); here || d.deps.Seeder.IsRemoved(infohash) {
			return
		}
		place := sha256.Sum256([]byte(infohash + string(d.deps.Net.ID())))
		c := candidate{infohash: ih, orderKey: place[:]}
		for _, a := range by {
			if trusted, err := d.deps.Catalog.Trusts(a); err == nil && trusted {
				c.trusted = append(c.trusted, a)
			}
		}
		if len(c.trusted) > 0 || len(by) >= minSponsors {
			all = append(all, c)
		}
	})
	if err != nil {
		d.log.Warn("cannot read what others share", "err", err)
	}
	slices.SortFunc(all, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(min(len(b.trusted), 1), min(len(a.trusted), 1)), slices.Compare(a.orderKey, b.orderKey))
	})
	var out []candidate
	for _, c := range all {
		if len(out) == countsPerRound || ctx.Err() != nil {
			break
		}
		if d.describe(ctx, &c) {
			out = append(out, c)
		}
	}
	return out
}

// describe finds out who shares an image as far as that stands, and who has it.
func (d *Donor) describe(ctx context.Context, c *candidate) bool {
	sharers, _, err := d.deps.Shares.Of(c.infohash.String())
	if err != nil || len(sharers) == 0 {
		return false
	}
	c.trusted, c.untrusted = nil, nil
	for _, s := range sharers {
		if s.Trusted {
			c.trusted = append(c.trusted, s.Author)
		} else {
			c.untrusted = append(c.untrusted, s.Author)
		}
	}
	c.size = sharers[0].Size
	if len(c.trusted) == 0 && len(c.untrusted) < minSponsors || c.size > d.capacity() {
		return false
	}
	n := d.deps.Pinner.CountHolders(ctx, c.infohash, sharers[0].Image.Digest)
	c.holders = len(n.Peers)
	for _, p := range d.deps.Net.PeerInfos() {
		if !slices.Contains(n.Peers, p.ID) {
			continue
		}
		for _, addr := range p.Status.Addrs {
			if of := subnetOf(addr); of != "" && !slices.Contains(c.subnets, of) {
				c.subnets = append(c.subnets, of)
				break
			}
		}
	}
	return true
}

// fits reports whether there is room without anything else giving way.
func (d *Donor) fits(size int64) bool {
	u := d.deps.Blobs.Usage()
	free := func(most, used int64) bool { return most-used-most/headroom >= size }
	return (u.Quota == 0 || free(u.Quota, u.Used())) && (u.Free == 0 || u.Free-u.KeepFree-u.KeepFree/headroom >= size)
}

// errBusy: somebody here wants something else.
var errBusy = errors.New("something else is wanted here")

// fetchWhileIdle fetches an image as long as nothing else is fetched or pulled. What came by then stays, and
// the next round goes on with it. It is noted before, so that what a crash leaves counts as held so.
func (d *Donor) fetchWhileIdle(ctx context.Context, c candidate, r donation) error {
	r.At = d.deps.Clock.Now().UTC().Truncate(time.Second)
	if err := d.save(c.infohash, r); err != nil {
		return err
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	go func() {
		for retry.Sleep(ctx, busyPollInterval) {
			if d.deps.Transfers.IsBusy(1) {
				stop(errBusy)
			}
		}
	}()
	target := metainfo.Magnet{Infohash: c.infohash}.String()
	req := images.FetchRequest{Target: target, Timeout: donorIdleTimeout, Behind: true}
	_, err := d.deps.Pulls.Fetch(ctx, req, pull.Options{})
	if err != nil {
		d.Forget(c.infohash)
	}
	return err
}

// awaitIdle waits until nothing is fetched or pulled here.
func (d *Donor) awaitIdle(ctx context.Context) bool {
	for d.deps.Transfers.IsBusy(0) || d.deps.Pause.Active() {
		if !retry.Sleep(ctx, busyPollInterval) {
			return false
		}
	}
	return ctx.Err() == nil
}
