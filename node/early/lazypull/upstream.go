package lazypull

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/traffic/blobfetch"
)

// No author has signed the pieces of an image from another registry. With Config.Site, a member of the site that has a
// layer signs them instead (claim.go).

const (
	// maxLookups limits the layers for which members are asked at once. They refuse too many requests from one peer.
	maxLookups = 8
	// gapTimeout is how long the node tries to get a layer that lies below early ones, and maxGapBytes how large such
	// layers may be together.
	gapTimeout  = 10 * time.Second
	maxGapBytes = 256 << 20
)

var errNoMember = errors.New("no member of the site has it")

// A candidate is a layer that containerd lacks.
type candidate struct {
	*layer
	layerSource
	isAllowed bool  // the registry lets the client read it
	err       error // why it is an ordinary layer
}

// chooseLayers returns those of p's given layers that can be mounted, and where to get them. It starts the download of
// the others, and sets p.omitted.
func (s *Starter) chooseLayers(ctx context.Context, p *mountPlan, layers []*layer) ([]*layer, sources, error) {
	switch {
	case !s.cfg.Site:
		return nil, nil, errors.New("it is from another registry, and storage.early_site is off")
	case !p.trustsSite:
		return nil, nil, errors.New("your rules need its signatures, which count only for the whole image")
	}
	all := s.findMembers(ctx, p, layers)
	s.collectClaims(ctx, all)
	if why := reasonFor(all); why != nil && s.missingBytes(mountable(all)) <= s.minMissing/16 {
		return nil, nil, why // such as an image that shares only the empty layer
	}
	s.fetchOrdinary(ctx, p, all)
	p.omitted = reasonFor(all)
	src := sources{}
	for _, c := range all {
		src[c.ID] = c.layerSource
	}
	return mountable(all), src, nil
}

func mountable(all []*candidate) (layers []*layer) {
	for _, c := range all {
		if c.err == nil {
			layers = append(layers, c.layer)
		}
	}
	return layers
}

// reasonFor returns why the largest of the ordinary layers is one, or nil if there is none.
func reasonFor(all []*candidate) error {
	all = slices.DeleteFunc(slices.Clone(all), func(c *candidate) bool { return c.err == nil })
	if len(all) == 0 {
		return nil
	}
	return slices.MaxFunc(all, func(a, b *candidate) int { return cmp.Compare(blobSizeOf(a.layer.Mount), blobSizeOf(b.layer.Mount)) }).err
}

func (s *Starter) findMembers(ctx context.Context, p *mountPlan, layers []*layer) []*candidate {
	all := make([]*candidate, len(layers))
	var wg sync.WaitGroup
	for i, l := range layers {
		wg.Go(func() {
			s.lookups <- struct{}{}
			defer func() { <-s.lookups }()
			members, err := s.deps.Upstream.MembersWith(ctx, p.who, p.name, blobOf(l.Mount))
			all[i] = &candidate{layer: l, isAllowed: err == nil, err: cmp.Or(err, context.Cause(ctx), errNoMember)}
			if err == nil {
				all[i].holders = members[:min(len(members), maxHolders)]
			}
		})
	}
	wg.Wait()
	return all
}

// A memberAnswer is what a member says about a layer.
type memberAnswer struct {
	claim, order []byte
	err          error
}

// collectClaims applies the first valid claim about each layer, and drops the holders that do not serve its pieces.
func (s *Starter) collectClaims(ctx context.Context, all []*candidate) {
	asked := map[peer.ID][]digest.Digest{}
	for _, c := range all {
		for _, member := range c.holders {
			asked[member] = append(asked[member], blobOf(c.layer.Mount))
		}
	}
	answers := map[peer.ID]map[digest.Digest]memberAnswer{}
	var wg sync.WaitGroup
	for member, blobs := range asked {
		said := map[digest.Digest]memberAnswer{}
		answers[member] = said
		wg.Go(func() { s.askMember(ctx, member, blobs, said) })
	}
	wg.Wait()

	for _, c := range all {
		members := c.holders
		c.holders = nil
		for _, member := range members {
			a := answers[member][blobOf(c.layer.Mount)]
			if c.err != nil {
				c.err = s.tryClaim(c.layer, member, a)
			}
			if c.err == nil && a.err == nil {
				c.holders = append(c.holders, member)
			}
			if len(a.order) > len(c.order) {
				c.order = a.order
			}
		}
	}
}

