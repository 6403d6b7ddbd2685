package news

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"
)

// DockerImage is one in the local Docker.
type DockerImage struct {
	ID             digest.Digest // of its configuration, or of its manifest
	Names, Origins []string      // NAME:TAG, and REPO@DIGEST
	Pulled         bool          // it came from a registry
}

const (
	// dockerTimeout is how long Docker may take to list its images, and dockerCacheTTL how long the list serves.
	dockerTimeout  = 5 * time.Second
	dockerCacheTTL = time.Minute
)

// dockerCache remembers what the local Docker has.
type dockerCache struct {
	list func(context.Context) ([]DockerImage, error) // nil: there is none
	log  *slog.Logger

	mu      sync.Mutex
	last    []DockerImage
	expires time.Time // until then
}

// images are those that there are. While Docker does not answer, they are those that it had last.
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
		d.log.Debug("the images of Docker are not known", "err", err)
	} else {
		d.last = all
	}
	d.expires = time.Now().Add(dockerCacheTTL)
	return d.last
}

// invalidate has Docker asked again.
func (d *dockerCache) invalidate() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.expires = time.Time{}
}
