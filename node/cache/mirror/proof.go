package mirror

import (
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// In this file, ref names a blob by its digest and by the repository through which it is requested.

const (
	// maxProofs limits the proofs that run at once, and proofLinger how long one continues without a waiting client.
	maxProofs   = 256
	proofLinger = time.Minute
	// commitWait is how long a proof waits for a download that has stored its blob, but not yet its origin.
	commitWait = time.Second
)

var (
	errNoSample      = errors.New("only a whole download can prove this blob")
	errProofMismatch = errors.New("the registry's data differs from the stored blob")
)

// MayRead reports whether who may read the stored blob d through ref's repository without any proof.
func (p *Puller) MayRead(ctx context.Context, who access.Requester, ref upstream.Ref, d digest.Digest) bool {
	return p.gate.Allows(ctx, who, ref.Repository(), d)
}

// openStored opens a layer or config that this node or containerd has. It first tries to prove the blob, if only
// containerd has it, or if its origins do not let who read it yet.
func (p *Puller) openStored(
	ctx context.Context, who access.Requester, ref upstream.Ref, blob image.Descriptor,
) (*os.File, error) {
	p.AwaitRecheck(ctx, who, ref.Repository(), blob.Digest, access.ReadBlob)
	if !p.HasLayer(blob) || p.gate.Decide(ctx, who, ref.Repository(), blob.Digest) == access.Prove {
		who = p.proveLayer(ctx, who, ref, blob)
		p.AwaitRecheck(ctx, who, ref.Repository(), blob.Digest, access.ReadBlob) // a member may have named an old mark
	}
	return p.gate.Open(ctx, who, ref.Repository(), blob.Digest)
}

// proveLayer tries to show that who may read a stored layer or config, the cheapest way first: a waiver or the
// registry's approval, then a sample, and then the origin that members have recorded. It returns who, with Approved or
// Waived set if it got either. The caller must still check access.
func (p *Puller) proveLayer(
	ctx context.Context, who access.Requester, ref upstream.Ref, blob image.Descriptor,
) access.Requester {
	p.awaitCommit(ctx, blob.Digest)
	isProven := func() bool { return p.HasLayer(blob) && p.MayRead(ctx, who, ref, blob.Digest) }
	if who = p.approveStored(ctx, who, ref, access.ReadBlob); isProven() {
		return who
	}
	err := api.ErrRegistryUnreachable
	if !p.isUnreachable(ref) {
		err = p.shareProof(ctx, who, ref, func(ctx context.Context) error { return p.proveBySample(ctx, who, ref, blob) })
	}
	if err != nil {
		p.log.Debug("a registry does not prove a stored blob", "ref", ref, "err", err)
	}
	if err != nil && !access.IsRefusal(err) && p.HasLayer(blob) {
		p.adoptMembersOrigin(ctx, who, ref, blob)
	}
	return p.approveStored(ctx, who, ref, access.ReadBlob)
}

// awaitCommit waits up to commitWait for a running download of d to end, and so to record the blob's origin.
func (p *Puller) awaitCommit(ctx context.Context, d digest.Digest) {
	ctx, cancel := context.WithTimeout(ctx, commitWait)
	defer cancel()
	if unlock, err := p.deps.Transfers.BlobLock.Lock(ctx, d.String()); err == nil {
		unlock()
	}
}

// shareProof runs prove and waits for its result. Concurrent callers with the same ref and credentials share one run.
func (p *Puller) shareProof(
	ctx context.Context, who access.Requester, ref upstream.Ref, prove func(context.Context) error,
) error {
	return p.awaitProof(ctx, access.RequestKey(who, ref), prove)
}

// awaitProof runs prove, or joins the running proof with this key, and waits for the result.
func (p *Puller) awaitProof(ctx context.Context, key string, prove func(context.Context) error) error {
	task, leave, err := p.startProof(key, prove)
	if err != nil {
		return err
	}
	defer leave()
	select {
	case <-task.Done:
		return task.Err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// startProof runs prove in the background, or joins the running proof with this key. The caller must call the returned
// function when it stops waiting. The proof then continues for up to proofLinger.
func (p *Puller) startProof(key string, prove func(context.Context) error) (*transfers.Task[any], func(), error) {
	return p.proofs.Join(key, func() any { return nil },
		func(ctx context.Context, _ *transfers.Task[any]) error { return prove(ctx) })
}

// approve tries to get access for who to a blob with these origins. It applies a waiver if one is due. It asks the
// registry to approve who's login only if that would change the decision. It returns who, with Waived or Approved set
// accordingly.
func (p *Puller) approve(
	ctx context.Context, who access.Requester, ref upstream.Ref, kind access.Kind, origins ...access.Origin,
) access.Requester {
	who = p.deps.Waivers.Apply(ctx, who, ref, origins...)
	if access.Decide(who, ref.Repository(), origins...) == access.Prove &&
		access.Decide(who.WithApproval(), ref.Repository(), origins...) == access.Allow &&
		p.deps.Client.HasCredentials(who, ref) {
		err := p.deps.Tags.Approve(ctx, who, ref, kind, p.deps.Waivers.IsDown(ref))
		who.Approved = err == nil
	}
	return who
}

// approveStored tries to get access for who to the stored blob ref.Digest, by a waiver or the registry's approval. It
// returns who, with Waived or Approved set accordingly. If the registry approves the node's own login, that is saved as
// a further origin, so that the blob stays readable in an outage.
func (p *Puller) approveStored(
	ctx context.Context, who access.Requester, ref upstream.Ref, kind access.Kind,
) access.Requester {
	origins := p.origins.Of(ref.Digest)
	now := p.approve(ctx, who, ref, kind, origins...)
	if o := loginOrigin(who, ref); now.Approved && !who.Approved && o.Scope == access.NodeLogin {
		p.addOrigin(ref.Digest, o)
	}
	return now
}

// loginOrigin returns the origin of bytes that ref's repository sends for who's credentials.
func loginOrigin(who access.Requester, ref upstream.Ref) access.Origin {
	o := access.Origin{Source: access.FromRegistry, Scope: access.NodeLogin, Repository: ref.Repository()}
	if who.Login.IsFor(o.Repository) {
		o.Scope = access.ClientLogin
	}
	return o
}

// proveBySample compares a sample from ref's registry with the layer or config that this node or containerd has, and
// adds an origin if they match. A blob that is too small for a sample is downloaded instead. It returns errNoSample if
// a sample cannot prove the blob, as with an uncompressed layer.
func (p *Puller) proveBySample(
	ctx context.Context, who access.Requester, ref upstream.Ref, blob image.Descriptor,
) error {
	ctx, cancel := context.WithTimeout(ctx, site.SampleTimeout)
	defer cancel()
	if who.IsOutsider() && isHub(ref) && p.isFromMirror(blob.Digest) && p.HasLayer(blob) { // Hub's word is enough
		origin, err := p.checkAtHub(ctx, ref)
		p.addOrigin(blob.Digest, origin)
		return err
	}
	if blob.Size < site.MinSampledSize {
		return p.proveByDownload(ctx, who, ref, blob)
	}
	f, size, ok := site.OpenForSample(p.deps.Layers, blob.Digest)
	if !ok {
		return errNoSample
	}
	defer f.Close()
	s, err := p.takeSample(ctx, who, ref, blob)
	if err != nil {
		return err
	}
	if size != blob.Size || !s.Matches(f, size) {
		return errProofMismatch
	}
	if !p.HasLayer(blob) {
		err = p.deps.Layers.Link(blob.Digest, size)
	}
	p.addOrigin(blob.Digest, s.Origin)
	return err
}

// proveByDownload reads all of a stored layer or config from ref's registry, which adds an origin.
func (p *Puller) proveByDownload(
	ctx context.Context, who access.Requester, ref upstream.Ref, blob image.Descriptor,
) error {
	r := &blobReader{blobRequest: blobRequest{puller: p, who: who, ref: ref, desc: blob}, ctx: ctx}
	_, err := io.Copy(io.Discard, r)
	return errors.Join(err, r.Close())
}

// confirmDocument tries to show that who may read a stored manifest or index. It never downloads the document, because
// registries count that as a pull. It returns who, with Approved or Waived set if it got either, and whether who may
// read the document now.
func (p *Puller) confirmDocument(ctx context.Context, who access.Requester, ref upstream.Ref) (access.Requester, bool) {
	if p.MayRead(ctx, who, ref, ref.Digest) {
		return who, true
	}
	if p.isUnreachable(ref) {
		who = p.deps.Waivers.Apply(ctx, who, ref, p.origins.Of(ref.Digest)...)
		return who, p.MayRead(ctx, who, ref, ref.Digest)
	}
	if who = p.approveStored(ctx, who, ref, access.ReadManifest); !who.Approved && !who.Waived {
		_ = p.confirmOpen(ctx, who, ref) // the download that follows reports the error
	}
	return who, p.MayRead(ctx, who, ref, ref.Digest)
}

// confirmOpen marks a stored manifest or index as public if its repository offers it without credentials. A registry
// could claim to have any digest, so its answer counts only if the repository has sent the document before, or if it is
// Docker Hub, whose users cannot make up answers. In other cases confirmOpen returns errNoSample.
func (p *Puller) confirmOpen(ctx context.Context, who access.Requester, ref upstream.Ref) error {
	hasSent := func(o access.Origin) bool { return o.IsConfirmed() && o.Repository == ref.Repository() }
	if !isHub(ref) && !slices.ContainsFunc(p.origins.Of(ref.Digest), hasSent) {
		return errNoSample
	}
	ctx, cancel := context.WithTimeout(upstream.Promptly(ctx), site.SampleTimeout)
	defer cancel()
	open, err := p.deps.Client.CheckOpen(ctx, who, ref)
	if err == nil {
		p.addOrigin(ref.Digest, open.Origin)
	}
	return err
}

// addOrigin adds o to the origins of the stored blob d, without waiting for the disk. An error is only logged.
func (p *Puller) addOrigin(d digest.Digest, o access.Origin) {
	if err := p.origins.AddUnsynced(d, o); err != nil {
		p.log.Warn("cannot save where a blob came from; it will need a proof after a restart", "err", err)
	}
}

// takeSample requests a sample of layer from ref's repository on behalf of who.
func (p *Puller) takeSample(
	ctx context.Context, who access.Requester, ref upstream.Ref, layer image.Descriptor,
) (*site.Sample, error) {
	if layer.Size < site.MinSampledSize {
		return nil, errNoSample
	}
	if p.isUnreachable(ref) {
		return nil, api.ErrRegistryUnreachable
	}
	return site.TakeSample(ctx, layer.Size, func(ctx context.Context, b []byte, off int64) (access.Origin, error) {
		body, origin, err := p.requestBlob(ctx, who, ref, layer.Digest, off, off+int64(len(b)))
		if err != nil {
			return origin, err
		}
		defer body.Close()
		n, err := io.ReadFull(body, b)
		p.countUpstream(ref, int64(n))
		return origin, err
	})
}
