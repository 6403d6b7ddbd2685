package mirror

import (
	"runtime"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// An engine is a kind of client that stores images, and skips the layers that it has.
type engine int

const (
	noEngine engine = iota
	// containerdEngine resolves a name only to pull it, and requests nothing else if it has the image.
	containerdEngine
	// otherEngine also reads manifests to check for updates. Only a request for a blob shows that it pulls.
	otherEngine
)

// engineOf returns the kind of the client with this user agent.
func engineOf(agent string) engine {
	switch product, _, _ := strings.Cut(agent, "/"); {
	case product == "containerd", strings.Contains(agent, " containerd-client/"):
		return containerdEngine
	case slices.Contains([]string{"docker", "containers", "libpod", "cri-o", "Buildah"}, product):
		return otherEngine
	}
	return noEngine
}

// A storedPlatform is a manifest that the node has.
type storedPlatform struct {
	manifest image.Descriptor
	config   digest.Digest
	layers   []digest.Digest
}

// isNative reports whether a client on this machine would choose s.
func (s storedPlatform) isNative() bool {
	p := s.manifest.Platform
	return p == nil || p.OS == "linux" && p.Architecture == runtime.GOARCH
}

// pulledPlatforms returns those manifests of one image that a client has pulled. Requests for manifests and configs say
// little, because some clients read those of all platforms.
func pulledPlatforms(client engine, all []storedPlatform, a transfers.Activity) []image.Descriptor {
	users := map[digest.Digest]int{}
	for _, s := range all {
		for _, d := range slices.Compact(slices.Sorted(slices.Values(s.layers))) {
			users[d]++
		}
	}
	var byLayer, byConfig, native []image.Descriptor
	for _, s := range all {
		if slices.ContainsFunc(s.layers, func(d digest.Digest) bool { return a.Read[d] && users[d] == 1 }) {
			byLayer = append(byLayer, s.manifest)
		}
		if a.Read[s.config] {
			byConfig = append(byConfig, s.manifest)
		}
		if s.isNative() && native == nil {
			native = append(native, s.manifest)
		}
	}
	switch {
	case a.HasFailed, client != containerdEngine && len(a.Read) == 0:
		return nil
	case byLayer != nil:
		return byLayer
	case len(byConfig) == 1:
		return byConfig
	}
	return native
}
