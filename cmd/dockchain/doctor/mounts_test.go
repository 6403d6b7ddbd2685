package doctor

import (
	"context"
	"io/fs"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

type mountsNode struct {
	Node
	status api.MountsStatus
}

func (n mountsNode) Mounts(context.Context) (api.MountsStatus, error) { return n.status, nil }

func TestFalseClaimsOutliveTheService(t *testing.T) {
	t.Parallel()
	claims := []api.FalseClaim{{Peer: "mallory", Users: []string{"container a", "image b"}}}
	got := checkMounts(t.Context(), &Patient{Running: true, Node: mountsNode{status: api.MountsStatus{FalseClaims: claims}}})
	if len(got) != 1 || !strings.Contains(got[0].Text, "mallory") || !strings.Contains(got[0].Cause, "container a, image b") {
		t.Errorf("got %+v", got)
	}
}

func TestCheckSnapshotter(t *testing.T) {
	t.Parallel()
	for want, err := range map[string]error{OK: nil, Warn: fs.ErrPermission, Fail: context.DeadlineExceeded} {
		p := &Patient{EarlyClients: []string{"docker", "podman"}, RunContainer: func(context.Context, string) error { return err }}
		if got := checkSnapshotter(t.Context(), p); len(got) != 1 || got[0].State != want {
			t.Errorf("%v: got %+v, want %s", err, got, want)
		}
	}
}

func TestCompleteLayers(t *testing.T) {
	t.Parallel()
	layer := api.MountStatus{Image: "app", Size: 2e6, State: api.MountWhole, Why: "no space"}
	status := api.MountsStatus{Service: true, Layers: []api.MountStatus{layer}, Held: []api.MountStatus{layer, layer}}
	got := checkMounts(t.Context(), &Patient{Running: true, Node: mountsNode{status: status}})
	if len(got) != 2 || !strings.Contains(got[0].Text, "is complete") ||
		!strings.HasSuffix(got[1].Text, "MB of layers: app") {
		t.Errorf("got %+v", got)
	}
}