// askMember fills in a member's answers about blobs, in one round trip.
func (s *Starter) askMember(ctx context.Context, member peer.ID, blobs []digest.Digest, said map[digest.Digest]memberAnswer) {
	var requests []request
	for _, d := range blobs {
		said[d] = memberAnswer{err: errors.New("the member that has it does not answer")}
		requests = append(requests, requestClaim(d), request{kind: opOrder, digest: d})
	}
	ctx, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()
	stream, err := s.openStream(ctx, member)
	if err != nil {
		return
	}
	defer stream.Close()
	if stream.send(requests...) != nil {
		return
	}
	for _, d := range blobs {
		var a memberAnswer
		if a.claim, a.err = stream.receiveClaim(); errors.Is(a.err, errNotAvailable) {
			a.err = errors.New("no member has an index of it")
		}
		if a.order, err = stream.receive(maxOrderBytes); err != nil && !errors.Is(err, errNotAvailable) {
			return
		}
		said[d] = a
	}
}

// servingMembers returns members that serve the pieces of c.
func (s *Starter) servingMembers(ctx context.Context, c *pendingLayer) []peer.ID {
	who, _ := s.requesterOf(c)
	members, _ := s.deps.Upstream.MembersWithMounted(ctx, who, c.repo, blobOf(c.Mount)) // reads retry
	return slices.DeleteFunc(members[:min(len(members), maxHolders)], func(member peer.ID) bool {
		said := map[digest.Digest]memberAnswer{}
		s.askMember(ctx, member, []digest.Digest{blobOf(c.Mount)}, said)
		return said[blobOf(c.Mount)].err != nil
	})
}

func (s *Starter) tryClaim(l *layer, member peer.ID, a memberAnswer) error {
	if a.err != nil {
		return a.err
	}
	return s.tryDescribe(l, func(l *layer) error { return l.applyClaim(a.claim, member) })
}

// tryDescribe has fill describe the tar of l. It leaves l unchanged unless the result can be mounted.
func (s *Starter) tryDescribe(l *layer, fill func(*layer) error) error {
	described := *l
	if err := fill(&described); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.checkMountable(&described); err != nil {
		return err
	}
	*l = described
	return nil
}

// fetchOrdinary starts the download of the ordinary layers, for which the container waits.
//
// Together with the first layer that its snapshotter lacks, containerd downloads all above it. So where that costs more
// than the layer itself, fetchOrdinary waits for the layer, and makes it mountable.
func (s *Starter) fetchOrdinary(ctx context.Context, p *mountPlan, all []*candidate) {
	ctx, cancel := context.WithTimeout(ctx, gapTimeout)
	defer cancel()
	var wg sync.WaitGroup
	defer wg.Wait()
	var above, gaps int64
	for _, c := range slices.Backward(all) {
		if c.err == nil {
			above += blobSizeOf(c.layer.Mount)
		}
		if c.err == nil || !c.isAllowed {
			continue
		}
		cached := s.cacheFirst(p, blobOf(c.layer.Mount))
		if above <= blobSizeOf(c.layer.Mount) || gaps+blobSizeOf(c.layer.Mount) > maxGapBytes {
			continue
		}
		gaps += blobSizeOf(c.layer.Mount)
		wg.Go(func() {
			select {
			case <-ctx.Done():
			case err := <-cached:
				if err == nil { // another client's download may have brought a copy that this one may not read
					_, err = s.deps.Upstream.MembersWith(ctx, p.who, p.name, blobOf(c.layer.Mount))
				}
				if err == nil && s.tryDescribe(c.layer, func(l *layer) error { return s.describeLocal(ctx, l) }) == nil {
					c.err = nil
				}
			}
		})
	}
}

// cacheFirst downloads blob d of p, while the downloads of mounted layers yield.
func (s *Starter) cacheFirst(p *mountPlan, d digest.Digest) <-chan error {
	result := make(chan error, 1)
	s.mu.Lock()
	defer s.mu.Unlock()
	isMounted := s.pendingBlob(d) != nil // it would yield to itself
	s.spawn(func() {
		if !isMounted {
			defer s.deps.ReadPriority.BeginRead()()
		}
		ctx, cancel := context.WithTimeout(s.ctx, time.Minute) // then it continues for as long as containerd wants it
		defer cancel()
		result <- s.deps.Upstream.CacheBlob(ctx, p.who, p.name, d)
	})
	return result
}

// cacheLayers downloads the pending layers of st from members or the registry. All start at once, because the client's
// token may soon expire.
func (s *Starter) cacheLayers(ctx context.Context, st *lazyFetch) error {
	var g errgroup.Group
	for _, c := range st.pending {
		g.Go(func() error { return s.finishDownload(ctx, c) })
	}
	return g.Wait()
}

// downloaded returns how much of c's gzip file has arrived, and when it last grew.
func (s *Starter) downloaded(c *pendingLayer) (int64, time.Time) {
	if size, err := s.deps.Blobs.Stat(blobOf(c.Mount)); err == nil {
		return size, time.Now()
	}
	if info, err := os.Stat(s.deps.Blobs.Partial(blobOf(c.Mount))); err == nil {
		return blobfetch.Saved(s.deps.Blobs.Partial(blobOf(c.Mount)), blobSizeOf(c.Mount)).Len(), info.ModTime()
	}
	return 0, time.Time{}
}
