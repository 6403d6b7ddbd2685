package world

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/opencontainers/go-digest"
)

// containerd writes ingestBuffer bytes at a time. commitTime stands for its sync on a slow disk.
const ingestBuffer, commitTime = 1 << 20, time.Second

// ingest downloads a blob into containerd's store (containerd 2.3, plugins/content/local).
func (s *session) ingest(ctx context.Context, d digest.Digest, size int64) error {
	root, ref := s.machine.Config.Storage.ContainerdContent, "k8s.io/1/layer-"+d.String()
	dir, blobs := filepath.Join(root, "ingest", digest.FromString(ref).Encoded()), filepath.Join(root, "blobs", "sha256")
	err := errors.Join(
		os.MkdirAll(dir, 0o755), os.MkdirAll(blobs, 0o755), os.WriteFile(filepath.Join(dir, "ref"), []byte(ref), 0o644),
	)
	if err != nil {
		return err
	}
	f, err := os.Create(filepath.Join(dir, "data"))
	if err != nil {
		return err
	}
	defer f.Close()
	res, err := s.request(ctx, http.MethodGet, "blobs/"+d.String(), "")
	if err != nil {
		return err
	}
	defer res.Body.Close()
	file := bufio.NewWriterSize(f, ingestBuffer)
	res.Body = io.NopCloser(io.TeeReader(res.Body, file))
	if err := errors.Join(s.readPart(res, d, 0, size), file.Flush()); err != nil {
		return err
	}
	time.Sleep(commitTime)
	return errors.Join(
		os.Chtimes(f.Name(), time.Time{}, time.Now()), // the kernel knows only real time
		os.Rename(f.Name(), filepath.Join(blobs, d.Encoded())),
		os.RemoveAll(dir),
	)
}
