package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	nethttp "net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

const (
	// sharers is the number of nodes that seed an upstream image. Each is limited to sharedRate bytes per second, like
	// the registry.
	sharers     = 8
	sharedRate  = 3 * oneMB
	sharedImage = 48 * oneMB
)

// sharedRows returns the benchmark row that compares fetching a shared image from peers with pulling it from its
// registry.
func sharedRows() []plannedRow {
	return []plannedRow{{
		name: "shared/fetch", what: fmt.Sprintf("shared image, 48 MB, from %d holders with 3 MB/s each", sharers), unit: seconds, digits: 1,
		ours: "shared/" + ours, who: "its registry, with 3 MB/s, by " + oras, peer: "shared/" + debianRegistry, aim: &aim{ratio: true, bound: 0.25},
	}}
}

func (r *rig) shared(ctx context.Context, s series) (err error) {
	client, err := r.build(ctx, "../clients", "oras.land/oras/cmd/oras", oras)
	if err != nil {
		return err
	}
	store, err := r.startDebianRegistry(ctx, "")
	if err != nil {
		return err
	}
	defer store.remove()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	gate := &testnet.Gate{To: store.host}
	server := &nethttp.Server{Handler: gate, ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(l) }() // until it is closed
	defer server.Close()

	var nodes []*nodeProcess
	defer func() {
		for _, n := range nodes {
			n.remove()
		}
	}()
	enter := func(name string) (*nodeProcess, error) {
		args := []string{"--port-mapping=false"}
		if len(nodes) > 0 {
			args = append(args, "--bootstrap", nodes[0].addresses.Peer[0])
		}
		n, err := r.startNode(ctx, name, args...)
		if err == nil {
			nodes = append(nodes, n)
		}
		return n, err
	}
	for i := range sharers {
		if _, err := enter(fmt.Sprintf("sharer-%d", i)); err != nil {
			return err
		}
	}
	for round := range r.rounds {
		name := fmt.Sprintf("%s/me/shared-%d:1", l.Addr(), round)
		gate.SetRate(0)
		magnet, err := r.shareAmong(ctx, nodes[:sharers], store.host, name)
		if err != nil {
			return err
		}
		gate.SetRate(sharedRate)
		alone, err := orasCopy(ctx, client, r.dir, name)
		if err != nil {
			return err
		}
		n, err := enter(fmt.Sprintf("wants-%d", round))
		if err != nil {
			return err
		}
		if err := r.awaitPeers(ctx, n, sharers); err != nil {
			return err
		}
		began := time.Now()
		if _, err := n.Fetch(ctx, api.FetchRequest{Target: magnet}, nil); err != nil {
			return n.failure(err)
		}
		took := time.Since(began).Seconds()
		r.logf("shared image: %.1f s from %d holders, %.1f s from its registry", took, sharers, alone)
		s.add("shared/"+ours, took)
		s.add("shared/"+debianRegistry, alone)
	}
	return nil
}

// shareAmong pushes a new image to the registry at the address store. nodes[0] shares it by its full reference, name,
// and the other nodes fetch it. shareAmong then limits each node's upload to sharedRate bytes per second.
func (r *rig) shareAmong(ctx context.Context, nodes []*nodeProcess, store, name string) (magnet string, err error) {
	img, err := makeImage(filepath.Join(r.dir, "shared"), tenLayers, sharedImage)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(img.path)) }()
	_, repo, _ := strings.Cut(strings.TrimSuffix(name, ":1"), "/")
	if err := pushLayout(ctx, img, "http://"+store+"/v2/"+repo+"/"); err != nil {
		return "", err
	}
	limit := func(rate int64) error {
		lan := true
		for _, n := range nodes {
			if _, err := n.SetLimits(ctx, api.LimitsRequest{LimitsChange: api.LimitsChange{Upload: &rate, LimitLAN: &lan}}); err != nil {
				return err
			}
		}
		return nil
	}
	if err := limit(0); err != nil {
		return "", err
	}
	s, err := nodes[0].Share(ctx, api.ShareRequest{Name: name, AllPlatforms: true}, nil)
	if err != nil {
		return "", nodes[0].failure(err)
	}
	for _, n := range nodes[1:] {
		if _, err := n.Fetch(ctx, api.FetchRequest{Target: s.Magnet}, nil); err != nil {
			return "", n.failure(err)
		}
	}
	return s.Magnet, limit(sharedRate)
}

// orasCopy returns the seconds that oras takes to copy an image from a registry to an OCI layout.
func orasCopy(ctx context.Context, client, dir, name string) (float64, error) {
	to, err := os.MkdirTemp(dir, "pulled-")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(to)
	cmd := exec.CommandContext(ctx, client, "copy", "--from-plain-http", "--to-oci-layout", name, filepath.Join(to, "image")+":1")
	cmd.Env = append(os.Environ(), "HOME="+to)
	began := time.Now()
	if out, err := cmd.CombinedOutput(); err != nil {
		return 0, fmt.Errorf("%s: %w: %s", oras, err, strings.TrimSpace(string(out)))
	}
	return time.Since(began).Seconds(), nil
}
