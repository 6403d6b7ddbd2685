//go:build e2e

package tool

import (
	"encoding/json"
	"testing"
)

// PodmanImage is part of the output of podman image inspect.
type PodmanImage struct {
	ID          string `json:"Id"`
	RepoDigests []string
	RootFS      struct{ Layers []string }
}

// InspectPodmanImage runs podman image inspect.
func InspectPodmanImage(t *testing.T, podman Client, ref string) PodmanImage {
	t.Helper()
	var images []PodmanImage
	if out := podman.Must("image", "inspect", ref); json.Unmarshal([]byte(out), &images) != nil || len(images) != 1 {
		t.Fatalf("podman image inspect printed %s", out)
	}
	return images[0]
}
