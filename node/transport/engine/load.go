package engine

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/jsonstream"
	"github.com/moby/moby/client"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/transport"
)

const (
	maxLoadOutput  = 1 << 20
	maxLoadMessage = 500 // maximum bytes of a Docker Engine message to pass on to the user
)

// Loading holds the options for loading an image into the Engine.
type Loading struct {
	// Name is what docker images will show, "alice/debian:12"; it may be empty.
	Name string
	// Platform is the platform to load. If nil, the image must support the Engine's own platform.
	Platform *ocispec.Platform
	// Yields is called if another image in the Engine already has Name, and reports whether the name may be moved to
	// the new image. digests are the other image's ID and repository digests. If Yields is nil, the name is always
	// moved.
	Yields func(digests []digest.Digest) bool
	// Progress receives updates while the image is sent to the Docker Engine. It may be nil.
	Progress transport.Progress
	// Index is the index that lists the image, if the image is one platform of a tag. It may be nil. The containerd
	// image store uses its digest as the image ID, as after docker pull.
	Index *image.Descriptor
}

// Load loads one platform of an image into the Engine, and returns the image ID. name, such as "alice/debian:12", is
// what docker images will show; it may be empty. If platform is nil, the image must support the Engine's own platform.
func (e *Engine) Load(
	ctx context.Context, root image.Descriptor, name string, src transport.Source, platform *ocispec.Platform,
	p transport.Progress,
) (string, error) {
	return e.LoadAs(ctx, root, src, Loading{Name: name, Platform: platform, Progress: p})
}

// LoadAs is like Load, but consults l.Yields before taking the name from another image. If that refuses, it loads
// nothing and returns ErrNameTaken.
func (e *Engine) LoadAs(ctx context.Context, root image.Descriptor, src transport.Source, l Loading) (string, error) {
	id, err := e.load(ctx, root, src, l)
	if err != nil {
		return "", fmt.Errorf("loading %s into the Docker Engine: %w", root.Digest, err)
	}
	return id, nil
}

func (e *Engine) load(ctx context.Context, root image.Descriptor, src transport.Source, l Loading) (string, error) {
	var err error
	if l.Name != "" {
		if l.Name, err = transport.DockerName(l.Name); err != nil {
			return "", err
		}
	}
	selected, config, err := e.selectManifest(ctx, root, l.Platform, src)
	if err != nil {
		return "", err
	}
	isContainerd := e.hasContainerdStore(ctx)
	img, err := e.blobsToLoad(ctx, selected, l.Index, isContainerd)
	if err != nil {
		return "", err
	}
	manifest := selected.manifest
	same := []digest.Digest{config.Digest, img.Root.Digest, manifest.Digest, root.Digest}
	if err := e.checkNameFree(ctx, l, same); err != nil {
		return "", err
	}
	archive, err := transport.NewSparseArchive(ctx, img, manifest, l.Name, src)
	if err != nil {
		return "", err
	}
	loaded, err := e.loadNeeded(ctx, archive, e.omissions(ctx, archive, l.Name, isContainerd), l.Progress)
	if err != nil {
		return "", err
	}
	if l.Platform == nil && loaded.isPacked { // only the Engine's own platform gets unpacked
		return loaded.id.String(), fmt.Errorf("%w: it has the image, but did not unpack its layers", ErrRefused)
	}
	return loaded.id.String(), nil
}

// loadNeeded loads a without the files in omit. If the Engine refuses that, or is left with an incomplete image, it
// sends the whole archive.
func (e *Engine) loadNeeded(
	ctx context.Context, a *transport.SparseArchive, omit transport.Omissions, p transport.Progress,
) (loadedImage, error) {
	var writeErr error
	err := e.send(ctx, func(w io.Writer) error {
		writeErr = a.Write(ctx, w, omit, p)
		return writeErr
	})
	var loaded loadedImage
	if err == nil {
		loaded, err = e.inspectLoaded(ctx, a)
	}
	isDone := err == nil && (loaded.isComplete || omit.BaseLayers == 0)
	isSourceFault := writeErr != nil && !errors.Is(writeErr, errEngineDone) && !errors.Is(writeErr, io.ErrClosedPipe)
	if isDone || isSourceFault || omit == (transport.Omissions{}) {
		return loaded, err
	}
	return e.loadNeeded(ctx, a, transport.Omissions{}, p)
}

// checkNameFree returns ErrNameTaken if the Engine has a different image under l.Name, and l.Yields does not allow
// replacing it. same holds the digests that identify the image being loaded.
func (e *Engine) checkNameFree(ctx context.Context, l Loading, same []digest.Digest) error {
	if l.Name == "" || l.Yields == nil {
		return nil
	}
	got, err := e.api.ImageInspect(ctx, l.Name)
	if errdefs.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("asking what %s is: %w", l.Name, err)
	}
	digests := []digest.Digest{digest.Digest(got.ID)}
	for _, from := range got.RepoDigests {
		if _, d, ok := strings.Cut(from, "@"); ok {
			digests = append(digests, digest.Digest(d))
		}
	}
	if slices.ContainsFunc(digests, func(d digest.Digest) bool { return slices.Contains(same, d) }) || l.Yields(digests) {
		return nil
	}
	return fmt.Errorf("%s is %.19s: %w", l.Name, got.ID, ErrNameTaken)
}

// minUnpackCheckSize is the image size, in bytes, above which an image cannot plausibly be empty. If the Engine
// reports an unpacked size of 0 for such an image, unpacking has failed.
const minUnpackCheckSize = 1 << 20

// A loadedImage is what the Engine has after it accepted an archive.
type loadedImage struct {
	id         digest.Digest
	isComplete bool // whether the Engine is known to have all its layers
	isPacked   bool // whether the Engine is known not to have unpacked them
}

