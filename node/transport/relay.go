package transport

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/strictjson"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// Relayed is an archive that was sent to a Docker Engine, except for the tar trailer.
type Relayed struct {
	// Names are all image names in the archive, such as "debian:12".
	Names []string

	tar *tar.Writer
}

// End writes the tar trailer. The Engine creates no image until then.
func (a *Relayed) End() error { return a.tar.Close() }

// Relay copies an uncompressed archive from r to w, but withholds the tar trailer until [Relayed.End]. It repacks the
// files, so the receiver cannot see an earlier trailer or files that Relay did not see. Data after the trailer is read
// and discarded. Checking that the images are complete is left to the Engine.
func Relay(ctx context.Context, r io.Reader, w io.Writer) (*Relayed, error) {
	l := &relay{tar: tar.NewWriter(w), buffer: make([]byte, copyBuffer), documents: map[string][]byte{}}
	if err := l.copy(ctx, r); err != nil {
		return nil, fmt.Errorf("reading archive: %w", err)
	}
	names, err := l.names()
	if err != nil {
		return nil, fmt.Errorf("reading archive: %w", err)
	}
	return &Relayed{names, l.tar}, nil
}

type relay struct {
	tar       *tar.Writer
	buffer    []byte
	documents map[string][]byte // contents of the archive's files that list image names
	files     tarTree           // all files copied so far
	holes     int64
}

// namesImages reports whether name is one of the files that list an archive's image names.
func namesImages(name string) bool {
	return name == archiveFile || name == indexFile || name == legacyFile
}

func (l *relay) copy(ctx context.Context, r io.Reader) error {
	l.files = make(tarTree)
	tr := tar.NewReader(r)
	for n := 0; ; n++ {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		h, err := tr.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return badTar(ctx, err)
		}
		if n >= maxTarEntries {
			return fmt.Errorf("more than %d files: %w", maxTarEntries, image.ErrTooLarge)
		}
		if h.Typeflag == tar.TypeXGlobalHeader || isAppleDouble(h.Name) {
			continue
		}
		if err := l.header(h); err != nil {
			return err
		}
		if err := l.files.add(h, tr, l.copyFile); err != nil {
			return badTar(ctx, err)
		}
	}
	if err := l.files.checkLinks(); err != nil {
		return err
	}
	_, err := io.CopyBuffer(io.Discard, struct{ io.Reader }{r}, l.buffer)
	return err
}

// header validates h, and writes a copy with only the fields that the Engine needs.
func (l *relay) header(h *tar.Header) error {
	name, err := cleanName(h.Name)
	if err != nil {
		return err
	}
	plain := &tar.Header{Typeflag: h.Typeflag, Name: h.Name, Linkname: h.Linkname, Size: h.Size, Mode: h.Mode, ModTime: h.ModTime}
	switch h.Typeflag {
	case tar.TypeReg, tar.TypeCont, tar.TypeGNUSparse:
		plain.Typeflag, plain.Linkname = tar.TypeReg, ""
		if isSparse(h) {
			if l.holes += h.Size; l.holes > freeExpansion {
				return fmt.Errorf("sparse files of more than %d bytes: %w", freeExpansion, image.ErrTooLarge)
			}
		}
	case tar.TypeSymlink, tar.TypeLink:
		if namesImages(name) {
			return fmt.Errorf("%s is a link: %w", name, api.ErrBadArchive)
		}
	case tar.TypeDir:
	default:
		return fmt.Errorf("file %q is of type %q%s: %w", name, h.Typeflag, notSaved, api.ErrBadArchive)
	}
	return l.tar.WriteHeader(plain)
}

// copyFile copies a file, and keeps it in l.documents if it lists image names.
func (l *relay) copyFile(name string, h *tar.Header, tr io.Reader) (tarEntry, error) {
	if !namesImages(name) {
		_, err := io.CopyBuffer(struct{ io.Writer }{l.tar}, struct{ io.Reader }{tr}, l.buffer)
		return tarEntry{size: h.Size}, err
	}
	b, err := readDocument(tr, h.Size)
	if err != nil {
		return tarEntry{}, fmt.Errorf("reading %s: %w", name, err)
	}
	l.documents[name] = b
	_, err = l.tar.Write(b)
	return tarEntry{size: h.Size, content: func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(b)), nil }}, err
}

// names returns the sorted image names in l.documents.
func (l *relay) names() (all []string, err error) {
	if b, ok := l.documents[archiveFile]; ok {
		items, err := parseArchive(b)
		if err != nil {
			return nil, fmt.Errorf("reading %s: %w", archiveFile, err)
		}
		for _, it := range items {
			all = append(all, familiarNames(it.RepoTags)...)
		}
	}
	if b, ok := l.documents[indexFile]; ok {
		var index ocispec.Index
		if err := strictjson.Unmarshal(b, &index); err != nil {
			return nil, fmt.Errorf("reading %s: %w: %w", indexFile, api.ErrBadArchive, err)
		}
		for _, d := range index.Manifests {
			names := entryNames(d.Annotations)
			if ref := d.Annotations[ocispec.AnnotationRefName]; len(names) == 0 && ref != "" {
				names = []string{ref}
			}
			all = append(all, names...)
		}
	}
	if b, ok := l.documents[legacyFile]; ok {
		names, err := legacyNames(b)
		if err != nil {
			return nil, err
		}
		all = slices.AppendSeq(all, maps.Keys(names))
	}
	slices.Sort(all)
	return slices.Compact(all), nil
}
