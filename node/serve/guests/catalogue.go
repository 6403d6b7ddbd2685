package guests

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// catalogue indexes the releases in one author's log by repository, so that requests need not read the whole log. It
// does not decide whether a release may be served.
type catalogue struct {
	mu    sync.RWMutex
	head  ledger.Head // head of the author's log when the catalogue was last updated
	last  []byte      // the log's last entry when the catalogue was last updated
	repos map[string]*repoReleases
	names []string // the keys of repos, sorted
}

// repoReleases indexes the releases of one repository. It is append-only, and guarded by catalogue.mu.
type repoReleases struct {
	all        []*release // the repository's releases, in log order
	newest     *release   // the last one that is not a signature or another referrer; may be nil
	tags       map[string]*release
	byInfohash map[metainfo.Infohash][]*release
	byDigest   map[digest.Digest][]*release
}

type release struct {
	index    uint64
	tag      string
	root     image.Descriptor
	infohash metainfo.Infohash
	size     int64
	created  time.Time

	mu         sync.Mutex
	verdicts   map[bool]cachedVerdict // whether the release may be pulled by tag (key true) and by digest (false)
	own        texts                  // as signed
	shown      texts                  // with the inherited ones
	shownEpoch int                    // of the verdicts when shown was set; -1 before
}

// catalogueOf returns the index of author's releases by repository, updated with any new log entries.
func (s *VisibleImages) catalogueOf(ctx context.Context, author ledger.AuthorID) (*catalogue, error) {
	head, err := s.deps.Ledger.Head(author)
	if api.IsNotFound(err) {
		return &catalogue{}, nil
	} else if err != nil {
		return nil, err
	}
	s.mu.Lock()
	c := s.authors[author]
	if c == nil {
		c = &catalogue{}
		s.authors[author] = c
	}
	s.mu.Unlock()
	c.mu.RLock()
	isCurrent := c.head.Root == head.Root
	c.mu.RUnlock()
	if isCurrent {
		return c, nil
	}
	return c, c.update(context.WithoutCancel(ctx), s.deps.Ledger, author) // finish even if this guest disconnects
}

func (c *catalogue) update(ctx context.Context, l *ledger.Ledger, author ledger.AuthorID) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	head, err := l.Head(author)
	if err != nil || head.Root == c.head.Root {
		return err
	}
	from := c.head.Size
	if !bytes.Equal(c.last, leafBefore(l, author, from)) || c.last == nil { // first read, or the log's history was replaced
		from, c.repos = 0, map[string]*repoReleases{}
	}
	c.last = nil
	err = l.EntriesOf(ctx, author, from, func(e *ledger.Entry) error {
		if e.Release != nil && e.Index < head.Size {
			c.add(e.Index, e.Release)
		}
		return nil
	})
	if from == 0 || len(c.names) != len(c.repos) {
		c.names = slices.Sorted(maps.Keys(c.repos))
	}
	if err == nil {
		c.head, c.last = head, leafBefore(l, author, head.Size)
	}
	return err
}

func leafBefore(l *ledger.Ledger, author ledger.AuthorID, size uint64) []byte {
	if size == 0 {
		return nil
	}
	leaves, err := l.Leaves(author, size-1, size)
	if err != nil || len(leaves) == 0 {
		return nil
	}
	return leaves[0]
}

func (c *catalogue) add(index uint64, r *ledger.Release) {
	infohash, err := metainfo.ParseInfohash(r.Infohash)
	if err != nil {
		return
	}
	repo := c.repos[r.Repo]
	if repo == nil {
		repo = &repoReleases{tags: map[string]*release{}, byInfohash: map[metainfo.Infohash][]*release{}, byDigest: map[digest.Digest][]*release{}}
		c.repos[r.Repo] = repo
	}
	one := &release{
		index: index, tag: r.Tag, infohash: infohash, size: r.Size, created: r.Created,
		own: texts{r.Title, r.Description}, shownEpoch: -1,
		root: image.Descriptor{MediaType: r.Image.MediaType, Digest: r.Image.Digest, Size: r.Image.Size},
	}
	if !image.IsBesideTag(r.Tag) {
		repo.newest = one
	}
	repo.all, repo.tags[r.Tag] = append(repo.all, one), one
	repo.byInfohash[infohash] = append(repo.byInfohash[infohash], one)
	repo.byDigest[one.root.Digest] = append(repo.byDigest[one.root.Digest], one)
}
