package stick

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/transport"
)

// export is the state of one call of Export.
type export struct {
	*Service
	timeout time.Duration
	report  func(api.Progress)
	lease   *blobs.Lease
	folder  *transport.TreeReader // what the export writes into; nil for a tar or a new folder

	logs   []ledger.AuthorID
	claims tagClaims
	result api.StickResult
}

// A bundle is a target with the releases that carry its attachments.
type bundle struct {
	images []Image
	result int // its index in Result.Images
}

// Export fetches the targets, and writes them to a stick. It goes on after an image that fails, and names it in the
// result. The logs travel in any case, because they may revoke that image.
func (s *Service) Export(ctx context.Context, req api.StickExportRequest, report func(api.Progress)) (api.StickResult, error) {
	kind, path, name := splitLocation(ctx, req.Export)
	if (kind != "oci" && kind != "oci-archive") || name != "" || !filepath.IsAbs(path) || len(req.Targets) > maxImages {
		return api.StickResult{}, fmt.Errorf("%w: a stick is oci:DIR or oci-archive:FILE, without a name, and has at most %d images",
			api.ErrBadRequest, maxImages)
	}
	e := &export{Service: s, timeout: req.Timeout, report: transfers.Reporter(report), lease: s.deps.Blobs.NewLease()}
	defer e.lease.Release()
	e.claims = tagClaims{}
	e.result = api.StickResult{Images: []api.StickImage{}, Logs: []api.StickLog{}}
	var since, present Contents
	var err error
	if req.Since != "" {
		if since, err = e.readEarlier(ctx, req.Since); err != nil {
			return api.StickResult{}, fmt.Errorf("reading the earlier stick %s: %w", req.Since, err)
		}
	}
	if kind == "oci" {
		if present, err = e.readPresent(ctx, path); err != nil {
			return api.StickResult{}, err
		}
		if tree, err := transport.OpenTree(ctx, path, nil); err == nil { // only a tar needs a place for blobs
			defer tree.Close()
			e.folder = tree
		}
	}
	for _, author := range slices.Concat([]ledger.AuthorID{s.deps.Founder()}, since.Logs, present.Logs) {
		e.addLog(ctx, author)
	}

	carried, size := e.carriedLayers(ctx, since, present), int64(0)
	labelled := digestsByLabel(since.Images)
	var bundles []bundle
	for _, t := range req.Targets {
		images, err := e.gather(ctx, t)
		if ctx.Err() != nil {
			return api.StickResult{}, context.Cause(ctx)
		}
		if _, isRefused := errors.AsType[*api.RejectedError](err); isRefused { // an endorser may have withdrawn
			e.addTrustedLogs(ctx)
		}
		if err != nil {
			e.result.Images = append(e.result.Images, api.StickImage{Ref: t.Name, StickFailure: failureOf(err)})
			continue
		}
		carried.omitFrom(&images[0])
		if replaced := labelled[images[0].tagName()]; replaced != nil {
			images[0].addReplaced(replaced)
			images[0].Since = since.identity()
		}
		r := s.describe(ctx, images[0], nil)
		r.Signatures += len(images) - 1
		size += r.Size - r.Omitted
		bundles, e.result.Images = append(bundles, bundle{images, len(e.result.Images)}), append(e.result.Images, r)
	}

	write := func(w transport.TreeWriter) error { return e.write(ctx, w, kind == "oci", bundles, present, since) }
	if kind == "oci" {
		isOwn := func(name string) bool {
			return name == "dockchain" || name == ContentsFile || name == ContentsFile+".part"
		}
		err = transport.WriteTreeDir(ctx, path, isOwn, progressOf("export", e.report), write)
	} else {
		err = transport.WriteTreeTar(ctx, path, size, progressOf("export", e.report), write)
	}
	if err != nil {
		return api.StickResult{}, fmt.Errorf("writing %s: %w", path, explainFull(err))
	}
	return e.result, nil
}

func (e *export) warn(format string, args ...any) {
	e.result.Warnings = append(e.result.Warnings, fmt.Sprintf(format, args...))
}

// explainFull hides ENOSPC, whose hint is about the node's own disk.
func explainFull(err error) error {
	if errors.Is(err, syscall.ENOSPC) {
		return fmt.Errorf("%w: %v", api.ErrStickFull, err)
	}
	return err
}

// readPresent returns the contents of the folder into which the export writes, which need not be a stick yet.
func (e *export) readPresent(ctx context.Context, path string) (Contents, error) {
	c, err := e.readEarlier(ctx, path)
	switch {
	case errors.Is(err, api.ErrOtherNetworksStick), errors.Is(err, errNewerFormat):
		return Contents{}, err
	case errors.Is(err, api.ErrStickDamaged):
		e.warn("the stick's %s was damaged, so it now has only the images and logs of this export. Repeat the earlier ones", ContentsFile)
	}
	return c, nil
}

// readEarlier returns the contents of the stick at path, which may also be a copy of its dockchain.json.
func (e *export) readEarlier(ctx context.Context, path string) (c Contents, err error) {
	if filepath.Ext(path) == ".json" {
		c, err = readContentsFile(ctx, path)
	} else {
		c, err = readContentsOf(ctx, path)
	}
	if err != nil {
		return Contents{}, err
	}
	return c, e.checkNetwork(c)
}

