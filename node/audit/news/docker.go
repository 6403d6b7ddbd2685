package news

import (
	"context"
	"log/slog"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/iolock"
)

// DockerImage is an image in the local Docker Engine.
type DockerImage struct {
	ID             digest.Digest // digest of the config or of the manifest
	Names, Origins []string      // the image's tags (NAME:TAG) and registry digests (REPO@DIGEST)
	Pulled         bool          // it came from a registry
}

const (
	// dockerTimeout limits listing Docker's images, and dockerCacheTTL is how long the list is cached.
	dockerTimeout  = 5 * time.Second
	dockerCacheTTL = time.Minute
)

// dockerCache caches the image list of the local Docker Engine.
type dockerCache struct {
	list func(context.Context) ([]DockerImage, error) // lists Docker's images; nil without Docker
	log  *slog.Logger

	mu      iolock.Lock
	last    []DockerImage
	expires time.Time // when the cached image list must be refreshed
}

// images returns Docker's images. If Docker does not respond, it returns the last known list.
func (d *dockerCache) images(ctx context.Context) []DockerImage {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.list == nil || time.Now().Before(d.expires) {
		return d.last
	}
	ctx, cancel := context.WithTimeout(ctx, dockerTimeout)
	defer cancel()
	all, err := d.list(ctx)
	if err != nil {
		d.log.Debug("cannot list Docker's images", "err", err)
	} else {
		d.last = all
	}
	d.expires = time.Now().Add(dockerCacheTTL)
	return d.last
}

// invalidate makes the next call to images query Docker.
func (d *dockerCache) invalidate() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.expires = time.Time{}
}
