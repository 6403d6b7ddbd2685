package engine

import (
	"context"

	"github.com/moby/moby/client"
)

// StorageDriver returns the storage driver of the Docker Engine at host, such as unix:///var/run/docker.sock.
func StorageDriver(ctx context.Context, host string) (string, error) {
	c, err := client.New(client.WithHost(host))
	if err != nil {
		return "", err
	}
	defer c.Close()
	res, err := c.Info(ctx, client.InfoOptions{})
	return res.Info.Driver, err
}

// PruneBuildCache empties the build cache of the Docker Engine at host.
func PruneBuildCache(ctx context.Context, host string) error {
	c, err := client.New(client.WithHost(host))
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = c.BuildCachePrune(ctx, client.BuildCachePruneOptions{All: true})
	return err
}
