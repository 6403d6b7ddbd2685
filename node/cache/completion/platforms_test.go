package completion

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

func TestPulledPlatforms(t *testing.T) {
	t.Parallel()
	platform := func(name digest.Digest, arch string) storedPlatform {
		m := image.Descriptor{Digest: name, Platform: &ocispec.Platform{OS: "linux", Architecture: arch}}
		return storedPlatform{m, name + "-config", []digest.Digest{"shared", name + "-layer"}}
	}
	all := []storedPlatform{platform("other", "sparc"), platform("own", runtime.GOARCH)}
	for _, test := range []struct{ agent, read, want string }{
		{"containerd/v2.1.0", "", "[own]"},
		{"docker/28.5.0 containerd-client/2.1.4", "", "[own]"},
		{"containerd/v2.1.0", "own-config other-config", "[own]"},
		{"containerd/v2.1.0", "own-config other-config shared other-layer", "[other]"},
		{"docker/28.5.0", "own-layer other-layer", "[other own]"},
		{"docker/28.5.0", "", "[]"},
		{"containers/5.30.0", "", "[]"},
		{"containers/5.30.0", "other-config", "[other]"},
	} {
		a := transfers.Activity{Read: map[digest.Digest]bool{}}
		for d := range strings.FieldsSeq(test.read) {
			a.Read[digest.Digest(d)] = true
		}
		if got := fmt.Sprint(pulled.Digests(pulledPlatforms(transfers.EngineOf(test.agent), all, a, nil))); got != test.want {
			t.Errorf("%+v: got %s", test, got)
		}
	}
	for _, agent := range []string{"", "skopeo/1.18.0", "Watchtower (Docker)", "Docker-Client/28.5.0", "diun/4.29"} {
		if transfers.EngineOf(agent) != transfers.NoEngine {
			t.Errorf("%q counts as an engine", agent)
		}
	}
}
