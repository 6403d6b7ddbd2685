package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	nethttp "net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

const (
	// refusedRounds is the number of rounds in the benchmarks of revoked images.
	refusedRounds = 5
	// refusedSlow ends the revocation benchmark early: no further round follows one that took longer than this.
	refusedSlow = 10 * time.Second
)

// A refusedWay is one way to request an image: by registry pull or magnet link, with the image stored locally or only
// on its author's node.
type refusedWay struct {
	name, what string
	here, pull bool
}

var refusedWays = []refusedWay{
	{"link-here", "fetch by link of a local image", true, false},
	{"link-away", "fetch by link of an image of 1 MiB that a peer had", false, false},
	{"pull-here", "docker's request for a local image", true, true},
	{"pull-away", "docker's request for an image that a peer had", false, true},
}

// refusedRows returns the benchmark rows that compare the time to refuse a revoked image with the time to serve a
// valid one.
func refusedRows() []plannedRow {
	var rows []plannedRow
	for _, w := range refusedWays {
		rows = append(rows, plannedRow{
			name: "refused/" + w.name, what: "refusing a revoked image: " + w.what, unit: elapsed, digits: 1,
			ours: "refused/" + ours + "/" + w.name, who: "accepting one", peer: "refused/accepted/" + w.name, aim: &aim{ratio: true, bound: 1},
		})
	}
	return rows
}

// refusals times requests for revoked and valid images, trying all refusedWays concurrently.
func (r *rig) refusals(ctx context.Context, s series) error {
	from, err := r.startNode(ctx, "author")
	if err != nil {
		return err
	}
	defer from.remove()
	to, err := r.startNode(ctx, "asked", "--bootstrap", from.addresses.Peer[0])
	if err != nil {
		return err
	}
	defer to.remove()
	for round := range refusedRounds {
		began := time.Now()
		for _, revoked := range []bool{false, true} {
			if err := r.refusalRound(ctx, from, to, round, revoked, s); err != nil {
				return errors.Join(to.failure(err), from.failure(err))
			}
		}
		r.logf("taken back, round %d of %d: %.1f s", round+1, refusedRounds, time.Since(began).Seconds())
		if time.Since(began) > refusedSlow {
			break
		}
	}
	return nil
}

func (r *rig) refusalRound(ctx context.Context, from, to *nodeProcess, round int, revoked bool, s series) error {
	images := make([]api.Published, len(refusedWays))
	for i, w := range refusedWays {
		var err error
		if images[i], err = r.publishToRefuse(ctx, from, fmt.Sprintf("%s-%d-%v", w.name, round, revoked)); err != nil {
			return err
		}
		if w.here {
			if _, err := to.Fetch(ctx, api.FetchRequest{Target: images[i].Magnet}, nil); err != nil {
				return err
			}
		}
		if revoked {
			if _, err := from.Revoke(ctx, api.RevokeRequest{Target: images[i].Digest, Reason: "measured"}); err != nil {
				return err
			}
		}
	}
	for _, p := range images {
		err := await(ctx, to.process, func() (bool, error) {
			v, err := to.Verify(ctx, p.Magnet, nil)
			return err == nil && v.Verdict.Accepted == !revoked, nil
		})
		if err != nil {
			return err
		}
	}
	took, errs := make([]float64, len(images)), make([]error, len(images))
	var wg sync.WaitGroup
	for i, w := range refusedWays {
		wg.Go(func() {
			began := time.Now()
			accepted, err := w.ask(ctx, to, images[i])
			took[i] = float64(time.Since(began).Microseconds()) / 1000
			if err == nil && accepted == revoked {
				err = fmt.Errorf("%s: accepted %v, taken back %v", w.name, accepted, revoked)
			}
			errs[i] = err
		})
	}
	wg.Wait()
	for i, w := range refusedWays {
		contender := "accepted"
		if revoked {
			contender = ours
		}
		s.add("refused/"+contender+"/"+w.name, took[i])
	}
	return errors.Join(errs...)
}

// ask requests the image p from n, and reports whether n served it.
func (w refusedWay) ask(ctx context.Context, n *nodeProcess, p api.Published) (bool, error) {
	if !w.pull {
		_, err := n.Fetch(ctx, api.FetchRequest{Target: p.Magnet}, nil)
		if errors.Is(err, api.ErrRejected) {
			return false, nil
		}
		return err == nil, err
	}
	_, name, _ := strings.Cut(p.Ref, "/")
	repo, tag, _ := strings.Cut(name, ":")
	url := fmt.Sprintf("http://%s/v2/%s/%s/manifests/%s", n.addresses.Registry, p.Author, repo, tag)
	req, err := nethttp.NewRequestWithContext(ctx, nethttp.MethodGet, url, nil)
	if err != nil {
		return false, err
	}
	req.Header.Set("Accept", "application/vnd.oci.image.manifest.v1+json")
	res, err := nethttp.DefaultClient.Do(req)
	if err != nil {
		return false, err
	}
	_, err = io.Copy(io.Discard, res.Body)
	return res.StatusCode == nethttp.StatusOK, errors.Join(err, res.Body.Close())
}

func (r *rig) publishToRefuse(ctx context.Context, n *nodeProcess, tag string) (api.Published, error) {
	img, err := makeImage(filepath.Join(r.dir, tag), oneLayer, smallImage)
	if err != nil {
		return api.Published{}, err
	}
	defer os.RemoveAll(img.path)
	return n.Publish(ctx, api.PublishRequest{Source: "oci:" + img.path, As: "me/asked:" + tag}, nil)
}
