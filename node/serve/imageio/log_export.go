package imageio

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/transport"
)

// checkpointFile names the file in an exported log's directory that holds the signed checkpoint, with the log's size.
const checkpointFile = "checkpoint"

// ExportLog writes the named log to dir, through the API client if it provides file access. Files of an earlier export
// are not written again.
func ExportLog(ctx context.Context, logs *authorlog.Reader, name, dir string) (res api.ExportedLog, err error) {
	if _, ok := httpapi.LentFiles(ctx); !ok {
		return logs.ExportLog(ctx, name, dir)
	}
	ctx = withClientFiles(ctx)
	added, err := os.MkdirTemp("", "dockchain-*")
	if err != nil {
		return res, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(added)) }()
	if err := copyCheckpoint(ctx, dir, added); err != nil {
		return res, err
	}
	if res, err = logs.ExportLog(ctx, name, added); err != nil {
		return res, err
	}
	res.Dir = dir
	return res, copyLog(ctx, added, dir)
}

// copyCheckpoint copies the checkpoint file of an exported author log from the directory from to the directory to. A
// missing file is not an error.
func copyCheckpoint(ctx context.Context, from, to string) error {
	d, err := transport.DiskOf(ctx).OpenDir(ctx, from, false)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer d.Close()
	f, err := d.Open(checkpointFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(f, 1<<20)) // a longer file is no checkpoint, and is refused later
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(to, checkpointFile), b, 0o600)
}

// copyLog copies an exported log from one directory to another. Like tiles.Export, it writes the checkpoint file last.
func copyLog(ctx context.Context, from, to string) error {
	d, err := transport.DiskOf(ctx).OpenDir(ctx, to, true)
	if err != nil {
		return err
	}
	defer d.Close()
	files := os.DirFS(from)
	one := func(name string) error {
		b, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		return d.Write(name, func(w io.Writer) error {
			_, err := w.Write(b)
			return err
		})
	}
	err = fs.WalkDir(files, ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || name == checkpointFile {
			return err
		}
		return one(name)
	})
	if err != nil {
		return err
	}
	return one(checkpointFile)
}
