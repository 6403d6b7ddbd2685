package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/upstream"
)

// publishStaged publishes req through publisher. If the keeper is a registry, the node waits before it signs, and the
// command uploads the content meanwhile through c.
func (g *global) publishStaged(
	ctx context.Context, c, publisher *api.Client, req api.PublishRequest, show func(api.Progress),
) (api.Published, error) {
	if !g.signing.registry.isUsed() || req.Propose {
		return publisher.Publish(ctx, req, show)
	}
	req.Stage = rand.Text()
	publishing, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	failure := make(chan error, 1)
	go func() {
		err := g.uploadStages(publishing, c, req, show)
		if publishing.Err() != nil {
			err = nil // the publish has ended, and has its own result
		}
		failure <- err
		cancel(err)
	}()
	res, err := publisher.Publish(publishing, req, show)
	cancel(nil)
	if uploadErr := <-failure; uploadErr != nil && err != nil {
		return res, uploadErr
	}
	return res, err
}

// uploadStages uploads what the publish of req waits for, until ctx ends or an upload fails.
func (g *global) uploadStages(ctx context.Context, c *api.Client, req api.PublishRequest, show func(api.Progress)) error {
	namespace := g.signing.registry.namespace
	u := g.newUpload(c, namespace, likelyRepositories(namespace, req)...)
	for next := (api.StagedRequest{Stage: req.Stage}); ; next.Pushed = true {
		staged, err := c.Staged(ctx, next)
		if err != nil {
			return err
		}
		if failures := u.images(ctx, staged.Images, 1, show); len(failures) > 0 {
			return &nameError{
				unsignedError(fmt.Errorf("the upload to %s has failed: %w", namespace, failures[0])),
				loginHint(namespace, failures[0]) + "repeat the command; if the registry limits the size of layers, make them smaller",
			}
		}
		// Another machine may have signed during the upload.
		reread := api.MissingUploadsRequest{Namespace: namespace, Only: api.OnlyLog}
		if _, err := c.MissingUploads(ctx, reread); err != nil {
			return unreadError(namespace, err)
		}
		if !next.Pushed {
			g.signing.from = logSize(ctx, c)
		}
		if err := g.chooseRegistry(ctx, c); err != nil { // first, because the link names that keeper
			return err
		}
	}
}

// likelyRepositories returns the repositories that may have the layers of req's image: its source, and the one in
// namespace with the name of the release.
func likelyRepositories(namespace string, req api.PublishRequest) (all []string) {
	if name, isRegistry := strings.CutPrefix(req.Source, "docker://"); isRegistry {
		if ref, err := upstream.ParseRef(name); err == nil {
			all = append(all, ref.Repository())
		}
	}
	if name, isOwn := strings.CutPrefix(req.As, authorlog.SelfAuthor+"/"); isOwn {
		repo, _, _ := strings.Cut(name, ":")
		all = append(all, namespace+"/"+repo)
	}
	return all
}
