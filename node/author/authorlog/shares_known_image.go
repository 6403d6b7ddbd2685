package authorlog

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// KnownImage is what the search index knows about a shared upstream image.
type KnownImage struct {
	api.Shared                // who shares the image, and its digests; magnet links are left empty
	Said        []index.Claim // for each of Shared.Digests, the image that authors seed for it
	Title       string        // Title and Description come only from trusted sharers
	Description string
}

// authorNamer maps author ids to display names.
type authorNamer struct {
	catalog *Catalog
	names   map[ledger.AuthorID]string
	trust   *people.Trust
}

func (c authorNamer) name(author ledger.AuthorID) string {
	name, ok := c.catalog.NameIn(c.names, author)
	if person, _, known := c.trust.Owner(string(author)); !ok && known {
		return person
	}
	return name
}

func (c authorNamer) nameAll(authors []ledger.AuthorID) (names []string) {
	for _, author := range authors {
		names = append(names, c.name(author))
	}
	slices.Sort(names)
	return names
}

// Known looks up upstream images, named HOST/REPO:TAG, in the index. Images that nobody shares are absent from the
// result.
func (shares Shares) Known(ctx context.Context, trust *people.Trust, names ...string) (map[string]*KnownImage, error) {
	if len(names) == 0 {
		return nil, nil
	}
	called, err := shares.NamedAuthors()
	if err != nil {
		return nil, err
	}
	by := authorNamer{shares.Catalog, called, trust}
	all, err := shares.deps.Index.Known(ctx, MaxSharedDigests, names...)
	if err != nil {
		return nil, err
	}
	known := make(map[string]*KnownImage, len(all))
	likes := map[string]*api.Likeness{}
	for name, k := range all {
		known[name] = by.describe(k)
		repo := name[:strings.LastIndexByte(name, ':')]
		like, asked := likes[repo]
		if !asked {
			if like, err = shares.lookalike(ctx, by, repo); err != nil {
				return nil, err
			}
			likes[repo] = like
		}
		known[name].LooksLike = like
	}
	return known, nil
}

func (c authorNamer) describe(k *index.Known) *KnownImage {
	out := &KnownImage{Shared: api.Shared{People: k.People, More: k.More, Digests: []api.SaidDigest{}}}
	var trusted []ledger.AuthorID
	byDigest := map[digest.Digest][]ledger.AuthorID{}
	for _, w := range k.Preferred {
		trusted, byDigest[w.Digest] = append(trusted, w.Author), append(byDigest[w.Digest], w.Author)
		if len(k.Said) == 0 || w.Digest != k.Said[0].Digest {
			continue
		}
		out.Title, out.Description = FirstNonEmpty(out.Title, w.Title), FirstNonEmpty(out.Description, w.Description)
		if out.Since.IsZero() || w.Since.Before(out.Since) {
			out.Since = w.Since
		}
	}
	out.Trusted = c.nameAll(trusted)
	for _, s := range k.Said {
		out.Digests = append(out.Digests, api.SaidDigest{
			Digest:  s.Digest.String(),
			People:  s.People,
			Trusted: c.nameAll(byDigest[s.Digest]),
			First:   s.Since,
			Last:    s.Last,
		})
		out.Said = append(out.Said, s.Claim)
	}
	if out.Since.IsZero() && len(k.Said) > 0 {
		out.Since = k.Said[0].Since
	}
	counts := len(k.Said) + k.More
	if len(k.Preferred) > 0 {
		counts = len(byDigest)
	}
	out.Disputed = counts > 1
	return out
}

// popularityFactor is how many times more people must share a repository for a similarly named one to be flagged as
// its lookalike.
const popularityFactor = 5

// lookalike returns the best-known repository whose name could be confused with repo, or nil if none is better known
// than repo.
func (shares Shares) lookalike(ctx context.Context, by authorNamer, repo string) (*api.Likeness, error) {
	all, err := shares.deps.Index.Alike(ctx, repo)
	if err != nil || len(all) == 0 {
		return nil, err
	}
	this := all[0]
	best := slices.MaxFunc(all[1:], func(a, b index.Sharers) int {
		if len(a.Preferred) != len(b.Preferred) {
			return len(a.Preferred) - len(b.Preferred)
		}
		return a.People - b.People
	})
	if more := len(best.Preferred) - len(this.Preferred); more < 0 || (more == 0 && best.People < popularityFactor*max(this.People, 1)) {
		return nil, nil
	}
	return &api.Likeness{Ref: best.Repo, People: best.People, Trusted: by.nameAll(best.Preferred)}, nil
}

// Lookup finds a shared upstream image by Docker-style name, digest or magnet link. It returns ErrNotFound if nobody
// shares the image.
func (shares Shares) Lookup(ctx context.Context, trust *people.Trust, text string) (name string, k *KnownImage, err error) {
	nobody := fmt.Errorf("%w: nobody known to this node shares %s", api.ErrNotFound, text)
	ref, ok, err := shares.ParseUpstreamRef(text)
	subject := ref.String()
	d, isDigest := image.MeantDigest(text)
	switch m, merr := metainfo.ParseMagnet(text); {
	case merr == nil:
		subject = m.Infohash.String()
	case isDigest:
		subject, ref = d.String(), upstream.Ref{}
	case err != nil:
		return "", nil, err
	case !ok:
		return "", nil, nobody
	case ref.Digest != "":
		subject = ref.Digest.String()
	}
	name = subject
	if subject != ref.String() || ref.Tag == "" {
		all, _, err := shares.Of(subject)
		i := slices.IndexFunc(all, func(s Sharer) bool { return ref.Repo == "" || s.Registry+"/"+s.Repo == ref.Name() })
		if err != nil || i < 0 {
			return "", nil, errors.Join(err, nobody)
		}
		name = all[i].Name()
	}
	all, err := shares.Known(ctx, trust, name)
	if err != nil {
		return "", nil, err
	}
	if k = all[name]; k == nil {
		return "", nil, nobody
	}
	return name, k, nil
}

// Linker builds the magnet link for an image.
type Linker func(ih metainfo.Infohash, author ledger.AuthorID, name string, size int64) metainfo.Magnet

// View returns the API form of k, with a magnet link for each digest. name is the image's HOST/REPO:TAG, for use in
// the links.
func (k *KnownImage) View(name string, link Linker) *api.Shared {
	s := k.Shared
	s.Digests = slices.Clone(s.Digests)
	for i, c := range k.Said {
		if ih, err := metainfo.ParseInfohash(c.Infohash); err == nil {
			s.Digests[i].Magnet = link(ih, "", name, c.Size).String()
		}
	}
	return &s
}

// HasPlatform reports whether the image is shared for platform, given as os/arch[/variant]. If sharers report several
// digests for the tag, only the top-ranked one is checked. An empty platform always matches.
func (k *KnownImage) HasPlatform(platform string) bool {
	return platform == "" || (len(k.Said) > 0 && slices.ContainsFunc(k.Said[0].Platforms, func(p string) bool {
		return p == platform || strings.HasPrefix(p, platform+"/")
	}))
}
