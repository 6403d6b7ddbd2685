package main

import (
	"context"
	"errors"
	"fmt"
	nethttp "net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

const (
	// trustRounds is the number of paired samples in the trust policy benchmarks.
	trustRounds = 21
	trustImage  = 16 << 20
)

// trustRows returns the benchmark rows that compare pulls with and without a policy that requires signatures.
func trustRows() []plannedRow {
	row := func(name, what, of, who, peer string, bound float64) plannedRow {
		return plannedRow{
			name: "trust/" + name, what: what, unit: elapsed, digits: 1,
			ours: "trust/" + of, who: who, peer: "trust/" + peer, aim: &aim{ratio: true, bound: bound},
		}
	}
	return []plannedRow{
		row("pull", "pull of 16 MiB that a peer has, two signatures needed", "pull/rule", "no rule", "pull/free", 1.05),
		row("refusal", "refusing a manifest that lacks a signature", "refused", "accepting one", "accepted", 2),
	}
}

// trustPolicy measures pulls of images with one and with two signatures, by a node that requires two and by a node that
// requires none.
func (r *rig) trustPolicy(ctx context.Context, s series) error {
	from, err := r.startNode(ctx, "author")
	if err != nil {
		return err
	}
	defer from.remove()
	var others [3]*nodeProcess // the second signer, a node with a policy, and one without
	for i := range others {
		if others[i], err = r.startNode(ctx, fmt.Sprintf("trust-%d", i), "--bootstrap", from.addresses.Peer[0]); err != nil {
			return err
		}
		defer others[i].remove()
	}
	signer, ruled, free := others[0], others[1], others[2]
	for name, n := range map[string]*nodeProcess{"alice": from, "bob": signer} {
		who, err := n.Author(ctx, "me")
		if err != nil {
			return err
		}
		if _, err := ruled.Trust(ctx, api.TrustRequest{Name: name, Keys: []string{who.Author}}); err != nil {
			return err
		}
	}
	if _, err := ruled.Require(ctx, api.TrustRule{Images: "*", Signatures: 2}); err != nil {
		return err
	}
	for round := range trustRounds {
		if err := r.trustRound(ctx, from, signer, ruled, free, round, s); err != nil {
			return errors.Join(ruled.failure(err), free.failure(err))
		}
	}
	r.logf("rules for signatures: %d rounds", trustRounds)
	return nil
}

func (r *rig) trustRound(ctx context.Context, from, signer, ruled, free *nodeProcess, round int, s series) error {
	var tags [2]string // the image with two signatures, and the one with only the publisher's
	var repo string
	var layers []string
	for i := range tags {
		tag := fmt.Sprintf("%d-%d", round, i)
		img, err := makeImage(filepath.Join(r.dir, "trust-"+tag), tenLayers, trustImage)
		if err != nil {
			return err
		}
		p, err := from.Publish(ctx, api.PublishRequest{Source: "oci:" + img.path, As: "me/signed:" + tag}, nil)
		if err = errors.Join(err, os.RemoveAll(img.path)); err != nil {
			return err
		}
		for _, n := range []*nodeProcess{signer, ruled, free} {
			if err := awaitRelease(ctx, n, p); err != nil {
				return err
			}
		}
		if i == 0 {
			layers = img.layers
			if _, err := signer.Endorse(ctx, api.EndorseRequest{Target: p.Digest}); err != nil {
				return err
			}
			if err := awaitEndorsed(ctx, ruled, p); err != nil {
				return err
			}
		}
		repo, tags[i] = "/v2/"+p.Author+"/signed/", tag
	}
	order := []*nodeProcess{ruled, free}
	for i := range order {
		n, of := order[(round+i)%2], "free"
		if n == ruled {
			of = "rule"
		}
		began := time.Now()
		base := "http://" + n.addresses.Registry + repo
		if err := get(ctx, base+"manifests/"+tags[0]); err != nil {
			return err
		}
		if err := each(layers, func(name string) error { return get(ctx, base+"blobs/sha256:"+name) }); err != nil {
			return err
		}
		s.add("trust/pull/"+of, milliseconds(time.Since(began)))
	}
	return r.refusedAndAccepted(ctx, ruled, free, repo+"manifests/"+tags[1], s)
}

// refusedAndAccepted times requests to two nodes for the manifest of an image with one signature. The first node
// (ruled) requires two signatures and must refuse it. The second (free) requires none and must serve it.
func (r *rig) refusedAndAccepted(ctx context.Context, ruled, free *nodeProcess, url string, s series) error {
	for _, one := range []struct {
		n      *nodeProcess
		of     string
		status int
	}{{ruled, "refused", nethttp.StatusForbidden}, {free, "accepted", nethttp.StatusOK}} {
		began := time.Now()
		status, err := statusOf(ctx, "http://"+one.n.addresses.Registry+url)
		if err != nil {
			return err
		}
		if status != one.status {
			return fmt.Errorf("%s: the answer is %d", one.of, status)
		}
		s.add("trust/"+one.of, milliseconds(time.Since(began)))
	}
	return nil
}

func statusOf(ctx context.Context, url string) (int, error) {
	req, err := nethttp.NewRequestWithContext(ctx, nethttp.MethodGet, url, nil)
	if err != nil {
		return 0, err
	}
	req.Header.Set("Accept", acceptManifests)
	res, err := nethttp.DefaultClient.Do(req)
	if err != nil {
		return 0, err
	}
	return res.StatusCode, res.Body.Close()
}

func awaitRelease(ctx context.Context, n *nodeProcess, p api.Published) error {
	return await(ctx, n.process, func() (bool, error) {
		v, err := n.Verify(ctx, p.Magnet, nil)
		return err == nil && v.Digest == p.Digest, nil
	})
}

func awaitEndorsed(ctx context.Context, n *nodeProcess, p api.Published) error {
	return await(ctx, n.process, func() (bool, error) {
		v, err := n.Verify(ctx, p.Magnet, nil)
		return err == nil && len(v.Endorsements) > 0, nil
	})
}
