package lazypull

import (
	"context"
	"fmt"
	"strings"
)

// A Client is a kind of registry client.
type Client int

// The clients that can start images early.
const (
	Podman     Client = iota
	OldPodman         // podman before version 5, or a program of unknown age that shares its storage
	Containerd        // containerd, or Docker with its image store
)

// ClientOf returns the client that sends a User-Agent header, or false if it cannot start images early.
func ClientOf(agent string) (Client, bool) {
	var major, minor int
	switch product, _, _ := strings.Cut(agent, "/"); {
	case product == "containerd", strings.Contains(agent, " containerd-client/"):
		return Containerd, true
	case product == "containers":
		_, _ = fmt.Sscanf(agent, "containers/%d.%d", &major, &minor) // the version of podman's image library
		if major > 5 || (major == 5 && minor >= 30) {
			return Podman, true
		}
		return OldPodman, true
	case product == "Buildah", product == "cri-o":
		return OldPodman, true
	}
	return 0, false
}

type clientKey struct{}

// WithClient returns a copy of ctx that carries c, for [Starter.Prepare]. The default is Podman.
func WithClient(ctx context.Context, c Client) context.Context {
	return context.WithValue(ctx, clientKey{}, c)
}

func clientFrom(ctx context.Context) Client {
	c, _ := ctx.Value(clientKey{}).(Client)
	return c
}
