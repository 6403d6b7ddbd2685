package stick

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/url"
	"slices"
	"strings"

	"github.com/distribution/reference"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/transport"
	"github.com/dockchains/dockchain/node/upstream"
)

// importForeign imports what another tool has written. If selected is not empty, it is the name of the only image to take.
func (im *importing) importForeign(ctx context.Context, path, selected string) error {
	im.isForeign = true
	isLayout, err := im.tree.IsLayout()
	if err != nil {
		return err
	}
	if !isLayout {
		return im.importSaved(ctx, path, selected)
	}
	layout, err := im.tree.Layout(ctx)
	if err != nil {
		return err
	}
	_, notSaved := im.tree.SavedNames() // Docker keeps our mark when it saves an image that it loaded from a stick
	if notSaved != nil && slices.ContainsFunc(layout.Entries(), isOwnEntry) {
		return fmt.Errorf("%w: it lacks %s", api.ErrStickDamaged, ContentsFile)
	}
	roots := slices.DeleteFunc(layout.Images(), func(d image.Descriptor) bool { return selected != "" && !hasName(d, selected) })
	if len(roots) == 0 {
		return api.ErrNoSuchImage
	}
	for _, root := range roots {
		img, err := nameImage(root, im.req.As, len(roots))
		if err == nil {
			err = im.listForeign(ctx, &img, layout, root)
		}
		if err != nil {
			ref := cmp.Or(root.Annotations[containerdName], root.Annotations[ocispec.AnnotationRefName], root.Digest.String())
			im.result.Images = append(im.result.Images, api.StickImage{Ref: printable(ref), StickFailure: failureOf(err)})
			continue
		}
		im.addUpstream(ctx, img)
	}
	return nil
}

func printable(name string) string { return strings.Trim(fmt.Sprintf("%.300q", name), `"`) }

// importSaved imports a tar of Docker before version 25, or a folder of skopeo's dir: format. They have no signatures.
func (im *importing) importSaved(ctx context.Context, path, selected string) error {
	names, err := im.tree.SavedNames()
	if errors.Is(err, transport.ErrAmbiguous) {
		return fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	if err != nil { // the transport reads other formats, or explains why not
		names = [][]string{nil}
	}
	for i, tags := range names {
		if len(tags) == 0 || im.req.As != "" {
			tags = []string{""}
		}
		for _, tag := range tags {
			if selected != "" && !isSameName(tag, selected) {
				continue
			}
			position := ""
			if len(names) > 1 {
				position = fmt.Sprint("@", i)
			}
			root, err := transport.ReadArchive(ctx, path, position, im.store, progressOf("import", im.report))
			if err != nil && len(names) == 1 {
				return err
			}
			var img Image
			if err == nil {
				root.Annotations = map[string]string{containerdName: tag}
				img, err = nameImage(root, im.req.As, len(names))
			}
			if err == nil {
				err = im.listForeign(ctx, &img, &transport.Layout{}, root)
			}
			if err != nil {
				im.result.Images = append(im.result.Images, api.StickImage{Ref: printable(cmp.Or(tag, fmt.Sprint("image ", i+1))), StickFailure: failureOf(err)})
				continue
			}
			im.addUpstream(ctx, img)
		}
	}
	if len(im.result.Images) == 0 {
		return api.ErrNoSuchImage
	}
	return nil
}

// document is an image.Getter for the layout, and for what an import of a tar has stored.
func (im *importing) document(_ context.Context, d image.Descriptor) ([]byte, error) {
	f, err := im.openBlob(d)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, image.MaxManifest+1))
}

func (im *importing) openBlob(d image.Descriptor) (io.ReadCloser, error) {
	if f, err := im.store.Open(d.Digest); err == nil {
		return f, nil
	}
	return im.tree.OpenBlob(d)
}

func hasName(d image.Descriptor, name string) bool {
	return d.Annotations[ocispec.AnnotationRefName] == name || d.Digest.String() == name || isSameName(d.Annotations[containerdName], name)
}

func isSameName(a, b string) bool {
	first, err := reference.ParseDockerRef(a)
	second, otherErr := reference.ParseDockerRef(b)
	return err == nil && otherErr == nil && first.String() == second.String()
}

// attachmentsOf returns what the layout attaches to subject, which is a manifest of the image with the entry root.
func attachmentsOf(layout *transport.Layout, root image.Descriptor, subject digest.Digest) (all []Attachment) {
	found := layout.Attached(root, subject)
	for _, d := range found.Referrers {
		all = append(all, Attachment{Root: plain(d)})
	}
	for _, tag := range slices.Sorted(maps.Keys(found.Tagged)) {
		all = append(all, Attachment{Root: found.Tagged[tag], Tag: tag})
	}
	return all
}

