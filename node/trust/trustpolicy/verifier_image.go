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

	"github.com/dockchains/dockchain/node/api/errdefs"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// VerifyRequest asks to verify one image.
type VerifyRequest struct {
	Target   string `json:"target"`             // a release by its name or link, or an image as in a PublishRequest
	Insecure bool   `json:"insecure,omitempty"` // allows plain HTTP and unverified TLS for a docker:// target
	// Quick skips rehashing a release that is stored on this node, and relies on the check made at download.
	Quick bool `json:"quick,omitempty"`
}

// VerifyImage checks whether an image may be used. A name resolves to a known release, or else to an image in the
// Docker Engine. Sharing an upstream image counts as neither signing nor releasing it.
func (vf *Verifier) VerifyImage(ctx context.Context, req VerifyRequest, report func(transfers.Progress)) (Verified, error) {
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

// copyName says which copy of the image was hashed, for [Verified.Copy]: "docker", "node", or source itself if that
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
func (vf *Verifier) verify(ctx context.Context, req VerifyRequest, report func(transfers.Progress)) (v Verified, _ *Image, err error) {
	report = transfers.Reporter(report)
	var unreleased error
	if !IsSource(req.Target) {
		v, err := vf.VerifyRelease(ctx, req, report)
		if err == nil || vf.deps.ImageReader == nil || metainfo.IsMagnet(req.Target) || ctx.Err() != nil || !errdefs.IsNoRelease(err) {
			return v, nil, err
		}
		unreleased = err
	}
	if vf.deps.ImageReader == nil {
		return Verified{}, nil, errdefs.ErrOffline
	}
	img, err := vf.deps.ImageReader.Read(ctx, req.Target, req.Insecure, func(item string, done, total int64) {
		report(transfers.Progress{Step: "verify", Item: item, Done: done, Total: total})
	})
	d, isDigest := image.MeantDigest(req.Target)
	switch {
	case err != nil && isDigest && (errdefs.IsNotFound(err) || errors.Is(err, errdefs.ErrNoEngine)):
		img = Image{Root: d} // no local content: check the digest alone
	case err != nil && unreleased != nil && (!errors.Is(unreleased, errdefs.ErrBadRequest) || strings.Contains(req.Target, "/")):
		return Verified{}, nil, unreleased
	case err != nil:
		return Verified{}, nil, err
	case img.Unread != nil:
		return Verified{}, nil, img.Unread
	}
	f, err := vf.evaluate(ctx, img)
	if err != nil {
		return Verified{}, nil, err
	}
	if len(f.Verdict.Reasons) == 0 {
		return Verified{}, &img, fmt.Errorf("%w: %s: %s", errdefs.ErrNotFound, img.displayName(), f.reason)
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

// Checked is the verification result for one image in the Docker Engine.
type Checked struct {
	ID     digest.Digest `json:"id"`
	Names  []string      `json:"names"` // as shown by docker images; none: the image is dangling
	State  string        `json:"state"` // trusted, refused, unknown, altered or unread
	Why    string        `json:"why"`
	Ref    string        `json:"ref,omitempty"`    // the matching release, if any
	Author string        `json:"author,omitempty"` // author of the matching release
}

// CheckedAll lists the verification results for all images in the Docker Engine.
type CheckedAll struct {
	Images []Checked `json:"images"`
}

// maxParallelVerifies limits the images that are evaluated concurrently while hashing continues.
const maxParallelVerifies = 8

// VerifyAll verifies every image in the Docker Engine, and returns the results worst first.
func (vf *Verifier) VerifyAll(ctx context.Context, report func(transfers.Progress)) (CheckedAll, error) {
	report = transfers.Reporter(report)
	if vf.deps.ImageReader == nil {
		return CheckedAll{}, errdefs.ErrOffline
	}
	var wg sync.WaitGroup
	var mu sync.Mutex
	slots := make(chan struct{}, maxParallelVerifies)
	all := CheckedAll{Images: []Checked{}}
	err := vf.deps.ImageReader.ReadEngine(ctx, func(done, total int64) {
		report(transfers.Progress{Step: "verify", Item: "images", Done: done, Total: total})
	}, func(img Image) {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			f, err := vf.evaluate(ctx, img)
			if err != nil {
				f.state, f.reason = Unread, err.Error()
			}
			one := Checked{ID: img.ID, Names: img.Names, State: f.state, Why: f.reason, Author: f.Author}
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
	slices.SortFunc(all.Images, func(a, b Checked) int {
		return cmp.Or(slices.Index(statesBySeverity, b.State)-slices.Index(statesBySeverity, a.State),
			slices.Compare(a.Names, b.Names), cmp.Compare(a.ID, b.ID))
	})
	if err == nil {
		err = context.Cause(ctx)
	}
	return all, err
}
