package lazypull

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/pull"
)

// mountOwed answers the request for a layer that neither starts early nor is downloaded by containerd. The node then
// downloads it, and answers ErrDownloading until it can be mounted. The caller holds mu.
func (s *Starter) mountOwed(p *recentPull, l *layer) (api.Mount, error) {
	if _, isStarted := p.owed[l.Chain]; !isStarted {
		p.owed[l.Chain] = api.ErrDownloading
		s.spawn(func() {
			err := s.mendLayer(s.ctx, p.mountPlan, *l)
			s.mu.Lock()
			defer s.mu.Unlock()
			p.owed[l.Chain] = err
		})
	}
	switch known, err := s.layers[l.ID], p.owed[l.Chain]; {
	case errors.Is(err, api.ErrDownloading):
		return api.Mount{}, err
	case err != nil || known == nil:
		return api.Mount{}, errors.Join(errNoEarlyStart, err)
	default:
		return known.Mount, nil
	}
}

// mendLayer reads l as p's client would, and offers the verified layer to the mount service.
func (s *Starter) mendLayer(ctx context.Context, p *mountPlan, l layer) error {
	lease := s.deps.Blobs.NewLease()
	defer lease.Release()
	lease.Add(blobOf(l.Mount), l.diffID)
	content, err := s.deps.Pulls.Open(ctx, pull.Blob{Name: p.name, Digest: blobOf(l.Mount)}, pull.Options{Requester: p.who})
	if err != nil {
		return err
	}
	defer content.Close()
	if _, err := io.Copy(io.Discard, content); err != nil {
		return err
	}
	// Readers get the last byte before the file is synced and stored.
	storing, cancel := context.WithTimeout(ctx, prepareTimeout)
	defer cancel()
	for !s.hasBlob(blobOf(l.Mount), blobSizeOf(l.Mount)) && retry.Sleep(storing, 100*time.Millisecond) {
	}
	if err := s.describeLocal(ctx, &l); err != nil {
		return err
	}
	if err := s.verifyLayer(ctx, l.Mount); err != nil {
		return err
	}
	l.Whole = true
	return s.addMounts([]*layer{&l}, nil)
}
