package retention

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/memo"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// copiedKey is the database key prefix for those of the user's releases that another node had at the last count. They
// are saved so that commands can tell which releases exist only here, even if no node is running.
const copiedKey = "copied/"

type copyState struct {
	mu sync.Mutex
	// confirmed holds when another node was last seen to have each of the user's releases, by infohash. The time is
	// zero if that was before this node started.
	confirmed map[string]time.Time

	tags memo.Value[releasesID, []*release]
}

// A releasesID identifies a result of [releaseCache.of], whose elements never change.
type releasesID struct {
	first *release
	count int
}

func (pn *Pinner) loadCopies() error {
	pn.copies.confirmed = map[string]time.Time{}
	return pn.deps.Records.View(func(tx kv.Txn) error {
		for infohash := range tx.Each(copiedKey, "") {
			pn.copies.confirmed[infohash] = time.Time{}
		}
		return tx.Err()
	})
}

// RecordCopy records that the keeper has just confirmed that it holds the user's release ih.
func (pn *Pinner) RecordCopy(ih metainfo.Infohash) {
	if others, _ := pn.deps.PinState.otherHolders(ih); others == 0 {
		pn.deps.PinState.counts.Set(ih, holderCount{others: 1, At: pn.deps.Clock.Now().UTC()})
	}
	pn.setCopied(ih, true, time.Now())
	pn.recordConfirmed(ih)
	pn.atKeeper.set(ih, keeperAnswer{from: pn.keeper(), has: true, asked: time.Now()})
}

// setCopied records whether another node had the user's release ih at the time asked. It ignores the answer if a copy
// was confirmed after that time.
func (pn *Pinner) setCopied(ih metainfo.Infohash, isCopied bool, asked time.Time) {
	c, key := &pn.copies, ih.String()
	c.mu.Lock()
	defer c.mu.Unlock()
	last, wasCopied := c.confirmed[key]
	if last.After(asked) {
		return
	}
	write := func(tx kv.Txn) error { return tx.Set(copiedKey+key, []byte("1")) }
	c.confirmed[key] = asked
	if !isCopied {
		write = func(tx kv.Txn) error { return tx.Delete(copiedKey + key) }
		delete(c.confirmed, key)
	}
	if isCopied == wasCopied {
		return
	}
	if err := pn.deps.Records.Update(write); err != nil {
		pn.log.Warn("cannot save whether another node holds a release", "infohash", ih, "err", err)
	}
}

func (pn *Pinner) isCopied(r release) bool {
	pn.copies.mu.Lock()
	defer pn.copies.mu.Unlock()
	_, ok := pn.copies.confirmed[r.infohash.String()]
	return ok
}

// ownTags returns the current releases of the user's tags, newest first. It leaves out signatures, which other nodes
// keep with their subject.
func (pn *Pinner) ownTags(ctx context.Context) ([]release, error) {
	all, err := pn.releases.of(ctx, pn.deps.Me)
	if len(all) == 0 {
		return nil, err
	}
	current, err := pn.copies.tags.Get(releasesID{&all[0], len(all)}, func() (current []*release, _ error) {
		for _, h := range tagHistories(all) {
			if !image.IsBesideTag(h[0].tag) {
				current = append(current, &h[0])
			}
		}
		return current, nil
	})
	own := make([]release, len(current))
	for i, r := range current {
		own[i] = *r
	}
	return own, err
}

// ownReleases returns the current releases of the user's tags whose images are completely stored on this node.
func (pn *Pinner) ownReleases(ctx context.Context) ([]release, error) {
	own, err := pn.ownTags(ctx)
	return slices.DeleteFunc(own, func(r release) bool { return !pn.hasPlatforms(ctx, r.infohash, nil) }), err
}

// TagCopies describes the known copies of a tag's current release.
type TagCopies struct {
	Repo, Tag   string
	Created     time.Time
	IsHere      bool
	IsOnlyHere  bool
	IsAtKeeper  bool
	KeeperAsked time.Time // when the keeper gave that answer; zero if it has given none since the start
}

// OwnCopies returns what is known about the copies of each of the user's tags, newest first. It uses no network.
func (pn *Pinner) OwnCopies(ctx context.Context) ([]TagCopies, error) {
	own, err := pn.ownTags(ctx)
	all, keeper := make([]TagCopies, len(own)), pn.keeper()
	isElsewhere := pn.elsewhere()
	for i, r := range own {
		isHere, answer := pn.hasPlatforms(ctx, r.infohash, nil), pn.atKeeper.get(r.infohash, keeper)
		all[i] = TagCopies{
			Repo:        r.repo,
			Tag:         r.tag,
			Created:     r.created,
			IsHere:      isHere,
			IsOnlyHere:  isHere && !isElsewhere(r),
			IsAtKeeper:  answer.has,
			KeeperAsked: answer.asked,
		}
	}
	return all, err
}

// elsewhere returns a function that reports whether another node or a registry is known to have the user's release.
func (pn *Pinner) elsewhere() func(release) bool {
	if pn.deps.InRegistry == nil {
		return pn.isCopied
	}
	isInRegistry := pn.deps.InRegistry()
	return func(r release) bool { return isInRegistry(r.entry, r.digest) || pn.isCopied(r) }
}

// onlyHere returns the user's current releases that this node stores and no other node is known to hold.
func (pn *Pinner) onlyHere(ctx context.Context) ([]release, error) {
	own, err := pn.ownReleases(ctx)
	return slices.DeleteFunc(own, pn.elsewhere()), err
}

// ownCheck returns the check that counts the holders of the user's release r, and records whether another node has it.
// While none has, the check repeats after half of r's age at the latest, so a new release is counted more often.
func (pn *Pinner) ownCheck(r release) check {
	delay := pn.deps.PinState.Cfg.recheckEvery() // after a start, the node must first find its peers
	if !pn.isCopied(r) {
		delay = min(delay, firstCountDelay)
	}
	return check{delay: delay, end: pn.holdersCheck(r).end, run: func(ctx context.Context, tries *int) time.Duration {
		if pn.deps.Pause.Active() {
			return delay
		}
		asked := time.Now()
		wait := pn.checkHolders(ctx, r, tries)
		others, _ := pn.deps.PinState.otherHolders(r.infohash)
		if ctx.Err() == nil {
			pn.setCopied(r.infohash, others > 0, asked)
		}
		if others > 0 {
			return wait
		}
		return min(wait, max(firstCountDelay, pn.deps.Clock.Now().Sub(r.created).Abs()/2))
	}}
}
