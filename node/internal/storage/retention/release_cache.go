package retention

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A releaseCache holds the releases in authors' logs, so that a new release costs the reading of one entry.
type releaseCache struct {
	ledger *ledger.Ledger
	ttl    time.Duration // bounds how long a revocation from outside the log goes unnoticed

	mu   sync.Mutex
	logs map[ledger.AuthorID]cachedLog
}

type cachedLog struct {
	releases []release
	size     uint64
	lastLeaf string // shows whether the history was replaced
	expires  time.Time
}

var errLogChanged = errors.New("the cached releases are out of date")

// of returns the author's releases, oldest first, or none if the log is not here. The caller must not change them.
func (c *releaseCache) of(ctx context.Context, author ledger.AuthorID) ([]release, error) {
	if author == "" {
		return nil, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	head, err := c.ledger.Head(author)
	if errors.Is(err, ledger.ErrUnknownAuthor) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	log, err := c.logs[author], errLogChanged
	if time.Now().Before(log.expires) && log.size <= head.Size {
		log, err = c.extend(ctx, author, log)
	}
	if errors.Is(err, errLogChanged) {
		maps.DeleteFunc(c.logs, func(_ ledger.AuthorID, l cachedLog) bool { return time.Now().After(l.expires) })
		log, err = c.extend(ctx, author, cachedLog{expires: time.Now().Add(c.ttl)})
	}
	if err != nil {
		return nil, fmt.Errorf("reading the releases of %s: %w", author, err)
	}
	c.logs[author] = log
	return log.releases, nil
}

// extend adds the entries that log lacks. It returns errLogChanged if those that it has may have lost their validity.
func (c *releaseCache) extend(ctx context.Context, author ledger.AuthorID, log cachedLog) (cachedLog, error) {
	had := log.size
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
		if _, isAttest := e.Statement.(*ledger.Attest); had > 0 && !isAttest {
			return errLogChanged
		}
		return nil
	})
	return log, err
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
			standing.Revoked = "" // the log is frozen, and a recovery may restore this release
		}
	}
	return release{
		author:   e.Author,
		repo:     e.Release.Repo,
		tag:      e.Release.Tag,
		digest:   e.Release.Image.Digest,
		infohash: ih,
		size:     e.Release.Size,
		created:  e.Release.Created,
		revoked:  standing.Revoked != "",
	}, err
}
