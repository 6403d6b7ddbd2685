package registryplan

import (
	"context"
	"slices"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/registrykeeper"
	"github.com/dockchains/dockchain/node/image"
)

// Stages lets a publish wait, before it signs, until its command has uploaded the content. The two meet under a name
// that the command chooses. Either may come first.
type Stages struct {
	mu     sync.Mutex
	byName map[string]*stage
}

type stage struct {
	images chan []api.KeptImage // from the publish
	pushed chan struct{}        // from the command

	// These are guarded by the mutex of Stages.
	users int
	maps  []image.TorrentMap // the images for which the publish waits now
}

// NewStages returns a Stages.
func NewStages() *Stages { return &Stages{byName: map[string]*stage{}} }

func (s *Stages) join(name string) (_ *stage, leave func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	st := s.byName[name]
	if st == nil {
		st = &stage{images: make(chan []api.KeptImage), pushed: make(chan struct{})}
		s.byName[name] = st
	}
	st.users++
	return st, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		st.users--
		if st.users == 0 {
			delete(s.byName, name)
		}
	}
}

// Await returns nil once the command has uploaded the images with these torrent maps, and the documents. Until then,
// [Planner.OpenBlob] gives out their unsigned files, which the caller must keep in the blob store.
func (s *Stages) Await(ctx context.Context, name string, maps []image.TorrentMap, documents [][]byte) error {
	st, leave := s.join(name)
	defer leave()
	s.setMaps(st, maps)
	defer s.setMaps(st, nil)
	var images []api.KeptImage
	for _, m := range maps {
		images = append(images, releaseImages(m, "")...)
	}
	for _, document := range documents {
		images = append(images, registrykeeper.DocumentImage(document))
	}
	select {
	case st.images <- images:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	select {
	case <-st.pushed:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Next lets the publish go on if req says so, and returns the next images for which it waits.
func (s *Stages) Next(ctx context.Context, req api.StagedRequest) (api.Staged, error) {
	st, leave := s.join(req.Stage)
	defer leave()
	if req.Pushed {
		select {
		case st.pushed <- struct{}{}:
		case <-ctx.Done():
			return api.Staged{}, context.Cause(ctx)
		}
	}
	select {
	case images := <-st.images:
		return api.Staged{Images: images}, nil
	case <-ctx.Done():
		return api.Staged{}, context.Cause(ctx)
	}
}

func (s *Stages) setMaps(st *stage, maps []image.TorrentMap) {
	s.mu.Lock()
	defer s.mu.Unlock()
	st.maps = maps
}

// has reports whether a publish waits for the upload of blob d.
func (s *Stages) has(d digest.Digest) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, st := range s.byName {
		for _, m := range st.maps {
			if slices.ContainsFunc(m.Blobs, func(b image.TorrentBlob) bool { return b.Digest == d }) {
				return true
			}
		}
	}
	return false
}
