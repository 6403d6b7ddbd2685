package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

// A target is where the image is pushed.
type target struct{ tag name.Tag }

// openTarget checks that the user may push to ref, before the build takes minutes.
func openTarget(ref string) (*target, error) {
	tag, err := name.NewTag(ref)
	if err != nil || strings.Contains(ref, "://") {
		return nil, fmt.Errorf("-push: %q is not a name such as registry.example/dockchain:1", ref)
	}
	if err := remote.CheckPushPermission(tag, authn.DefaultKeychain, remote.DefaultTransport); err != nil {
		return nil, fmt.Errorf("cannot push to %s: %w; check the name, or run docker login %s", ref, err, tag.RegistryStr())
	}
	return &target{tag}, nil
}

// push uploads the index with the given digest from the layout in dir.
func (t *target) push(ctx context.Context, dir string, digest v1.Hash) error {
	root, err := layout.ImageIndexFromPath(dir)
	if err != nil {
		return err
	}
	index, err := root.ImageIndex(digest)
	if err != nil {
		return err
	}
	return remote.WriteIndex(t.tag, index, remote.WithContext(ctx), remote.WithAuthFromKeychain(authn.DefaultKeychain))
}

// installCommand returns the Helm command for the pushed image. The release workflow signs what follows "image=".
func (t *target) installCommand(digest v1.Hash) string {
	return fmt.Sprintf("helm install dockchain ./cmd/release/chart -n dockchain --create-namespace --set image=%s@%s",
		t.tag, digest)
}