// inspectLoaded asks the Engine for the image of a. Only the containerd image store accepts an archive with missing
// layers, or one that it fails to unpack. It reports both from API 1.48 on.
func (e *Engine) inspectLoaded(ctx context.Context, a *transport.SparseArchive) (loadedImage, error) {
	// The ID is the digest of the archive's root with the containerd image store, and otherwise the config's.
	got, err := e.api.ImageInspect(ctx, a.Root().String(), client.ImageInspectWithManifests(e.listsManifests()))
	if err != nil || got.ID != a.Root().String() {
		if _, err := e.api.ImageInspect(ctx, a.Config().String()); err != nil {
			return loadedImage{}, fmt.Errorf("the Engine does not have the image after loading it: %w", ErrRefused)
		}
		return loadedImage{id: a.Config(), isComplete: true}, nil
	}
	loaded := loadedImage{id: a.Root()}
	for _, m := range got.Manifests {
		if m.ID == a.Manifest().String() {
			loaded.isComplete = m.Available
			loaded.isPacked = m.ImageData != nil && m.ImageData.Size.Unpacked == 0 && m.Size.Content > minUnpackCheckSize
		}
	}
	return loaded, nil
}

// selectManifest finds the manifest and config for platform in the image root. A nil platform means the Docker
// Engine's own.
func (e *Engine) selectManifest(
	ctx context.Context, root image.Descriptor, platform *ocispec.Platform, src transport.Source,
) (s loadSelection, config image.Descriptor, err error) {
	if platform == nil {
		own, err := e.platform(ctx)
		if err != nil {
			return s, config, err
		}
		platform = &own
	}
	s = loadSelection{src: src, root: root, platform: *platform}
	s.manifest, config, err = transport.Loadable(ctx, root, platform, src)
	if errors.Is(err, image.ErrNoPlatform) {
		// Content with no platform at all is an artifact.
		if _, _, other := transport.Loadable(ctx, root, nil, src); errors.Is(other, image.ErrNoPlatform) || errors.Is(other, api.ErrArtifact) {
			err = fmt.Errorf("%w: %w", api.ErrArtifact, err)
		}
	}
	if errors.Is(err, api.ErrArtifact) {
		err = fmt.Errorf("%w: %w", ErrRefused, err)
	}
	return s, config, err
}

// send streams the archive that write produces to the Docker Engine.
func (e *Engine) send(ctx context.Context, write func(io.Writer) error) error {
	pr, pw := io.Pipe()
	written := make(chan error, 1)
	go func() {
		err := write(pw)
		pw.CloseWithError(err)
		written <- err
	}()
	loaded := e.post(ctx, pr)
	pr.CloseWithError(errEngineDone)
	err := <-written
	switch {
	case err != nil && !errors.Is(err, errEngineDone):
		return err
	case loaded != nil:
		return loaded
	}
	return nil
}

// errEngineDone stops the archive writer once the Engine has finished reading. The Engine does not always read the
// trailing zeros.
var errEngineDone = errors.New("the Docker Engine stopped reading")

func (e *Engine) post(ctx context.Context, tar io.Reader) error {
	_, err := e.postWithOutput(ctx, tar)
	return err
}

// postWithOutput sends an archive to the Engine and returns its output lines, such as "Loaded image: debian:12".
func (e *Engine) postWithOutput(ctx context.Context, tar io.Reader) (said []string, err error) {
	res, err := e.api.ImageLoad(ctx, tar, client.ImageLoadWithQuiet(true))
	if err != nil {
		return nil, err
	}
	err = loadResult(res, func(line string) { said = append(said, line) })
	return said, errors.Join(err, res.Close())
}

// LoadArchive loads the uncompressed archive that write produces, like docker load, and returns the Engine's output
// lines. If write fails, nothing is loaded and its error is returned.
func (e *Engine) LoadArchive(ctx context.Context, write func(io.Writer) error) (said []string, err error) {
	pr, pw := io.Pipe()
	written := make(chan error, 1)
	go func() {
		err := write(pw)
		pw.CloseWithError(err)
		written <- err
	}()
	said, loaded := e.postWithOutput(ctx, pr)
	pr.CloseWithError(errEngineDone)
	if err := <-written; err != nil && !errors.Is(err, errEngineDone) {
		return nil, err
	}
	if loaded != nil {
		return nil, fmt.Errorf("loading it into the Docker Engine: %w", loaded)
	}
	return said, nil
}

// loadResult parses the body of a load response with status 200, and passes each output line to tell. Success is
// {"stream":"Loaded image: …\n"}, and failure is {"errorDetail":{"message":…}}. But Docker 24 and later with the
// containerd image store report unpack failures as {"stream":"Error unpacking image …\n"}, after "Loaded image".
func loadResult(r io.Reader, tell func(line string)) error {
	dec := json.NewDecoder(io.LimitReader(r, maxLoadOutput))
	for {
		var m jsonstream.Message
		err := dec.Decode(&m)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("reading the Engine's answer: %w", err)
		}
		if m.Error != nil {
			return fmt.Errorf("%w: the Engine says %q", ErrRefused, clip(m.Error.Message))
		}
		for said := range strings.Lines(m.Stream) {
			if said = strings.TrimSpace(said); len(said) > 6 && strings.EqualFold(said[:6], "error ") {
				return fmt.Errorf("%w: the Engine says %q", ErrRefused, clip(said))
			}
			if said != "" {
				tell(said)
			}
		}
	}
}

func clip(s string) string {
	if len(s) > maxLoadMessage {
		return strings.ToValidUTF8(s[:maxLoadMessage], "") + "…"
	}
	return s
}
