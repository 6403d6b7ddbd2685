package lazypull

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// docs/early.md, "When an image does not start early": podman pulls it as usual, and the list of fetches says why.
func TestPrepare(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name       string
		setup      func(*fixture)
		state, why string
	}{
		{"named author", func(*fixture) {}, api.MountEarly, ""},
		{"trusted author", func(f *fixture) { f.aliases, f.trusted = nil, true }, api.MountEarly, ""},
		{"stranger", func(f *fixture) { f.aliases = nil }, "", "its author is a stranger"},
		{"one holder", func(f *fixture) { f.holders = 1 }, "", "1 of the 2 nodes"},
		{"one holder suffices", func(f *fixture) { f.holders, f.cfg.Holders = 1, 1 }, api.MountEarly, ""},
		{"rules need signatures", func(f *fixture) { f.needsOthers = true }, "", "signatures of others"},
		{"no signed index", func(f *fixture) { f.unsigned = true }, "", "signed no index"},
		{"small", func(f *fixture) { f.unsigned, f.size = true, 32<<20-1 }, "", "smaller than"},
		{"unmountable layer", func(f *fixture) { f.layer.index = nil }, "", "lowest layer has no index"},
		{"32 bits", func(f *fixture) { f.arch = "arm" }, "", "32-bit platform"},
		{"64 bits", func(f *fixture) { f.arch = "arm64" }, api.MountEarly, ""},
		{"paused", func(f *fixture) { f.paused = true }, "", "paused"},
		{"other registry", func(f *fixture) { f.thirdParty = true }, "", "published with dockchain"},
	} {
		runCase(t, tt.name, func(t *testing.T, f *fixture) {
			tt.setup(f)
			n := f.start()
			must(t, n.pull("alice/app"))
			if got := n.status().State; got != tt.state {
				t.Errorf("state = %q, want %q", got, tt.state)
			}
			var got Fetch
			if all := n.starter.Fetches(); len(all) > 0 {
				got = all[0]
			}
			if got.Declined != (tt.why != "") || !strings.Contains(got.Why, tt.why) {
				t.Errorf("fetch = %+v, want reason %q", got, tt.why)
			}
		})
	}
}

// The node reserves disk space for the whole image before it starts, and reports the cause when a
// mount fails.
func TestPrepareResources(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name              string
		quota             int64
		mountError, state string
	}{
		{"image fits", 3 * pieceSize, "", api.MountEarly},
		{"only a piece fits", 2 * pieceSize, "", ""},
		{"mount fails", 0, "no loop device", api.MountFailed},
	} {
		runCase(t, tt.name, func(t *testing.T, f *fixture) {
			f.mountError = tt.mountError
			n := f.start()
			n.blobs.SetLimits(blobs.Limits{Quota: tt.quota}, nil)
			must(t, n.pull("alice/app"))
			if got := n.status(); got.State != tt.state || got.Why != tt.mountError {
				t.Errorf("layer = %+v, want state %q and cause %q", got, tt.state, tt.mountError)
			}
		})
	}
}

// Until a layer is complete, only its author vouches for it, so another author's image that has this
// layer waits. An author who signed the same piece hashes vouches for it too.
func TestSharedLayer(t *testing.T) {
	t.Parallel()
	noIndex := func(f *fixture) { f.unsigned = true }
	otherHashes := func(f *fixture) {
		f.layer.info = slices.Clone(f.layer.info)
		f.layer.info[len(f.layer.info)-2]++ // the last byte of the last hash
	}
	for _, tt := range []struct {
		name, image string
		setup       func(*fixture)
		completes   bool
		wait        time.Duration
		want        error
	}{
		{"same author without index", "alice/tool", noIndex, false, 0, nil},
		{"other author without index", "bob/tool", noIndex, false, prepareTimeout, transfers.ErrBusy},
		{"other author with other hashes", "bob/tool", otherHashes, false, prepareTimeout, transfers.ErrBusy},
		{"same author with other hashes", "alice/tool", otherHashes, false, 0, nil},
		{"other author with the same hashes", "bob/tool", func(*fixture) {}, false, 0, nil},
		{"layer completes", "bob/tool", noIndex, true, 5 * time.Second, nil},
	} {
		runCase(t, tt.name, func(t *testing.T, f *fixture) {
			n := f.start().startEarly()
			tt.setup(f)
			if tt.completes {
				time.AfterFunc(5*time.Second, func() { n.finishFetch(nil) })
			}
			start := time.Now()
			err := n.pull(tt.image)
			if wait := time.Since(start).Round(time.Second); !errors.Is(err, tt.want) || wait != tt.wait {
				t.Errorf("Prepare = %v after %v, want %v after %v", err, wait, tt.want, tt.wait)
			}
		})
	}
}

// docs/early.md: layers stay mounted across restarts while podman uses them, and are unmounted after podman rmi.
func TestReleasedLayer(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, reported string
		pulledAgain    bool
		want           string
	}{
		{"in use", api.MountEarly, false, api.MountEarly},
		{"removed", api.MountReleased, false, ""},
		{"pulled again before the report", api.MountReleased, true, api.MountEarly},
	} {
		runCase(t, tt.name, func(t *testing.T, f *fixture) {
			n := f.start().startEarly()
			m := n.report(api.MountsReport{}).Mounts[0]
			if tt.pulledAgain {
				n.startEarly()
			}
			n.report(api.MountsReport{Mounts: []api.MountState{{ID: m.ID, Offered: m.Offered, State: tt.reported}}})
			n.restart()
			if got := n.status().State; got != tt.want {
				t.Errorf("state = %q, want %q", got, tt.want)
			}
		})
	}
}

// A file index does not cover the files' contents, so it does not show that the author has the layer.
func TestUnprovenLayerIsNotMounted(t *testing.T) {
	t.Parallel()
	for _, unproven := range []bool{false, true} {
		runCase(t, strconv.FormatBool(unproven), func(t *testing.T, f *fixture) {
			f.unproven = unproven
			n := f.start()
			n.put("", f.layer.blob)
			must(t, n.pull("alice/app"))
			if got := n.status(); (got.State == "") != unproven {
				t.Errorf("layer = %+v", got)
			}
		})
	}
}
