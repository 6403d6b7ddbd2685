package retention

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A releaseCache holds the releases of authors' logs in memory. When a log grows, only its new entries are read.
type releaseCache struct {
	ledger *ledger.Ledger
	// ttl is the time after which a log expires. It is then read again from its start, if revocations has changed. That
	// bounds how long a revocation goes unnoticed if no entry in that log announces it.
	ttl         time.Duration
	revocations func() int // see PinnerDeps.Revocations

	mu   sync.Mutex
	logs map[ledger.AuthorID]cachedLog
}

type cachedLog struct {
	releases []release
	index    *releaseIndex // nil until withIndex needs it
	size     uint64
	lastLeaf string // the last entry read; if the log now has another there, its history was replaced
	expires  time.Time

	readAt      time.Time // when the log was last read from its start
	revocations int       // the result of releaseCache.revocations before that
}

// maxLogAge is the time after which an expired log is read again even if nothing is known to have changed.
const maxLogAge = 24 * time.Hour

var errLogChanged = errors.New("the cached releases are out of date")

// of returns the author's releases, oldest first, or none if the log is not here. The caller must not change them.
func (c *releaseCache) of(ctx context.Context, author ledger.AuthorID) ([]release, error) {
	if author == "" {
		return nil, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	log, err := c.update(ctx, author, !time.Now().Before(c.logs[author].expires))
	return log.releases, err
}

// withIndex calls read with the index of the author's releases. It reads new log entries. But it does not read the
// whole log again when the cached copy has expired, because a publish would have to wait for that. The periodic calls
// of [releaseCache.of] do so.
func (c *releaseCache) withIndex(ctx context.Context, author ledger.AuthorID, read func(*releaseIndex)) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	log, err := c.update(ctx, author, false)
	if err != nil {
		return err
	}
	if log.index == nil {
		log.index = newReleaseIndex()
		log.index.update(log.releases)
		c.logs[author] = log
	}
	read(log.index)
	return nil
}

// isCached reports whether the author's releases are in memory.
func (c *releaseCache) isCached(author ledger.AuthorID) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.logs[author].size > 0
}

// update caches and returns the author's releases. The caller holds mu.
func (c *releaseCache) update(ctx context.Context, author ledger.AuthorID, isExpired bool) (cachedLog, error) {
	head, err := c.ledger.Head(author)
	if errors.Is(err, ledger.ErrUnknownAuthor) {
		return cachedLog{}, nil
	}
	if err != nil {
		return cachedLog{}, err
	}
	log, err := c.logs[author], errLogChanged
	revocations := c.revocations()
	if isExpired && log.revocations == revocations && time.Since(log.readAt) < maxLogAge {
		isExpired = false
		log.expires = time.Now().Add(c.ttl)
		c.dropUnused(author)
	}
	if !isExpired && log.size > 0 && log.size <= head.Size {
		log, err = c.extend(ctx, author, log)
	}
	if errors.Is(err, errLogChanged) {
		fresh := cachedLog{
			releases:    make([]release, 0, cap(log.releases)),
			expires:     time.Now().Add(c.ttl),
			readAt:      time.Now(),
			revocations: revocations,
		}
		if log.index != nil {
			fresh.index = newReleaseIndex()
		}
		c.dropUnused(author)
		log, err = c.extend(ctx, author, fresh)
	}
	if err != nil {
		return cachedLog{}, fmt.Errorf("reading the releases of %s: %w", author, err)
	}
	if log.index != nil {
		log.index.update(log.releases)
	}
	c.logs[author] = log
	return log, nil
}

// dropUnused forgets the logs that nobody has asked for lately, and that of author, which the caller is replacing. The
// caller holds mu.
func (c *releaseCache) dropUnused(author ledger.AuthorID) {
	maps.DeleteFunc(c.logs, func(a ledger.AuthorID, l cachedLog) bool {
		return a == author || time.Since(l.expires) > c.ttl
	})
}

// extend reads the entries that were appended since log was cached, and returns the updated log. It returns
// errLogChanged if the whole log must be read again. That is so if its history was replaced, or if a new entry may
// affect the validity of cached releases. The revocation of a single digest only causes that image's releases to be
// read again.
func (c *releaseCache) extend(ctx context.Context, author ledger.AuthorID, log cachedLog) (cachedLog, error) {
	had, revoked := log.size, map[digest.Digest]bool{}
	err := c.ledger.EntriesOf(ctx, author, max(had, 1)-1, func(e *ledger.Entry) error {
		if e.Index < had {
			if string(e.Leaf) != log.lastLeaf {
				return errLogChanged
			}
			return nil
		}
		log.size, log.lastLeaf = e.Index+1, string(e.Leaf)
		if e.Release != nil {
			r, err := c.releaseIn(e)
			log.releases = append(log.releases, r)
			return err
		}
		_, isAttest := e.Statement.(*ledger.Attest)
		if had == 0 || isAttest {
			return nil
		}
		if r, ok := e.Statement.(*ledger.Revoke); ok && r.Digest != "" {
			revoked[r.Digest] = true
			return nil
		}
		return errLogChanged
	})
	if err != nil || len(revoked) == 0 {
		return log, err
	}
	log.releases, err = c.reread(log.releases, revoked)
	return log, err
}

// reread returns a copy of releases in which those of the given images are read from the log again.
func (c *releaseCache) reread(releases []release, images map[digest.Digest]bool) ([]release, error) {
	releases = append(make([]release, 0, cap(releases)), releases...) // earlier callers still read the original
	for i, r := range releases {
		if !images[r.digest] {
			continue
		}
		var err error
		if releases[i], err = c.releaseAt(r.author, r.entry); err != nil {
			return nil, err
		}
	}
	return releases, nil
}

// releaseAt reads one entry of author's log. It returns errLogChanged if that is no release.
func (c *releaseCache) releaseAt(author ledger.AuthorID, entry uint64) (release, error) {
	leaves, err := c.ledger.Leaves(author, entry, entry+1)
	if err != nil {
		return release{}, err
	}
	e, err := ledger.DecodeEntry(author, entry, leaves[0])
	if err != nil {
		return release{}, err
	}
	if e.Release == nil {
		return release{}, errLogChanged
	}
	return c.releaseIn(e)
}

func (c *releaseCache) releaseIn(e *ledger.Entry) (release, error) {
	ih, err := metainfo.ParseInfohash(e.Release.Infohash)
	if err != nil {
		return release{}, err
	}
	standing, err := c.ledger.Standing(e)
	if err == nil && standing.Revoked != "" {
		var valid uint64
		if valid, err = c.ledger.StandingSize(e.Author); e.Index >= valid {
			// The entry is invalid only because a fork has frozen the log. Keep its image, because the author's
			// recovery of the log may make the release valid again.
			standing.Revoked = ""
		}
	}
	return release{ // copies, because the strings of e would keep the whole entry in memory
		author:   e.Author,
		entry:    e.Index,
		repo:     strings.Clone(e.Release.Repo),
		tag:      strings.Clone(e.Release.Tag),
		digest:   digest.Digest(strings.Clone(e.Release.Image.Digest.String())),
		infohash: ih,
		size:     e.Release.Size,
		created:  e.Release.Created,
		revoked:  standing.Revoked != "",
	}, err
}
