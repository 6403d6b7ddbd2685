package stick

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/tiles"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/transport"
)

// copyJobs is how many blobs are hashed and stored at a time.
const copyJobs = 4

// importing is the state of one call of Import.
type importing struct {
	*Service
	req    api.StickImportRequest
	report func(api.Progress)
	lease  *blobs.Lease
	store  *seed.ImportStore
	tree   *transport.TreeReader
	result api.StickResult

	isChecked map[digest.Digest]bool // the omitted layers that are intact here
	isNamed   map[string]bool        // the stick's images, as NAME:TAG@DIGEST; of other registries only those named so
	isForeign bool                   // another tool has written the layout
}

// Import takes in the logs of a stick, and then pins its images. It goes on after an image or log that fails, and names
// it in the result. Repeating it completes the work.
func (s *Service) Import(ctx context.Context, req api.StickImportRequest, report func(api.Progress)) (api.StickResult, error) {
	_, path, selected := splitLocation(ctx, req.Source)
	if !filepath.IsAbs(path) {
		return api.StickResult{}, fmt.Errorf("%w: %q is not oci:DIR or oci-archive:FILE, with an absolute path", api.ErrBadRequest, req.Source)
	}
	im := &importing{Service: s, req: req, report: transfers.Reporter(report), lease: s.deps.Blobs.NewLease()}
	defer im.lease.Release()
	defer s.deps.Pins.Recheck()
	im.isChecked = map[digest.Digest]bool{}
	im.store = seed.NewImportStore(s.deps.Blobs, s.deps.Gates, s.deps.Tars, im.lease)
	im.result = api.StickResult{Images: []api.StickImage{}, Logs: []api.StickLog{}}
	var err error
	if im.tree, err = transport.OpenTree(ctx, path, im.store); err != nil {
		return api.StickResult{}, fmt.Errorf("reading %s: %w", path, api.SpaceError(err))
	}
	defer im.tree.Close()

	c, err := readContents(im.tree)
	switch {
	case isMissing(err):
		err = im.importForeign(ctx, path, selected)
	case err != nil:
	case selected != "" || req.As != "":
		err = fmt.Errorf("%w: a stick is imported whole, and its images keep their names", api.ErrBadRequest)
	default:
		err = im.importStick(ctx, c)
	}
	if err != nil {
		return api.StickResult{}, fmt.Errorf("reading %s: %w", path, err)
	}
	return im.result, context.Cause(ctx)
}

func (im *importing) importStick(ctx context.Context, c Contents) error {
	if err := im.checkNetwork(c); err != nil {
		return err
	}
	damaged := map[ledger.AuthorID]bool{}
	for _, author := range c.Logs {
		r := api.StickLog{Author: string(author), Name: im.deps.Catalog.NameOf(author)}
		var err error
		r.Entries, err = im.importLog(ctx, author, c.Written)
		r.StickFailure, damaged[author] = failureOf(err), err != nil
		im.result.Logs = append(im.result.Logs, r)
	}
	im.isNamed = map[string]bool{}
	for _, img := range c.Images {
		if img.isRelease() || img.Label != "" {
			im.isNamed[img.tagName()+"@"+img.Root.Digest.String()] = true
		}
		for _, b := range img.Blobs { // unpinning an old image must not free a layer that a later one has left out
			im.lease.Add(b.Digest)
		}
	}
	isIncomplete := map[string]bool{} // by tagName
	for _, img := range c.Images {
		if ctx.Err() != nil {
			return nil
		}
		var err error
		switch {
		case !img.isRelease():
			err = im.addUpstream(ctx, img)
		case damaged[img.Author]:
			err = fmt.Errorf("%w: its author's log could not be read, and may revoke it", api.ErrStickDamaged)
		default:
			err = im.importRelease(ctx, img)
		}
		if img.isRelease() && (err != nil || !img.isBeside()) {
			im.addResult(ctx, img, err)
		}
		if err != nil {
			isIncomplete[img.tagName()] = true
		}
	}
	if entries, _ := im.tree.Index(); slices.ContainsFunc(entries, func(d image.Descriptor) bool { return !isOwnEntry(d) }) {
		im.warn("the images that other tools have added to this stick were left out; put them into a layout of their own")
	}
	im.warnOfLogs(ctx, c) // while the replaced releases are still pinned
	return im.unpinReplaced(ctx, c, isIncomplete)
}

func (im *importing) warn(format string, args ...any) {
	im.result.Warnings = append(im.result.Warnings, fmt.Sprintf(format, args...))
}

// addResult adds the outcome for img, which has succeeded if err is nil.
func (im *importing) addResult(ctx context.Context, img Image, err error) {
	r := im.describe(ctx, img, err)
	if errors.Is(err, errOlder) {
		r.StickFailure, r.Older = api.StickFailure{}, true
	}
	im.result.Images = append(im.result.Images, r)
	if err != nil {
		return
	}
	if _, platforms := im.platformsOf(ctx, img); !runsHere(platforms) {
		im.warn("%s lacks this machine's platform, %s, in this import. It has only %s",
			r.Ref, ownPlatform, strings.Join(platformNames(platforms), ", "))
	}
}

