// Package tilestest lets tests read tiled logs from a server or a folder, and verify them with fixed keys.
package tilestest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/ledger/tiles"
)

// HTTP is a [tiles.Fetcher] for a log that is served under the URL Prefix.
type HTTP struct {
	Prefix *url.URL
	Client *http.Client // sends the requests; nil means http.DefaultClient
}

// Fetch implements [tiles.Fetcher].
func (h HTTP) Fetch(ctx context.Context, path string, limit int64) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, h.Prefix.JoinPath(path).String(), nil)
	if err != nil {
		return nil, fmt.Errorf("fetching %s: %w", path, err)
	}
	client := h.Client
	if client == nil {
		client = http.DefaultClient
	}
	res, err := client.Do(req)
	if err != nil {
		return nil, fmt.Errorf("fetching %s: %w", path, err)
	}
	defer res.Body.Close()
	switch res.StatusCode {
	case http.StatusOK:
		return readAll(res.Body, path, limit)
	case http.StatusNotFound, http.StatusGone:
		return nil, fmt.Errorf("fetching %s: %w", path, fs.ErrNotExist)
	default:
		return nil, fmt.Errorf("fetching %s: status %d", path, res.StatusCode)
	}
}

// Dir is a [tiles.Fetcher] for a tiled log in a file system, such as one written by [tiles.Export].
type Dir struct{ FS fs.FS }

// Fetch implements [tiles.Fetcher].
func (d Dir) Fetch(ctx context.Context, path string, limit int64) ([]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	f, err := d.FS.Open(path)
	if err != nil {
		return nil, fmt.Errorf("fetching: %w", err)
	}
	defer f.Close()
	return readAll(f, path, limit)
}

var errTooLong = errors.New("the resource exceeds its size limit")

func readAll(r io.Reader, path string, limit int64) ([]byte, error) {
	b, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err != nil {
		return nil, fmt.Errorf("fetching %s: %w", path, err)
	}
	if int64(len(b)) > limit {
		return nil, fmt.Errorf("fetching %s: %w: %d bytes", path, errTooLong, limit)
	}
	return b, nil
}

// ByKeys returns a [tiles.Verify] that accepts checkpoints signed by one of keys. The key's name must equal the
// checkpoint's origin.
func ByKeys(keys ...note.Key) tiles.Verify {
	return func(signed []byte) (ledger.Checkpoint, error) {
		n, err := note.Parse(signed)
		if err != nil {
			return ledger.Checkpoint{}, fmt.Errorf("reading checkpoint: %w", err)
		}
		c, err := ledger.ParseCheckpointText(n.Text)
		if err != nil {
			return ledger.Checkpoint{}, fmt.Errorf("reading checkpoint: %w", err)
		}
		for _, k := range keys {
			if k.Name != c.Origin {
				continue
			}
			if _, ok, err := n.Find(k); ok || err != nil {
				return c, err
			}
		}
		return ledger.Checkpoint{}, fmt.Errorf("verifying checkpoint of %s: %w", c.Origin, ledger.ErrBadSignature)
	}
}
