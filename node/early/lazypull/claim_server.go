package lazypull

import (
	"errors"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/image/layerindex"
)

// claimTimeout is how long a member waits for the index of a layer before it answers that it has none yet.
const claimTimeout = 2 * time.Second

// beginClaim starts indexing for the request q, and returns a function that waits for the response. So the timeouts of
// pipelined requests run together. If the layer is not indexed in time, the work goes on for the next request.
func (ss *serverStream) beginClaim(q request) reply {
	s := ss.starter
	if err := ss.checkClaimable(q); err != nil {
		return func() ([]byte, error) { return refuse(err) }
	}
	deadline, job := time.Now().Add(claimTimeout), s.startIndexing(q.digest)
	return func() ([]byte, error) {
		c, err := job.await(deadline)
		switch {
		case !ss.mayServe(q.digest): // the peer may have delayed this response
			return nil, api.ErrNotFound
		case err != nil:
			return refuse(err)
		}
		return c.sign(s.deps.Key)
	}
}

// checkClaimable returns an error unless q may get a claim. Only a peer that may read the layer gets a refusal.
func (ss *serverStream) checkClaimable(q request) error {
	s := ss.starter
	switch {
	case s.deps.Pause.Active():
		return api.ErrPaused
	case !s.cfg.Site && s.deps.Site.MayServeMember(ss.to, q.digest):
		return errSiteOff
	case !ss.mayServe(q.digest):
		return api.ErrNotFound
	case !s.cfg.Site:
		return errSiteOff
	}
	_, _, err := ss.formatOf(q.digest)
	return err
}

func refuse(err error) ([]byte, error) {
	if why, ok := errors.AsType[refusal](err); ok {
		return []byte{byte(why)}, nil
	}
	return nil, err
}

// An indexJob makes the claim about one layer. Its other fields are valid once done is closed.
type indexJob struct {
	done  chan struct{}
	claim claim
	err   error
}

// startIndexing returns the running job for a stored layer, or starts one.
func (s *Starter) startIndexing(layer digest.Digest) *indexJob {
	job := &indexJob{done: make(chan struct{})}
	if running, ok := s.server.indexing.LoadOrStore(layer, job); ok {
		return running.(*indexJob)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.spawn(func() {
		defer close(job.done)
		defer s.server.indexing.Delete(layer)
		t, err := s.tarOf(s.ctx, layer)
		if job.err = err; err != nil {
			s.log.Debug("cannot index a layer", "digest", layer, "err", err)
			return
		}
		job.claim = claimAbout(layer, t)
	})
	return job
}

// await returns the claim or a refusal. A finished job counts even after the deadline.
func (j *indexJob) await(deadline time.Time) (claim, error) {
	select {
	case <-j.done:
	case <-time.After(time.Until(deadline)):
	}
	select {
	case <-j.done:
	default:
		return claim{}, errStillIndexing
	}
	switch {
	case j.err == nil:
		return j.claim, nil
	case errors.Is(j.err, layerindex.ErrUnmountable):
		return claim{}, errUnmountable
	case isFull(j.err):
		return claim{}, errNoSpaceForCopy
	}
	return claim{}, errIndexFailed
}

// indexArrivals indexes the layers that this node caches while they arrive, one at a time. It leaves out those that
// start early; see adoptMetadata.
func (s *Starter) indexArrivals() {
	for {
		select {
		case <-s.ctx.Done():
			return
		case d := <-s.deps.Upstream.Arrivals():
			if err := s.indexArrival(d); err != nil {
				s.log.Debug("cannot index a layer", "digest", d.Digest, "err", err)
			}
		}
	}
}

func (s *Starter) indexArrival(d image.Descriptor) error {
	if !image.IsLayer(d.MediaType) || s.isMounted(d.Digest) {
		return nil
	}
	r, err := s.deps.Upstream.OpenArrival(s.ctx, d)
	if err != nil {
		return err
	}
	defer r.Close()
	_, err = s.deps.Indexer.TarFrom(s.ctx, d.Digest, d.Size, r)
	return err
}

func (s *Starter) isMounted(blob digest.Digest) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.layers {
		if blobOf(l.Mount) == blob {
			return true
		}
	}
	return false
}
