package transport

import (
	"archive/tar"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"syscall"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/image"
)

// A TreeWriter writes an OCI layout with several images and further files, into a directory or as a tar.
type TreeWriter interface {
	// Blobs writes those of all that the layout lacks, and verifies them.
	Blobs(ctx context.Context, src Source, all []image.Descriptor) error
	// File writes a small file.
	File(name string, content []byte) error
	// Index writes index.json with these entries, whose annotations name them. A directory keeps its earlier entries
	// for which keep returns true. A tar also gets Docker's manifest.json for the entries in runnable, which maps their
	// digests to the manifest that Docker should load.
	Index(
		ctx context.Context, src Source, entries []image.Descriptor, keep func(image.Descriptor) bool,
		runnable map[digest.Digest]image.Descriptor,
	) error
}

// WriteTreeDir calls write with a TreeWriter for the directory dir, which it locks meanwhile. dir may have a layout
// already, and the files that isOwn accepts.
func WriteTreeDir(ctx context.Context, dir string, isOwn func(name string) bool, p Progress, write func(TreeWriter) error) (err error) {
	r, err := DiskOf(ctx).OpenDir(ctx, dir, true)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	if err := r.Lock(ctx); err != nil {
		return err
	}
	w := &dirWriter{path: dir, dir: r, meter: &meter{report: p}, verified: map[digest.Digest]bool{}}
	if w.earlier, err = readIndex(dirTree{r}); err != nil { // pulling a stick out can leave an empty index.json
		isLeftover := func(name string) bool { return name == indexFile || isOwn(name) }
		if err := checkOnlyPartials(r, isLeftover); err != nil {
			return err
		}
	}
	if err := writeFile(r, layoutFile, []byte(image.LayoutJSON)); err != nil {
		return err
	}
	return write(w)
}

type dirWriter struct {
	path     string
	dir      Dir
	meter    *meter
	earlier  []image.Descriptor // the entries of index.json
	verified map[digest.Digest]bool
}

func (w *dirWriter) File(name string, content []byte) error { return writeFile(w.dir, name, content) }

func (w *dirWriter) Blobs(ctx context.Context, src Source, all []image.Descriptor) error {
	todo := make(chan image.Descriptor, len(all))
	for _, d := range all {
		if !w.verified[d.Digest] {
			todo <- d
		}
	}
	close(todo)
	g, ctx := errgroup.WithContext(ctx)
	for range min(copyJobs, len(todo)) {
		g.Go(func() (err error) {
			r, err := DiskOf(ctx).OpenDir(ctx, w.path, true) // a Dir may write only one file at a time
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, r.Close()) }()
			for d := range todo {
				if err := exportBlob(ctx, r, src, d, w.meter); err != nil {
					return explainTooLarge(err)
				}
			}
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	for _, d := range all {
		w.verified[d.Digest] = true
	}
	return nil
}

func (w *dirWriter) Index(
	_ context.Context, _ Source, entries []image.Descriptor, keep func(image.Descriptor) bool, _ map[digest.Digest]image.Descriptor,
) error {
	kept := slices.DeleteFunc(slices.Clone(w.earlier), func(d image.Descriptor) bool { return !keep(d) })
	b, err := encodeIndex(append(kept, entries...))
	if err != nil {
		return err
	}
	return w.File(indexFile, b)
}

// encodeIndex returns an index.json. skopeo finds images by the annotation ref.name, which is normally just the tag. So
// an image whose tag is taken gets its full name there.
func encodeIndex(entries []image.Descriptor) ([]byte, error) {
	index := ocispec.Index{MediaType: ocispec.MediaTypeImageIndex, Manifests: []image.Descriptor{}}
	index.SchemaVersion = 2
	isTaken := map[string]bool{}
	for _, d := range entries {
		n := nameInLayout(d.Annotations)
		if n.full != "" && isTaken[n.ref] {
			d.Annotations[ocispec.AnnotationRefName] = n.short()
		}
		isTaken[n.ref] = true
		index.Manifests = append(index.Manifests, d)
	}
	return json.Marshal(index)
}

// WriteTreeTar calls write with a TreeWriter for the tar at path, which is compressed as its extension says. size is
// about how many bytes of blobs it will have. If write fails, an earlier file stays.
func WriteTreeTar(ctx context.Context, path string, size int64, p Progress, write func(TreeWriter) error) error {
	writeTar, err := CompressFor(path, func(out io.Writer) error {
		if err := checkFileSize(out, size); err != nil {
			return err
		}
		w := &tarWriter{archiveWriter{tar: tar.NewWriter(out), written: map[string]bool{}}, &meter{report: p}}
		if err := w.file(layoutFile, []byte(image.LayoutJSON)); err != nil {
			return err
		}
		if err := write(w); err != nil {
			return err
		}
		return w.tar.Close()
	})
	if err != nil {
		return err
	}
	return explainTooLarge(DiskOf(ctx).Write(ctx, path, writeTar))
}

type tarWriter struct {
	archiveWriter
	meter *meter
}

func (w *tarWriter) File(name string, content []byte) error { return w.file(name, content) }

func (w *tarWriter) Blobs(ctx context.Context, src Source, all []image.Descriptor) error {
	for _, d := range all {
		if err := w.blob(ctx, src, d, w.meter); err != nil {
			return err
		}
	}
	return nil
}

func (w *tarWriter) Index(
	ctx context.Context, src Source, entries []image.Descriptor, _ func(image.Descriptor) bool,
	runnable map[digest.Digest]image.Descriptor,
) error {
	items := []dockerItem{}
	for _, d := range entries {
		manifest, ok := runnable[d.Digest]
		if !ok {
			continue
		}
		n := nameInLayout(d.Annotations)
		if _, err := DockerName(n.full); err != nil {
			n = imageName{} // a name with a digest is no tag
		}
		docker, err := describeForDocker(ctx, manifest, n, nil, src, nil)
		if err == nil {
			err = docker.writeExtraLayers(ctx, &w.archiveWriter, src, w.meter)
		}
		if err != nil {
			return err
		}
		if docker != nil {
			items = append(items, docker.dockerItem)
		}
	}
	index, err := encodeIndex(entries)
	if err == nil {
		err = w.file(indexFile, index)
	}
	if err != nil || len(items) == 0 {
		return err
	}
	b, err := json.Marshal(items)
	if err != nil {
		return err
	}
	return w.file(archiveFile, b)
}

// maxFAT32File is the size of the largest file on FAT32.
const maxFAT32File = 1<<32 - 1

// checkFileSize returns syscall.EFBIG if w is an empty file that cannot grow to size bytes. It writes nothing: Linux
// refuses to seek beyond a file system's limit.
func checkFileSize(w io.Writer, size int64) error {
	f, ok := w.(io.Seeker)
	if !ok || size <= maxFAT32File {
		return nil
	}
	if _, err := f.Seek(size, io.SeekStart); errors.Is(err, syscall.EINVAL) {
		return &fs.PathError{Op: "writing", Path: fmt.Sprint(size, " bytes"), Err: syscall.EFBIG}
	} else if err != nil {
		return nil //nolint:nilerr // a pipe
	}
	_, err := f.Seek(0, io.SeekStart)
	return err
}

func explainTooLarge(err error) error {
	if errors.Is(err, syscall.EFBIG) {
		return fmt.Errorf("%w; FAT32 has no files of 4 GiB, so write a folder instead of a tar, or format the stick as exFAT", err)
	}
	return err
}
