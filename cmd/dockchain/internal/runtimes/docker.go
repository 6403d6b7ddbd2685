package runtimes

import (
	"context"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/node/early/mountpaths"
	"github.com/dockchains/dockchain/node/transport/engine"
)

// dockerSocket belongs to the system's Docker, which setup configures. The user's context may name another one.
const dockerSocket = "/var/run/docker.sock"

const infoTimeout = 20 * time.Second

// DockerDriver returns the storage driver that Docker is running with.
func DockerDriver(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, infoTimeout)
	defer cancel()
	return engine.StorageDriver(ctx, "unix://"+dockerSocket)
}

// pruneBuildCache empties the build cache that refers to the snapshotter's snapshots. Each driver has its own.
func pruneBuildCache(ctx context.Context) error {
	driver, err := DockerDriver(ctx)
	if err != nil {
		return err
	}
	if driver != mountpaths.SnapshotterName {
		return fmt.Errorf("clearing the build cache: Docker is running with the storage driver %s", driver)
	}
	return engine.PruneBuildCache(ctx, "unix://"+dockerSocket)
}