// importLog takes in an author's log from a stick, and returns the number of entries that the stick has.
func (im *importing) importLog(ctx context.Context, author ledger.AuthorID, written time.Time) (uint64, error) {
	dir := logsDir + string(author) + "/"
	log, err := tiles.OpenAuthor(ctx, logFiles{im.tree, dir}, author)
	if err != nil {
		return 0, fmt.Errorf("%w: %v", api.ErrStickDamaged, err)
	}
	extras, err := readFile(im.tree, dir+extrasFile, authorlog.MaxExtras)
	if err != nil {
		return 0, fmt.Errorf("%w: %v", api.ErrStickDamaged, err)
	}
	checkpoint, _ := log.Checkpoint()
	return checkpoint.Size, im.deps.Syncer.Import(ctx, author, log, extras, written)
}

// logFiles implements tiles.Fetcher for a folder of a stick.
type logFiles struct {
	tree *transport.TreeReader
	dir  string
}

func (f logFiles) Fetch(_ context.Context, path string, limit int64) ([]byte, error) {
	return readFile(f.tree, f.dir+path, limit)
}

// warnOfLogs names what the imported logs have ended: pinned releases, and tags whose new releases are not here.
func (im *importing) warnOfLogs(ctx context.Context, c Contents) {
	for _, author := range c.Logs {
		if _, err := im.deps.Ledger.Fault(author); err == nil {
			im.warn("the log of %s is frozen, because it was misused; dockchain news says more", im.deps.Catalog.NameOf(author))
		}
	}
	var tags []string
	for _, pinned := range im.deps.Pins.Names() {
		author, name, _ := strings.Cut(pinned.Name, "/")
		if !slices.Contains(c.Logs, ledger.AuthorID(author)) {
			continue
		}
		img := Image{Author: ledger.AuthorID(author), Root: image.Descriptor{Digest: pinned.Digest}}
		img.Repo, img.Tag, _ = strings.Cut(name, ":")
		if _, err := im.findRelease(ctx, img); err != nil {
			im.warn("%s/%s is pinned, but no longer served: %v", im.deps.Catalog.NameOf(img.Author), name, err)
		}
		tags = append(tags, pinned.Name)
	}
	isListed := map[digest.Digest]bool{}
	for _, img := range c.Images {
		isListed[img.Root.Digest] = true
	}
	isHere := func(r authorlog.Release) bool { // or it has failed, with a message of its own
		return isListed[r.Digest] || im.deps.Inventory.HasComplete(r.Infohash)
	}
	im.result.Warnings = append(im.result.Warnings, im.movedTags(ctx, tags, isHere)...)
}

// copyBlobs stores the blobs that the stick has of img. Those that it has left out must be intact here, and isOpen must
// allow them.
func (im *importing) copyBlobs(ctx context.Context, img Image, isOpen func(Blob) bool) error {
	var missing int64
	for _, b := range img.Blobs {
		size, err := im.store.Stat(b.Digest)
		isHere := err == nil && size == b.Size
		if b.Omitted && (!isHere || !isOpen(b)) {
			return fmt.Errorf("%w: its layer %s is on an earlier stick; import that first", api.ErrStickDamaged, b.Digest)
		}
		if b.Omitted && !im.isChecked[b.Digest] {
			if err := im.deps.Blobs.Check(ctx, b.Digest); err != nil {
				return fmt.Errorf("%w: its layer %s is damaged on this node; import the earlier stick again, and then this one: %v",
					api.ErrStickDamaged, b.Digest, err)
			}
			im.isChecked[b.Digest] = true
		}
		if !isHere {
			missing += b.Size
		}
	}
	if err := im.store.Fits(ctx, missing); err != nil {
		return api.SpaceError(err)
	}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(copyJobs)
	for _, d := range blobsOf([]Image{img}) {
		g.Go(func() error { return im.copyBlob(ctx, Blob{Digest: d.Digest, Size: d.Size}) })
	}
	return g.Wait()
}

func (im *importing) copyBlob(ctx context.Context, b Blob) error {
	if f, err := im.store.Open(b.Digest); err == nil { // another image of this import has supplied it
		return f.Close()
	}
	f, err := im.tree.OpenBlob(b.descriptor())
	if err == nil {
		defer f.Close()
		progress := api.Progress{Step: "import", Item: b.Digest.String(), Total: b.Size}
		counted := io.TeeReader(f, transfers.ProgressWriter(func(n int64) {
			progress.Done += n
			im.report(progress)
		}))
		err = im.store.Put(ctx, b.Digest, b.Size, counted)
	}
	switch {
	case err == nil || ctx.Err() != nil:
		return err
	case api.IsFull(err):
		return api.SpaceError(err)
	case errors.Is(err, blobs.ErrDigestMismatch):
		err = api.ErrCorruptFile
	}
	return fmt.Errorf("%w: its file %s is missing or damaged: %v", api.ErrStickDamaged, b.Digest, err)
}
