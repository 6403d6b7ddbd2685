package trustpolicy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// VerifyImage checks whether an image may be used. A name resolves to a known release, or else to an image in the
// Docker Engine. Sharing an upstream image counts as neither signing nor releasing it.
func (vf *Verifier) VerifyImage(ctx context.Context, req api.VerifyRequest, report func(api.Progress)) (api.Verified, error) {
	v, err := vf.verifyWithOwners(ctx, req, report)
	if err == nil && v.Verdict.Accepted {
		v.SignedBy = vf.deps.Approver.SignedBy(ctx, v.Ref, digest.Digest(v.Digest))
	}
	return v, err
}

// verifyWithOwners is verify, followed by what the owner of the image's namespace and its sharers say.
func (vf *Verifier) verifyWithOwners(ctx context.Context, req api.VerifyRequest, report func(api.Progress)) (api.Verified, error) {
	v, img, err := vf.verify(ctx, req, report)
	if !req.Quick && ctx.Err() == nil {
		v, err = vf.withNamespace(ctx, req.Target, img, v, err)
	}
	if img != nil && err == nil {
		v.Copy = img.copyName(req.Target)
	}
	if v.Author != "" || ctx.Err() != nil || IsSource(req.Target) {
		return v, err
	}
	var same []digest.Digest
	if img != nil && err != nil {
		same = vf.equivalentDigests(ctx, *img)
	}
	return vf.withSharers(ctx, req.Target, same, v, err)
}

// copyName says which copy of the image was hashed, for [api.Verified.Copy]: "docker", "node", or source itself if that
// names a file or registry. Otherwise it returns "".
func (img Image) copyName(source string) string {
	switch {
	case img.ID != "":
		return copyDocker
	case strings.HasPrefix(source, "blobs:"):
		return copyNode
	case IsSource(source):
		return source
	}
	return ""
}

// verify checks req.Target as a release, or else hashes it as an image. It also returns the hashed image, if any.
func (vf *Verifier) verify(ctx context.Context, req api.VerifyRequest, report func(api.Progress)) (v api.Verified, _ *Image, err error) {
	report = transfers.Reporter(report)
	var unreleased error
	if !IsSource(req.Target) {
		v, err := vf.VerifyRelease(ctx, req, report)
		if err == nil || vf.deps.ImageReader == nil || metainfo.IsMagnet(req.Target) || ctx.Err() != nil || !api.IsNoRelease(err) {
			return v, nil, err
		}
		unreleased = err
	}
	if vf.deps.ImageReader == nil {
		return api.Verified{}, nil, api.ErrOffline
	}
	img, err := vf.deps.ImageReader.Read(ctx, req.Target, req.Insecure, func(item string, done, total int64) {
		report(api.Progress{Step: "verify", Item: item, Done: done, Total: total})
	})
	d, isDigest := image.MeantDigest(req.Target)
	switch {
	case err != nil && isDigest && (api.IsNotFound(err) || errors.Is(err, api.ErrNoEngine)):
		img = Image{Root: d} // no local content: check the digest alone
	case err != nil && unreleased != nil && (!errors.Is(unreleased, api.ErrBadRequest) || strings.Contains(req.Target, "/")):
		return api.Verified{}, nil, unreleased
	case err != nil:
		return api.Verified{}, nil, err
	case img.Unread != nil:
		return api.Verified{}, nil, img.Unread
	}
	f, err := vf.evaluate(ctx, img)
	if err != nil {
		return api.Verified{}, nil, err
	}
	if len(f.Verdict.Reasons) == 0 {
		return api.Verified{}, &img, fmt.Errorf("%w: %s: %s", api.ErrNotFound, img.displayName(), f.reason)
	}
	if img.ID == "" && !img.InFile && len(img.Configs) == 0 {
		f.Local = false
	}
	return f.Verified, &img, nil
}

// IsSource reports whether target starts with a transport, such as docker-daemon: or oci:.
func IsSource(target string) bool {
	kind, _, ok := strings.Cut(target, ":")
	switch kind {
	case "docker-daemon", "oci", "docker-archive", "oci-archive", "docker", "blobs":
		return ok && !isTag(target)
	}
	return false
}

// isTag reports whether target is a tag of the image named docker, such as docker:24, rather than a docker:// source.
func isTag(target string) bool {
	kind, rest, _ := strings.Cut(target, ":")
	return kind == "docker" && !strings.HasPrefix(rest, "//")
}

// maxParallelVerifies limits the images that are evaluated concurrently while hashing continues.
const maxParallelVerifies = 8

// VerifyAll verifies every image in the Docker Engine, and returns the results worst first.
func (vf *Verifier) VerifyAll(ctx context.Context, report func(api.Progress)) (api.CheckedAll, error) {
	report = transfers.Reporter(report)
	if vf.deps.ImageReader == nil {
		return api.CheckedAll{}, api.ErrOffline
	}
	var wg sync.WaitGroup
	var mu sync.Mutex
	slots := make(chan struct{}, maxParallelVerifies)
	all := api.CheckedAll{Images: []api.Checked{}}
	err := vf.deps.ImageReader.ReadEngine(ctx, func(done, total int64) {
		report(api.Progress{Step: "verify", Item: "images", Done: done, Total: total})
	}, func(img Image) {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			f, err := vf.evaluate(ctx, img)
			if err != nil {
				f.state, f.reason = Unread, err.Error()
			}
			one := api.Checked{ID: img.ID, Names: img.Names, State: f.state, Why: f.reason, Author: f.Author}
			if f.Author != "" {
				one.Ref = f.Ref
			}
			if one.Names == nil {
				one.Names = []string{}
			}
			mu.Lock()
			defer mu.Unlock()
			all.Images = append(all.Images, one)
		})
	})
	wg.Wait()
	slices.SortFunc(all.Images, func(a, b api.Checked) int {
		return cmp.Or(slices.Index(statesBySeverity, b.State)-slices.Index(statesBySeverity, a.State),
			slices.Compare(a.Names, b.Names), cmp.Compare(a.ID, b.ID))
	})
	if err == nil {
		err = context.Cause(ctx)
	}
	return all, err
}
