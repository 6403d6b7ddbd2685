package cache

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

func (x *team) setImmutable(pattern string, immutable bool) {
	x.t.Helper()
	req := api.PinRequest{Target: x.laptop.Author() + "/" + pattern, Follow: true, Immutable: &immutable}
	x.must(x.server.API().Pin(x.t.Context(), req, nil))
}

func (x *team) wantImmutable(err error, name string) {
	x.t.Helper()
	if !errors.Is(err, api.ErrImmutableTag) || !strings.Contains(err.Error(), name+" is immutable") {
		x.t.Errorf("got %v, want a refusal to overwrite %s", err, name)
	}
}

// Both offers find the tag free, so only the append can refuse the slower job.
func TestImmutableTagHasOneWinner(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		x.setImmutable("app:v*", true)
		slow, thaw := x.startStuck("app:v1", x.image(100))
		winner := x.publish(x.laptop, "app:v1", x.image(100))
		thaw()
		x.wantImmutable(slow.Wait().Err, "app:v1")
		index, err := x.server.Node.Primary().Ledger.Tagged(x.laptop.Node.Primary().Me.ID, "app", "v1")
		if err != nil || index != winner.Entry {
			t.Errorf("the tag is entry %d, %v, want %d", index, err, winner.Entry)
		}
	})
}

func TestImmutableTagAtGateway(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		gateway := x.gateway()
		x.setImmutable("acme/app:v*", true)
		crane, first := x.craneAt(gateway, "acme/app"), x.randomImage(100)
		x.must(nil, crane.push("v1", first))
		err := crane.push("v1", x.randomImage(100))
		x.wantError(err, "DENIED")
		x.wantError(err, "acme/app:v1 is immutable, and was released as "+x.digestOf(first))
		x.wantStatus(http.StatusOK, gateway, "GET", "acme/app/manifests/"+x.digestOf(first), acceptToPull)

		both := v1.ImageIndex(empty.Index)
		for _, arch := range []string{"amd64", "arm64"} {
			platform := v1.Descriptor{Platform: &v1.Platform{OS: "linux", Architecture: arch}}
			both = mutate.AppendManifests(both, mutate.IndexAddendum{Add: x.randomImage(100), Descriptor: platform})
		}
		x.must(nil, crane.push("latest", both))
		x.must(nil, crane.push("latest", first))
		lines := gateway.Logged("a push has replaced a release")
		if len(lines) != 1 || !strings.Contains(lines[0], x.digestOf(both)) || !strings.Contains(lines[0], "linux/arm64") {
			t.Errorf("the gateway has logged %q, want one line with the index and its platforms", lines)
		}
	})
}

func TestEmptyJobNamesReplacedRelease(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		x.w.UseProofs()
		both := testnet.Image{Seed: 1, Layers: []int64{100}, Platforms: []string{"linux/amd64", "linux/arm64"}}.Lay(t)
		first := x.publish(x.laptop, "app:1", x.w.Load(both))
		amd64 := x.w.Load(testnet.Image{Seed: 2, Layers: []int64{100}, Platforms: []string{"linux/amd64"}}.Lay(t))
		job := x.w.Job(x.laptop.CIKey())
		got := x.publish(job, "app:1", amd64).Replaced
		want := &[]api.ReplacedRelease{{Ref: "me/app:1", Digest: first.Published.Digest, LostPlatforms: []string{"linux/arm64"}}}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("replaced releases (-want +got):\n%s", diff)
		}
		x.wantFallbacks(0)
		if again := x.publish(job, "app:1", amd64); first.Replaced != nil || again.Replaced != nil {
			t.Errorf("a new tag replaces %v, and a repetition %v, want nothing", first.Replaced, again.Replaced)
		}
	})
}
