package tiles

import (
	"context"
)

// Fetcher gets resources of a log by their paths.
type Fetcher interface {
	// Fetch returns the resource at path. It returns fs.ErrNotExist if there is none, and fails if it exceeds limit
	// bytes.
	Fetch(ctx context.Context, path string, limit int64) ([]byte, error)
}
