package main

import (
	"context"
	"fmt"
	"io"
	nethttp "net/http"
	"os"
	"path/filepath"
	"time"
)

// cachedDuration is how long pulls of a cached image are measured for each registry.
const cachedDuration = 3 * time.Second

// cachedPulls measures how many times per second one client can pull a cached upstream image by tag. It compares
// dockchain with docker-registry as a pull-through cache.
func (r *rig) cachedPulls(ctx context.Context, s series) error {
	hub, err := r.startDebianRegistry(ctx, "")
	if err != nil {
		return err
	}
	defer hub.remove()
	img, err := makeImage(filepath.Join(r.dir, "cached"), oneLayer, smallBlob)
	if err != nil {
		return err
	}
	defer os.RemoveAll(img.path)
	if err := pushLayout(ctx, img, "http://"+hub.host+"/v2/org/app/"); err != nil {
		return fmt.Errorf("pushing: %w", err)
	}
	for round := range registryRounds {
		order := []string{ours, debianRegistry}
		for i := range order {
			who := order[(round+i)%len(order)]
			if err := r.cachedPullsOf(ctx, who, hub.host, img.layers[0], s); err != nil {
				return fmt.Errorf("%s: %w", who, err)
			}
		}
	}
	return nil
}

func (r *rig) cachedPullsOf(ctx context.Context, who, hub, layer string, s series) error {
	base := "org/app/"
	var d *registryServer
	if who == ours {
		n, err := r.startNode(ctx, "registry-node")
		if err != nil {
			return err
		}
		d, base = &registryServer{n.process, n.addresses.Registry, n.remove}, hub+"/org/app/"
	} else {
		var err error
		if d, err = r.startDebianRegistry(ctx, "http://"+hub); err != nil {
			return err
		}
	}
	defer d.remove()
	base = "http://" + d.host + "/v2/" + base
	pull := func(ctx context.Context, _ int64) error { return pullByTag(ctx, base, layer) }
	if err := pull(ctx, 0); err != nil { // fills the cache
		return d.failure(err)
	}
	perSecond, err := throughput(ctx, 1, loadWarm, cachedDuration, pull)
	if err != nil {
		return d.failure(err)
	}
	s.add("registry/"+who+"/cached", perSecond)
	r.logf("%s: %.0f pulls/s of a local image", who, perSecond)
	return nil
}

// pullByTag pulls as containerd does: it resolves the tag with HEAD, then gets the manifest by digest, then the layer.
func pullByTag(ctx context.Context, base, layer string) error {
	req, err := nethttp.NewRequestWithContext(ctx, nethttp.MethodHead, base+"manifests/1", nil)
	if err != nil {
		return err
	}
	req.Header.Set("Accept", acceptManifests)
	res, err := nethttp.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, res.Body)
	_ = res.Body.Close()
	if err == nil && res.StatusCode != nethttp.StatusOK {
		err = fmt.Errorf("the tag: %s", res.Status)
	}
	if err == nil {
		err = get(ctx, base+"manifests/"+res.Header.Get("Docker-Content-Digest"))
	}
	if err == nil {
		err = get(ctx, base+"blobs/sha256:"+layer)
	}
	return err
}
