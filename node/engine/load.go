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

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/transport"
)

const (
	maxLoadOutput  = 1 << 20
	maxLoadMessage = 500 // bytes of an Engine's message that are passed on
)

// Loading says how an image is put into the Engine.
type Loading struct {
	// Name is what docker images will show, "alice/debian:12"; it may be empty.
	Name string
	// Platform is the one to load; nil is the Engine's own, which the image must be for
	// then.
	Platform *ocispec.Platform
	// Yields tells whether another image that has the name gives it up. digests are those
	// by which the Engine knows that image: of its config, its manifest, or where it came
	// from. nil: every image does.
	Yields func(digests []digest.Digest) bool
	// Progress may be nil.
	Progress transport.Progress
}

// Load puts one platform of an image into the Engine and tells its id there.
// name is what docker images will show, "alice/debian:12"; it may be empty.
// A nil platform is the Engine's own, which the image must be for then.
func (e *Engine) Load(ctx context.Context, root image.Descriptor, name string, src transport.Source, platform *ocispec.Platform, p transport.Progress) (string, error) {
	return e.LoadAs(ctx, root, src, Loading{Name: name, Platform: platform, Progress: p})
}

// LoadAs is Load that asks before a name changes its image. Where that image keeps it,
// the error is ErrNameTaken, and nothing was loaded.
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
	manifest, config, err := e.selectManifest(ctx, root, l.Platform, src)
	if err != nil {
		return "", err
	}
	// The id is the config's digest, or the manifest's where the Engine keeps
	// images in containerd's store.
	ids := []digest.Digest{config.Digest, manifest.Digest}
	if err := e.checkNameFree(ctx, l, append(ids, root.Digest)); err != nil {
		return "", err
	}
	if err := e.send(ctx, manifest, l.Name, src, l.Progress); err != nil {
		return "", err
	}
	for _, id := range ids {
		if _, err := e.api.ImageInspect(ctx, id.String()); err != nil {
			continue
		}
		if l.Platform == nil {
			err = e.checkUnpacked(ctx, manifest.Digest)
		}
		return id.String(), err
	}
	return "", fmt.Errorf("the Engine does not have the image after loading it: %w", ErrRefused)
}

// checkNameFree sees that the name is free, or has this image, or one that gives it up.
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

// minUnpackCheckSize is the size from which an image that takes no room unpacked is not unpacked.
const minUnpackCheckSize = 1 << 20

// checkUnpacked asks whether containers can be made of an image for the Engine's own
// platform; others are not unpacked. Only Engines with containerd's store and API 1.48
// tell, and only there an image can be whose layers could not be unpacked.
func (e *Engine) checkUnpacked(ctx context.Context, manifest digest.Digest) error {
	got, err := e.api.ImageInspect(ctx, manifest.String(), client.ImageInspectWithManifests(true))
	if err != nil {
		return nil // it does not tell
	}
	for _, m := range got.Manifests {
		if m.ID == manifest.String() && m.ImageData != nil && m.ImageData.Size.Unpacked == 0 && m.Size.Content > minUnpackCheckSize {
			return fmt.Errorf("%w: it has the image, but did not unpack its layers", ErrRefused)
		}
	}
	return nil
}

// selectManifest finds the manifest to load, and its config.
func (e *Engine) selectManifest(ctx context.Context, root image.Descriptor, platform *ocispec.Platform, src transport.Source) (manifest, config image.Descriptor, err error) {
	if platform == nil {
		v, err := e.api.ServerVersion(ctx, client.ServerVersionOptions{})
		if err != nil {
			return manifest, config, err
		}
		platform = &ocispec.Platform{OS: v.Os, Architecture: v.Arch}
	}
	manifest, config, err = transport.Loadable(ctx, root, platform, src)
	if errors.Is(err, image.ErrNoPlatform) {
		// What is for no platform at all is no image of a container.
		if _, _, other := transport.Loadable(ctx, root, nil, src); errors.Is(other, image.ErrNoPlatform) || errors.Is(other, transport.ErrArtifact) {
			err = fmt.Errorf("%w: %w", transport.ErrArtifact, err)
		}
	}
	if errors.Is(err, transport.ErrArtifact) {
		err = fmt.Errorf("%w: %w", ErrRefused, err)
	}
	return manifest, config, err
}

// send streams the archive while it is being written.
func (e *Engine) send(ctx context.Context, manifest image.Descriptor, name string, src transport.Source, p transport.Progress) error {
	pr, pw := io.Pipe()
	written := make(chan error, 1)
	go func() {
		err := transport.WriteArchive(ctx, pw, manifest, name, nil, src, p)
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

// errEngineDone ends the writing when the Engine wants no more of the archive;
// it does not always read the zeros at the end.
var errEngineDone = errors.New("the Docker Engine stopped reading")

func (e *Engine) post(ctx context.Context, tar io.Reader) error {
	_, err := e.postWithOutput(ctx, tar)
	return err
}

// postWithOutput gives what the Engine says of the images, as "Loaded image: debian:12".
func (e *Engine) postWithOutput(ctx context.Context, tar io.Reader) (said []string, err error) {
	res, err := e.api.ImageLoad(ctx, tar, client.ImageLoadWithQuiet(true))
	if err != nil {
		return nil, err
	}
	err = loadResult(res, func(line string) { said = append(said, line) })
	return said, errors.Join(err, res.Close())
}

// LoadArchive puts the images of an archive into the Engine, under the names that they
// have there, as docker load does, and gives what the Engine says of them. write writes the
// archive, not compressed. Where it fails, the Engine has nothing of it, and the error is its.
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

// loadResult reads the messages that follow a status of 200. What went well is told as
// {"stream":"Loaded image: …\n"}, and what did not as {"errorDetail":{"message":…}}; but
// Docker with containerd's store, from 24 on, tells of layers that could not be unpacked
// as {"stream":"Error unpacking image …\n"}, after "Loaded image".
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
