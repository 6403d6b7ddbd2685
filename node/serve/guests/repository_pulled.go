package guests

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/image"
)

// pulledCache caches the list of upstream repositories that guests may pull. The list expires after 20 times as long
// as it took to load, so reloading uses at most 5% of the time.
type pulledCache struct {
	mu      sync.Mutex
	repos   map[string]*pulledRepo
	expires time.Time
}

// pulledRepo is an upstream repository, with its cached images that need no login.
type pulledRepo struct {
	*VisibleImages
	name   string
	images []mirror.PublicImage // the repository's cached public images, newest first
	files  func() map[digest.Digest][]mirror.PublicImage
}

func (s *VisibleImages) pulledRepos() (map[string]*pulledRepo, error) {
	s.pulled.mu.Lock()
	defer s.pulled.mu.Unlock()
	began := time.Now()
	if began.Before(s.pulled.expires) {
		return s.pulled.repos, nil
	}
	all, err := s.deps.Puller.PublicImages(s.showsPulled)
	if err != nil {
		return nil, err
	}
	repos := map[string]*pulledRepo{}
	for _, img := range all {
		if repos[img.Repository] == nil {
			p := &pulledRepo{VisibleImages: s, name: img.Repository}
			p.files, repos[p.name] = sync.OnceValue(p.listFiles), p
		}
		repos[img.Repository].images = append(repos[img.Repository].images, img)
	}
	s.pulled.repos, s.pulled.expires = repos, time.Now().Add(20*time.Since(began))
	return repos, nil
}

func (s *VisibleImages) pulledRepository(name string) (Repository, error) {
	if b := s.deps.Blocks.Of(name); b != nil {
		return nil, &blockedError{b.Reason}
	}
	repos, err := s.pulledRepos()
	if err != nil {
		return nil, err
	}
	if repos[name] == nil {
		return nil, errHidden
	}
	return repos[name], nil
}

func (s *VisibleImages) listPulled(ctx context.Context, p pattern, words []string, after string, n int) (found []Image, err error) {
	repos, err := s.pulledRepos()
	for _, name := range slices.Sorted(maps.Keys(repos)) {
		if repo, ok := strings.CutPrefix(name, p.first+"/"); ok && len(found) < n && name > after && p.matches(repo) && matchesAllWords(words, name, "") {
			newest, _ := repos[name].Newest(ctx, 1) // repositories without a visible image are omitted
			found = append(found, newest...)
		}
	}
	return found, err
}

func (p *pulledRepo) listFiles() map[digest.Digest][]mirror.PublicImage {
	files := map[digest.Digest][]mirror.PublicImage{}
	stored := blobsOf(context.Background(), p.VisibleImages, Image{Name: p.name}) // all requests share the result
	for _, img := range p.images {
		seen := map[digest.Digest]bool{}
		for next := []image.Descriptor{img.Root}; len(next) > 0; next = next[1:] {
			d := next[0]
			if seen[d.Digest] {
				continue
			}
			seen[d.Digest], files[d.Digest] = true, append(files[d.Digest], img)
			if image.IsManifest(d.MediaType) || image.IsIndex(d.MediaType) {
				if doc, _, err := loadDocument(stored, d.Digest); err == nil {
					next = append(next, childDescriptors(doc)...)
				}
			}
		}
	}
	return files
}

func (p *pulledRepo) visibleImage(img mirror.PublicImage, file digest.Digest) (Image, error) {
	for _, d := range []digest.Digest{img.Root.Digest, file} {
		if b := p.deps.Pulled.BlockOf(img.Name, d); b != nil {
			return Image{}, &blockedError{b.Reason}
		}
	}
	return Image{Name: p.name, Tag: img.Tag, Root: img.Root, Created: img.Checked, Local: p.name}, nil
}

// ByTag returns the cached upstream image with the given tag. A tag whose digest is known but whose layers are not
// stored, or not for guests, is treated as missing.
func (p *pulledRepo) ByTag(ctx context.Context, tag string) (Image, error) {
	i := slices.IndexFunc(p.images, func(img mirror.PublicImage) bool { return img.Tag == tag })
	if i < 0 {
		return Image{}, errHidden
	}
	img, err := p.visibleImage(p.images[i], "")
	if err == nil && len(completeManifests(blobsOf(ctx, p.VisibleImages, img), img.Root, 1)) == 0 {
		return Image{}, errHidden
	}
	return img, err
}

// ByBlob returns a cached upstream image that contains blob d and that guests may pull.
func (p *pulledRepo) ByBlob(_ context.Context, d digest.Digest) (Image, error) {
	why := errHidden
	for _, with := range p.files()[d] {
		img, err := p.visibleImage(with, d)
		if err == nil {
			return img, nil
		}
		why = err
	}
	return Image{}, why
}

// Tags returns up to n tags that guests may pull, in ascending order, starting after the tag after.
func (p *pulledRepo) Tags(ctx context.Context, after string, n int) (tags []string) {
	for _, img := range p.images {
		if img.Tag <= after {
			continue
		}
		if _, err := p.ByTag(ctx, img.Tag); err == nil {
			tags = append(tags, img.Tag)
		}
	}
	slices.Sort(tags)
	return tags[:min(n, len(tags))]
}

// Newest returns up to n tagged images that guests may pull, newest first. If there are none, the error says why.
func (p *pulledRepo) Newest(ctx context.Context, n int) (found []Image, why error) {
	why = errHidden
	for _, one := range p.images {
		if len(found) == n || one.Tag == "" || image.IsBesideTag(one.Tag) {
			continue
		}
		if img, err := p.ByTag(ctx, one.Tag); err == nil {
			found = append(found, img)
		} else {
			why = mostSpecificError(why, err)
		}
	}
	if len(found) > 0 {
		return found, nil
	}
	return nil, why
}
