package transport

import (
	"context"
	"errors"
	"os"
	"testing"
)

// unreadableDisk opens files whose reads fail.
type unreadableDisk struct{ Disk }

func (d unreadableDisk) Open(ctx context.Context, path string) (*os.File, error) {
	f, err := d.Disk.Open(ctx, path)
	if err != nil {
		return nil, err
	}
	return f, f.Close()
}

func TestOpenTreeReturnsReadError(t *testing.T) {
	ctx := On(t.Context(), unreadableDisk{DiskOf(t.Context())})
	if _, _, err := openTree(ctx, "referrers.go", nil); !errors.Is(err, os.ErrClosed) {
		t.Errorf("openTree: %v", err)
	}
}
