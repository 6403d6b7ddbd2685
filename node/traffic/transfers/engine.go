package transfers

import (
	"slices"
	"strings"
)

// An Engine is a kind of client that stores images, and skips the layers that it has.
type Engine int

const (
	// NoEngine is any other client.
	NoEngine Engine = iota
	// ContainerdEngine resolves a name only to pull it, and requests nothing else if it has the image.
	ContainerdEngine
	// OtherEngine also reads manifests to check for updates. Only a request for a blob shows that it pulls.
	OtherEngine
)

// EngineOf returns the kind of the client with this user agent.
func EngineOf(agent string) Engine {
	switch product, _, _ := strings.Cut(agent, "/"); {
	case product == "containerd", strings.Contains(agent, " containerd-client/"):
		return ContainerdEngine
	case slices.Contains([]string{"docker", "containers", "libpod", "cri-o", "Buildah"}, product):
		return OtherEngine
	}
	return NoEngine
}

// storesImages reports whether the client with this user agent may depend on an image of which it reads nothing.
// BuildKit does, but is no Engine: it also skips the layers of cached steps, so its pulls are not completed.
func storesImages(agent string) bool {
	return EngineOf(agent) != NoEngine || strings.HasPrefix(agent, "buildkit/")
}
