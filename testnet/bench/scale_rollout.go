package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"

	"github.com/google/go-containerregistry/pkg/name"
	ggcr "github.com/google/go-containerregistry/pkg/registry"
	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/retry"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

const (
	smallSite, mediumSite = 10, 40
	rolloutLayers         = 5
	rolloutLayerSize      = 100_000
)

func rolloutRows() []plannedRow {
	return []plannedRow{
		{
			name: "scale/rollout", unit: "requests", digits: 1, aim: &aim{ratio: true, bound: 1.3},
			what: fmt.Sprintf("%d members pull %d layers at once: requests for each member", mediumSite, rolloutLayers),
			ours: rolloutSeries(mediumSite, "requests"),
			who:  fmt.Sprint(smallSite, " members"), peer: rolloutSeries(smallSite, "requests"),
		},
		{
			name: "scale/rollout/copies", what: "the same, downloaded from the registry", unit: copiesSent, digits: 2,
			ours: rolloutSeries(mediumSite, "copies"), aim: &aim{bound: 1.1},
		},
	}
}

func rolloutSeries(members int, of string) string {
	return fmt.Sprintf("scale/rollout/%d/%s", members, of)
}

// rollouts counts the requests between the members of a site while all of them pull a new image.
func (r *rig) rollouts(ctx context.Context, s series) error {
	if err := r.rolloutsAmong(ctx, smallSite, s); err != nil {
		return err
	}
	return r.rolloutsAmong(ctx, mediumSite, s)
}

func (r *rig) rolloutsAmong(ctx context.Context, members int, s series) error {
	origin := httptest.NewServer(ggcr.New(ggcr.Logger(log.New(io.Discard, "", 0))))
	defer origin.Close()
	gate := &testnet.Gate{To: origin.Listener.Addr().String()}
	front := httptest.NewServer(gate)
	defer front.Close()
	host := front.Listener.Addr().String()

	secret, config := filepath.Join(r.dir, "rollout-secret"), filepath.Join(r.dir, "rollout.toml")
	if err := errors.Join(
		os.WriteFile(secret, []byte("a secret that only this site knows"), 0o600),
		os.WriteFile(config, fmt.Appendf(nil, "[upstream]\ninsecure = [%q]\n", host), 0o600),
	); err != nil {
		return err
	}
	site, err := r.startMesh(ctx, members, "--config", config, "--site", "office", "--site-secret", secret)
	defer site.kill()
	if err != nil {
		return err
	}
	before, err := site.requestsServed(ctx)
	if err != nil {
		return err
	}
	for round := range r.rounds {
		repo := fmt.Sprint("team/app", round)
		blobs, size, err := pushRandom(ctx, gate.To+"/"+repo+":1")
		if err != nil {
			return err
		}
		gate.Reset()
		if err := site.pull(ctx, host, repo, blobs); err != nil {
			return err
		}
		after, err := site.requestsServed(ctx)
		if err != nil {
			return err
		}
		copies := float64(gate.Counted().Blobs) / float64(size)
		r.logf("rollout among %d: %.0f requests, %.2f copies, %d manifests",
			members, after-before, copies, gate.Counted().Manifests)
		s.add(rolloutSeries(members, "requests"), (after-before)/float64(members))
		s.add(rolloutSeries(members, "copies"), copies)
		before = after
	}
	return nil
}

// pushRandom pushes a new image. It returns the digests of its layers and config, and their total size.
func pushRandom(ctx context.Context, to string) (blobs []string, size int64, err error) {
	ref, err := name.ParseReference(to, name.Insecure)
	if err != nil {
		return nil, 0, err
	}
	img, err := random.Image(rolloutLayerSize, rolloutLayers)
	if err != nil {
		return nil, 0, err
	}
	manifest, err := img.Manifest()
	if err != nil {
		return nil, 0, err
	}
	for _, b := range append(slices.Clone(manifest.Layers), manifest.Config) {
		blobs, size = append(blobs, b.Digest.String()), size+b.Size
	}
	return blobs, size, remote.Write(ref, img, remote.WithContext(ctx))
}

// pull pulls tag 1 of a repository at host through all nodes at once, as containerd does through a mirror.
func (m mesh) pull(ctx context.Context, host, repo string, blobs []string) error {
	var g errgroup.Group
	for _, n := range m {
		fetch := func(path string) error {
			return get(ctx, fmt.Sprintf("http://%s/v2/%s/%s?ns=%s", n.addresses.Registry, repo, path, host))
		}
		g.Go(func() error {
			if err := fetch("manifests/1"); err != nil {
				return n.failure(err)
			}
			return each(blobs, func(d string) error { return fetch("blobs/" + d) })
		})
	}
	return g.Wait()
}

// requestsServed lets background work finish, and returns how many direct requests all nodes have received.
func (m mesh) requestsServed(ctx context.Context) (total float64, err error) {
	retry.Sleep(ctx, quietTime)
	for _, n := range m {
		for _, metric := range []string{"dockchain_requests_served_total", "dockchain_requests_refused_total"} {
			count, err := testnet.Metric(ctx, n.addresses.Socket, metric)
			if err != nil {
				return 0, n.failure(err)
			}
			total += count
		}
	}
	return total, nil
}
