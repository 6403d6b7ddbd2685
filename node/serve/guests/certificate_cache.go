package guests

import (
	"bytes"
	"context"
	"encoding/pem"
	"slices"

	"github.com/opencontainers/go-digest"
	"golang.org/x/crypto/acme/autocert"
)

// A checkedCache treats a damaged certificate or account key as missing, so that the node gets a new one. Each file
// begins with a line that has the digest of the rest, which PEM readers skip. Files of earlier versions lack it.
type checkedCache struct{ autocert.DirCache }

func (c checkedCache) Put(ctx context.Context, name string, data []byte) error {
	return c.DirCache.Put(ctx, name, slices.Concat([]byte(digest.FromBytes(data)+"\n"), data))
}

func (c checkedCache) Get(ctx context.Context, name string) ([]byte, error) {
	file, err := c.DirCache.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	if sum, data, _ := bytes.Cut(file, []byte("\n")); digest.Digest(sum) == digest.FromBytes(data) {
		return data, nil
	}
	if block, _ := pem.Decode(file); block != nil && bytes.HasPrefix(file, []byte("-----")) {
		return file, nil
	}
	return nil, autocert.ErrCacheMiss
}