// nameImage returns the image for an entry of a layout that has count images. as is the name that the user gave, if any.
func nameImage(root image.Descriptor, as string, count int) (Image, error) {
	if as == "" && root.Annotations[image.AnnotationRelease] != "" {
		return Image{}, fmt.Errorf("%w: it is an author's release, but the file lacks the author's log. Export it again with "+
			"--with-signatures to keep it a release, or add --as HOST/REPO:TAG", api.ErrBadRequest)
	}
	name, tag := root.Annotations[containerdName], root.Annotations[ocispec.AnnotationRefName]
	if strings.ContainsAny(tag, "/:@") { // podman and hauler put the whole name there
		name, tag = cmp.Or(name, tag), ""
	}
	name = cmp.Or(as, withoutLocalRegistry(name))
	if name == "" {
		return Image{}, fmt.Errorf("%w: the file does not say which repository it is from; add --as HOST/REPO:TAG", api.ErrBadRequest)
	}
	named, err := reference.ParseNormalizedNamed(name)
	if err != nil {
		return Image{}, fmt.Errorf("%w: %.200q is no name of an image: %v", api.ErrBadRequest, name, err)
	}
	tagged, hasTag := named.(reference.Tagged)
	digested, hasDigest := named.(reference.Digested)
	switch {
	case hasDigest && digested.Digest() != root.Digest:
		return Image{}, fmt.Errorf("%w: the image in the file is %s", api.ErrBadRequest, root.Digest)
	case as != "" && count > 1 && (hasTag || tag == ""):
		return Image{}, fmt.Errorf("%w: the file has %d images; choose one as in oci:DIR:NAME", api.ErrBadRequest, count)
	case hasTag:
		tag = tagged.Tag()
	case hasDigest:
		tag = ""
	default:
		tag = cmp.Or(tag, image.DefaultTag)
	}
	img := Image{Repo: named.Name(), Tag: tag, Root: plain(root)}
	if err := img.validate(); err != nil {
		return Image{}, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	return img, nil
}

// withoutLocalRegistry returns HOST/REPO for localhost:5000/HOST/REPO, which is how clients pull it through a node.
func withoutLocalRegistry(name string) string {
	first, rest, _ := strings.Cut(name, "/")
	second, _, hasRepo := strings.Cut(rest, "/")
	host := (&url.URL{Host: first}).Hostname()
	isLocal := host == "localhost" || net.ParseIP(host).IsLoopback()
	if isLocal && hasRepo && upstream.IsHost(second) {
		return rest
	}
	return name
}

// listForeign adds the blobs and attachments of img, whose entry is root. Docker saves a whole index with only some of
// its platforms, so those without all their files are left out.
func (im *importing) listForeign(ctx context.Context, img *Image, layout *transport.Layout, root image.Descriptor) error {
	subjects, err := []image.Descriptor{img.Root}, error(nil)
	if image.IsIndex(root.MediaType) {
		subjects, err = im.listPlatforms(ctx, img)
	} else {
		err = im.listManifest(ctx, img, img.Root)
	}
	for i := 0; i < len(subjects) && err == nil; i++ {
		for _, a := range attachmentsOf(layout, root, subjects[i].Digest) {
			if slices.ContainsFunc(img.Attachments, a.equals) {
				continue
			}
			img.Attachments, subjects = append(img.Attachments, a), append(subjects, a.Root)
			err = cmp.Or(err, im.listManifest(ctx, img, a.Root), img.validate())
		}
	}
	return err
}

func (im *importing) listPlatforms(ctx context.Context, img *Image) (subjects []image.Descriptor, _ error) {
	b, err := im.document(ctx, img.Root)
	if err != nil {
		return nil, fmt.Errorf("%w: %v", api.ErrStickDamaged, err)
	}
	doc, err := image.Parse(img.Root.MediaType, b)
	if err != nil {
		return nil, err
	}
	img.addBlobs(image.Blob{Descriptor: img.Root})
	subjects = append(subjects, img.Root)
	for _, m := range doc.Manifests {
		err := im.listManifest(ctx, img, plain(m))
		switch {
		case err == nil:
			subjects = append(subjects, m)
		case !errors.Is(err, errAbsent), m.Platform == nil: // what names no platform travels whole
			return nil, err
		}
	}
	return subjects, nil
}

// errAbsent marks a file that is missing, as opposed to damaged.
var errAbsent = fmt.Errorf("%w: a file is missing", api.ErrStickDamaged)

// listManifest adds the blobs of a manifest to img, if the layout has them all.
func (im *importing) listManifest(ctx context.Context, img *Image, manifest image.Descriptor) error {
	walked, err := image.Walk(ctx, manifest, im.document)
	for i := 0; err == nil && i < len(walked.Blobs); i++ {
		var f io.ReadCloser
		if f, err = im.openBlob(walked.Blobs[i].Descriptor); err == nil {
			err = f.Close()
		}
	}
	switch {
	case isMissing(err):
		return fmt.Errorf("%w: %v", errAbsent, err)
	case err != nil:
		return fmt.Errorf("%w: %v", api.ErrStickDamaged, err)
	}
	img.addBlobs(walked.Blobs...)
	return nil
}
