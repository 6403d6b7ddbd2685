package donation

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
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	// In one pass over the images that could fill donated space, the Donor counts the existing copies of at most
	// countsPerRound images, and downloads at most fetchesPerRound.
	countsPerRound, fetchesPerRound = 32, 4
	// recountsPerRound applies when the donated disk space is full. It limits the stored images for which one pass
	// recounts the copies on other nodes.
	recountsPerRound = 8
	// busyPollInterval is how often the Donor checks whether the node has other transfers, which take priority over
	// downloads into donated disk space.
	busyPollInterval = time.Second
	// idleTimeout is how long a download into donated disk space may stall before it is abandoned.
	idleTimeout = time.Minute
	// headroom sets the safety margin for downloads into donated space. They leave 1/headroom of the disk quota
	// unused, and stay above the minimum free disk space by 1/headroom of that minimum.
	headroom = 10
)

// awaitRound sleeps until the Donor should next look for images to store. It returns false if ctx ends first.
func (d *Donor) awaitRound(ctx context.Context) bool {
	return retry.Sleep(ctx, d.cfg.Interval)
}

// prune removes images from donated disk space if they are revoked, are rejected by the user's rules, or no longer
// fit. Those that the most other nodes have are removed first.
func (d *Donor) prune(ctx context.Context) {
	held := d.all()
	order := slices.SortedFunc(maps.Keys(held), func(a, b metainfo.Infohash) int {
		i, _ := d.deps.Pinner.LastCount(a)
		j, _ := d.deps.Pinner.LastCount(b)
		return cmp.Or(cmp.Compare(j, i), cmp.Compare(a.String(), b.String()))
	})
	_, used := d.Usage()
	for _, ih := range order {
		if ctx.Err() != nil {
			return
		}
		_, here := d.deps.Inventory.Complete(ih)
		if here && used <= d.cfg.Capacity && d.deps.Validator.MayServe(ctx, ih) && d.isAllowed(ctx, ih) {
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

// drop removes image ih from donated disk space, and reports whether it did. The image stays seeded if the user has
// pinned it.
func (d *Donor) drop(ctx context.Context, ih metainfo.Infohash) bool {
	img, ok := d.deps.Inventory.Get(ih)
	if ok && !d.deps.Pinner.Keeps(ih, img.Record.Root.Digest) {
		if err := d.deps.Seeder.Unregister(ctx, ih); err != nil {
			d.log.Warn("cannot remove an image from donated space", "infohash", ih, "err", err)
			return false
		}
	}
	d.Forget(ih)
	return true
}

// isAllowed reports whether the user's rules accept a local image.
func (d *Donor) isAllowed(ctx context.Context, ih metainfo.Infohash) bool {
	sharers, _, err := d.deps.Shares.Of(ih.String())
	if err != nil || len(sharers) == 0 {
		return false
	}
	s := sharers[0]
	subject := fetch.Subject{Repo: s.Registry + "/" + s.Repo, Digest: s.Image.Digest, Index: s.Root().Digest}
	_, err = d.deps.Approver.CheckRelease(s.Name())(ctx, subject)
	return err == nil || ctx.Err() != nil
}

// fill downloads up to fetchesPerRound images that few nodes have into the disk space that the user donates.
func (d *Donor) fill(ctx context.Context) {
	held, wanted := d.all(), d.candidates(ctx)
	chosen, as := chooseCandidates(wanted, slices.Collect(maps.Values(held)), d.cfg.Capacity)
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
			d.log.Debug("cannot fetch an image into donated space", "infohash", c.infohash, "err", err)
		}
	}
}

// evictReplicated removes from donated space one image in held that enough other nodes have, if that frees space for a
// rarer image in wanted. The Donor's next pass fetches the rarer image.
func (d *Donor) evictReplicated(ctx context.Context, held map[metainfo.Infohash]record, wanted []candidate) {
	oldest := slices.SortedFunc(maps.Keys(held), func(a, b metainfo.Infohash) int {
		_, i := d.deps.Pinner.LastCount(a)
		_, j := d.deps.Pinner.LastCount(b)
		return cmp.Or(i.Compare(j), cmp.Compare(a.String(), b.String()))
	})
	for _, ih := range oldest[:min(len(oldest), recountsPerRound)] {
		without := maps.Clone(held)
		delete(without, ih)
		if chosen, _ := chooseCandidates(wanted, slices.Collect(maps.Values(without)), d.cfg.Capacity); len(chosen) == 0 {
			continue
		}
		hold, here := d.deps.Inventory.Complete(ih)
		if !here || len(d.deps.Pinner.FindHolders(ctx, ih, hold.Record.Root.Digest)) < enoughHolders ||
			ctx.Err() != nil {
			continue
		}
		if d.drop(ctx, ih) {
			return
		}
	}
}

// candidates returns up to countsPerRound images that the node lacks and could store in donated disk space. It prefers
// those that trusted authors share, and otherwise uses an order that differs between nodes.
func (d *Donor) candidates(ctx context.Context) []candidate {
	var all []candidate
	err := d.deps.Store.SharedImages(enoughHolders, func(infohash string, by []ledger.AuthorID) {
		ih, err := metainfo.ParseInfohash(infohash)
		if err != nil {
			return
		}
		if _, here := d.deps.Inventory.Complete(ih); here || d.deps.LocalImages.IsRemoved(infohash) {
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
		d.log.Warn("cannot list the images that others share", "err", err)
	}
	slices.SortFunc(all, func(a, b candidate) int {
		return cmp.Or(
			cmp.Compare(min(len(b.trusted), 1), min(len(a.trusted), 1)),
			slices.Compare(a.orderKey, b.orderKey),
		)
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

// describe fills in which authors share image c and which nodes have it. It reports whether c qualifies for donated
// disk space.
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
	if (len(c.trusted) == 0 && len(c.untrusted) < minSponsors) || c.size > d.cfg.Capacity {
		return false
	}
	holders := d.deps.Pinner.FindHolders(ctx, c.infohash, sharers[0].Image.Digest)
	c.holders = len(holders)
	for _, p := range d.deps.Net.PeerInfos() {
		if !slices.Contains(holders, p.ID) {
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

// fits reports whether size bytes can be stored without evicting anything.
func (d *Donor) fits(size int64) bool {
	u := d.deps.Blobs.Usage()
	free := func(most, used int64) bool { return most-used-most/headroom >= size }
	return (u.Quota == 0 || free(u.Quota, u.Used())) && (u.Free == 0 || u.Free-u.Expected-u.KeepFree-u.KeepFree/headroom >= size)
}

// errBusy cancels a download into donated disk space when another transfer starts.
var errBusy = errors.New("another transfer has priority")

// fetchWhileIdle downloads image c into donated disk space. It stops if another transfer starts, and a later pass
// resumes the download. It saves r first, so that files left by a crash count against the donated space.
func (d *Donor) fetchWhileIdle(ctx context.Context, c candidate, r record) error {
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
	req := api.FetchRequest{Target: target, Timeout: idleTimeout, Behind: true, OnlyCached: true}
	_, err := d.deps.Pulls.Fetch(ctx, req, pull.Options{})
	if err != nil {
		d.Forget(c.infohash)
	}
	return err
}

// awaitIdle waits until no transfer runs and downloads are not paused. It reports whether ctx is still live.
func (d *Donor) awaitIdle(ctx context.Context) bool {
	for d.deps.Transfers.IsBusy(0) || d.deps.Pause.Active() {
		if !retry.Sleep(ctx, busyPollInterval) {
			return false
		}
	}
	return ctx.Err() == nil
}
