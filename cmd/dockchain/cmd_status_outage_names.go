package main

import (
	"context"
	"errors"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
)

// withFullNames returns images under the names that clients pull, which a forecast needs. It leaves out those that it
// cannot resolve, and returns their errors.
func withFullNames(ctx context.Context, c *api.Client, images []namedImage) (resolved []namedImage, _ error) {
	var errs []error
	for _, img := range images {
		name, err := pulledName(ctx, c.In(img.network), img.name)
		if err != nil {
			errs = append(errs, img.wrap("checking", err))
			continue
		}
		img.name = name
		resolved = append(resolved, img)
	}
	return resolved, errors.Join(errs...)
}

// pulledName returns the name, with its registry or author, of the image that "dockchain pin target" would pin.
func pulledName(ctx context.Context, c *api.Client, target string) (string, error) {
	if _, isDigest := image.BareDigest(target); isDigest || isLink(target) {
		s, err := c.Show(ctx, target)
		name, _, _ := strings.Cut(s.Ref, "@")
		repo, _ := splitTag(name)
		return repo + "@" + s.Digest, err
	}
	name := image.Meant(target)
	first, _, hasSlash := strings.Cut(name, "/")
	if !hasSlash { // the name of an author's image has been expanded already
		name, first = "docker.io/library/"+name, "docker.io"
	}
	if upstream.IsHost(first) {
		_, err := upstream.ParseRef(name)
		return name, err
	}
	if _, err := c.Author(ctx, first); err == nil {
		return name, nil
	}
	s, err := c.Show(ctx, name) // somebody may share Docker Hub's image of that name
	return s.Ref, err
}