func readContentsFile(ctx context.Context, path string) (Contents, error) {
	f, err := transport.DiskOf(ctx).Open(ctx, path)
	if err != nil {
		return Contents{}, err
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(f, maxContentsSize))
	if err != nil {
		return Contents{}, err
	}
	return parseContents(b)
}

func readContentsOf(ctx context.Context, path string) (Contents, error) {
	scratch, err := transport.NewScratch() // for a compressed tar
	if err != nil {
		return Contents{}, err
	}
	defer scratch.Close()
	tree, err := transport.OpenTree(ctx, path, scratch)
	if err != nil {
		return Contents{}, err
	}
	defer tree.Close()
	c, err := readContents(tree)
	if isMissing(err) {
		err = fmt.Errorf("%w: it has no %s, so it was not written with --with-signatures", api.ErrBadRequest, ContentsFile)
	}
	return c, err
}

func (s *Service) checkNetwork(c Contents) error {
	if len(c.Logs) > 0 && c.Network != s.deps.Ledger.Network() {
		return fmt.Errorf("%w: %.60q, and this node is in %q", api.ErrOtherNetworksStick, c.Network, s.deps.Ledger.Network())
	}
	return nil
}

// write writes the stick. In a directory, an image that fails does not stop the others.
func (e *export) write(ctx context.Context, w transport.TreeWriter, isDir bool, bundles []bundle, present, since Contents) error {
	c := Contents{Format: format, Network: e.deps.Ledger.Network(), Written: e.deps.Clock.Now().UTC()}
	c.ID = cmp.Or(present.identity(), rand.Text())
	for _, author := range e.logs { // first, so that revocations fit on a stick that gets full
		isWritten, err := e.writeLog(ctx, w, author)
		if err != nil {
			return err
		}
		if isWritten || slices.Contains(present.Logs, author) {
			c.Logs = append(c.Logs, author)
		}
	}
	list := newImageList(slices.DeleteFunc(present.Images, func(img Image) bool { return e.isRefused(ctx, img) }))
	for _, b := range bundles {
		err := w.Blobs(ctx, e.deps.Blobs, blobsOf(b.images))
		if err != nil && (!isDir || ctx.Err() != nil) {
			return err
		}
		if err != nil {
			e.result.Images[b.result].StickFailure = failureOf(explainFull(err))
			continue
		}
		for _, img := range b.images {
			list.add(img)
		}
	}
	c.Images = list.withTags(e.claims)
	e.addWarnings(ctx, c, since)
	if err := c.validate(); err != nil {
		return fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	encoded, err := json.Marshal(c)
	if err != nil {
		return err
	}
	if len(encoded) > maxContentsSize {
		return fmt.Errorf("%w: %s would have more than %d bytes", image.ErrTooLarge, ContentsFile, maxContentsSize)
	}
	entries, runnable := e.indexOf(ctx, c.Images)
	isForeign := func(d image.Descriptor) bool { return !isOwnEntry(d) }
	writeIndex := func() error { return w.Index(ctx, e.deps.Blobs, entries, isForeign, runnable) }
	steps := []func() error{writeIndex, func() error { return w.File(ContentsFile, encoded) }}
	if !isDir {
		slices.Reverse(steps) // a tar that is cut short must not pass for one of docker save
	}
	if err := steps[0](); err != nil {
		return err
	}
	return steps[1]()
}

// blobsOf returns the blobs to write for images, the largest first.
func blobsOf(images []Image) (all []image.Descriptor) {
	isListed := map[digest.Digest]bool{}
	for _, img := range images {
		for _, b := range img.Blobs {
			if !b.Omitted && !isListed[b.Digest] {
				isListed[b.Digest] = true
				all = append(all, b.descriptor())
			}
		}
	}
	slices.SortStableFunc(all, func(a, b image.Descriptor) int { return int(min(max(b.Size-a.Size, -1), 1)) })
	return all
}

func (e *export) addWarnings(ctx context.Context, c, since Contents) {
	var tags []string
	isCarried, hasSecrets := map[digest.Digest]bool{}, e.deps.Founder() != ""
	for _, img := range slices.Concat(c.Images, since.Images) {
		isCarried[img.Root.Digest] = true
		if img.isRelease() {
			tags = append(tags, img.name())
		}
	}
	isTagged := map[string]bool{}
	for _, img := range c.Images {
		isTagged[img.name()+"@"+img.Root.Digest.String()] = true
	}
	for _, img := range c.Images {
		if _, isClaimed := e.claims[img.tagName()]; isClaimed && img.Tag == "" && !isTagged[img.line()] {
			e.warn("%s travels without its tag, because the stick has another image for that", img.line())
		}
	}
	has := func(r authorlog.Release) bool { return isCarried[r.Digest] }
	e.result.Warnings = append(e.result.Warnings, e.movedTags(ctx, tags, has)...)
	if hasSecrets || slices.ContainsFunc(c.Images, func(img Image) bool { return img.Private }) {
		e.warn("the stick has private images, and is not encrypted")
	}
}
