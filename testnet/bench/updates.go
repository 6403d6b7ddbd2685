package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	nethttp "net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/netns"
)

// updates runs the image update benchmarks that the planned rows need, with new nodes in each round.
func (r *rig) updates(ctx context.Context, plan []plannedRow, s series) error {
	if err := netns.Supported(); err != nil {
		return fmt.Errorf("%w: choose rows with -run", err)
	}
	tree, err := r.debianTree(ctx)
	if err != nil {
		return err
	}
	images := map[string]imageDir{}
	for _, of := range debianReleases {
		if images[of.name], err = r.debianImage(tree, of); err != nil {
			return fmt.Errorf("making image %s: %w", of.name, err)
		}
		defer os.RemoveAll(images[of.name].path)
	}
	asItIs := *r
	if needs(plan, "updates/"+plain) || needs(plan, "updates/near") {
		if asItIs.binary, err = r.buildPlain(ctx); err != nil {
			return err
		}
	}
	for round := range r.rounds {
		if needs(plan, "updates/"+ours) {
			if err := r.updated(ctx, plan, images, s); err != nil {
				return fmt.Errorf("updating: %w", err)
			}
		}
		if needs(plan, "updates/"+plain) {
			if err := asItIs.fetchedPlain(ctx, images["whole"], s); err != nil {
				return fmt.Errorf("baseline build: %w", err)
			}
		}
		if needs(plan, "updates/"+skopeo) {
			if err := r.skopeoBaseline(ctx, images["whole"], s); err != nil {
				return fmt.Errorf("%s: %w", skopeo, err)
			}
		}
		for i := range 2 {
			if !needs(plan, "updates/near") {
				break
			}
			if who, of := r, ours; (i+round)%2 == 0 {
				err = who.fetchedNear(ctx, images["whole"], of, s)
			} else {
				err = asItIs.fetchedNear(ctx, images["whole"], plain, s)
			}
			if err != nil {
				return fmt.Errorf("on loopback: %w", err)
			}
		}
	}
	return nil
}

// baselinePatches are the source edits that turn off wire compression and delta transfers in the baseline build.
var baselinePatches = []struct{ file, is, instead string }{
	{"p2p/swarm/wire_compression.go", `a.n < minCompressSize`, `a.n > 0`},
	{"node/release/delta/chunk_lists.go", "const minChunkedLayerSize = 1 << 20", "const minChunkedLayerSize = 1 << 60"},
}

// buildPlain builds a baseline dockchain without wire compression and delta transfers, and returns its path.
func (r *rig) buildPlain(ctx context.Context) (string, error) {
	r.logf("building a dockchain without compression and deltas")
	list := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}", "github.com/dockchains/dockchain")
	out, err := list.Output()
	if err != nil {
		return "", fmt.Errorf("finding the module: %w", err)
	}
	module, instead := strings.TrimSpace(string(out)), map[string]string{}
	for i, p := range baselinePatches {
		path := filepath.Join(module, p.file)
		b, err := os.ReadFile(path)
		if err != nil {
			return "", err
		}
		if bytes.Count(b, []byte(p.is)) != 1 {
			return "", fmt.Errorf("%s does not have %s once", p.file, p.is)
		}
		instead[path] = filepath.Join(r.dir, fmt.Sprintf("plain-%d.go", i))
		if err := os.WriteFile(instead[path], bytes.Replace(b, []byte(p.is), []byte(p.instead), 1), 0o600); err != nil {
			return "", err
		}
	}
	overlay, err := json.Marshal(map[string]any{"Replace": instead})
	if err != nil {
		return "", err
	}
	file, binary := filepath.Join(r.dir, "plain.json"), filepath.Join(r.dir, "dockchain-plain")
	if err := os.WriteFile(file, overlay, 0o600); err != nil {
		return "", err
	}
	build := exec.CommandContext(ctx, "go", "build", "-overlay", file, "-o", binary, "github.com/dockchains/dockchain/cmd/dockchain")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("building it: %w: %s", err, bytes.TrimSpace(out))
	}
	return binary, nil
}

// An updateLab has a node that publishes, and others that fetch from it.
type updateLab struct {
	r       *rig
	lab     *netns.Lab
	holder  *nodeProcess
	place   *netns.Place // network namespace of the publishing node
	fetcher []*nodeProcess
}

// noDiscoveryFlags turn off peer discovery, so that nodes connect only to their bootstrap peers.
var noDiscoveryFlags = []string{"--reach", "public", "--find-peers=false", "--mainline-dht=false"}

func (r *rig) openUpdateLab(ctx context.Context, fetchers int) (_ *updateLab, err error) {
	l := &updateLab{r: r}
	if l.lab, err = netns.New(); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, l.close())
		}
	}()
	if l.place, err = l.lab.Public(updatesLink); err != nil {
		return nil, err
	}
	if l.holder, err = r.startNodeAt(ctx, endpoint{exec: l.place.Within(), ip: l.place.Addr.String()}, "updates-holder", noDiscoveryFlags...); err != nil {
		return nil, err
	}
	args := append([]string{"--bootstrap", l.holder.addresses.Peer[0]}, noDiscoveryFlags...)
	for i := range fetchers {
		place, err := l.lab.Public(updatesLink)
		if err != nil {
			return nil, err
		}
		n, err := r.startNodeAt(ctx, endpoint{exec: place.Within(), ip: place.Addr.String()}, fmt.Sprintf("updates-fetcher-%d", i+1), args...)
		if err != nil {
			return nil, err
		}
		l.fetcher = append(l.fetcher, n)
	}
	return l, r.awaitPeers(ctx, l.holder, fetchers)
}

func (l *updateLab) close() error {
	for _, n := range l.fetcher {
		n.remove()
	}
	if l.holder != nil {
		l.holder.remove()
	}
	return l.lab.Close()
}

// fetch publishes img and fetches it on the given nodes at once. It returns the bytes that the publisher sent and the
// elapsed time.
func (l *updateLab) fetch(ctx context.Context, name string, img imageDir, nodes []*nodeProcess) (sent uint64, seconds float64, err error) {
	pub, err := l.holder.Publish(ctx, api.PublishRequest{Source: "oci:" + img.path, As: "me/debian:" + name}, nil)
	if err != nil {
		return 0, 0, l.holder.failure(err)
	}
	for _, n := range nodes {
		if err := awaitSize(ctx, n, pub.Author, l.holder); err != nil {
			return 0, 0, err
		}
	}
	before, began := l.place.Sent(), time.Now()
	var g errgroup.Group
	for _, n := range nodes {
		g.Go(func() error {
			got, err := n.Fetch(ctx, api.FetchRequest{Target: pub.Magnet}, nil)
			if err == nil && !got.Verdict.Accepted {
				err = fmt.Errorf("the fetch gave %+v", got)
			}
			if err != nil {
				return n.failure(err)
			}
			l.r.logf("%s: %.1f MB from peers, %.1f of it on the wire, %.1f from disk, %.2f s", name,
				float64(got.BytesFromPeers)/1e6, float64(got.BytesOnWire)/1e6, float64(got.BytesFromDisk)/1e6, got.Seconds)
			return nil
		})
	}
	err = g.Wait()
	return l.place.Sent() - before, time.Since(began).Seconds(), err
}

// awaitSize waits until n has at least as many entries of author's log as the node other.
func awaitSize(ctx context.Context, n *nodeProcess, author string, other *nodeProcess) error {
	want, err := other.Log(ctx, api.LogRequest{Author: author})
	if err != nil {
		return err
	}
	return await(ctx, n.process, func() (bool, error) {
		log, err := n.Log(ctx, api.LogRequest{Author: author})
		return err == nil && log.Size >= want.Size, nil
	})
}

// updated measures one node fetching each Debian release in turn, and then all nodes fetching a further update at
// once.
func (r *rig) updated(ctx context.Context, plan []plannedRow, images map[string]imageDir, s series) (err error) {
	fetchers := 1
	if needs(plan, "updates/"+ours+"/herd") {
		fetchers = updating
	}
	l, err := r.openUpdateLab(ctx, fetchers)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, l.close()) }()
	difference := 0.0 // bytes that one node downloads for an update of forty packages
	for i, of := range debianReleases {
		name, img := "updates/"+ours+"/"+of.name, images[of.name]
		if of.name == "herd" {
			break
		}
		if i > 0 && !needs(plan, name) && (of.name != "forty" || fetchers == 1) {
			continue
		}
		sent, seconds, err := l.fetch(ctx, of.name, img, l.fetcher[:1])
		if err != nil {
			return err
		}
		s.add(name+"/bytes", float64(sent)/float64(img.size))
		s.add(name+"/seconds", seconds)
		r.logf("%s: %.4f × the size left the holder, %.2f s", of.name, float64(sent)/float64(img.size), seconds)
		if of.name == "forty" {
			difference = float64(sent)
		}
	}
	if fetchers == 1 {
		return nil
	}
	if _, _, err := l.fetch(ctx, "whole", images["whole"], l.fetcher); err != nil {
		return err
	}
	sent, seconds, err := l.fetch(ctx, "herd", images["herd"], l.fetcher)
	if err != nil {
		return err
	}
	s.add("updates/"+ours+"/herd", float64(sent)/difference)
	r.logf("%d nodes: %.2f × what one gets left the holder, %.2f s", updating, float64(sent)/difference, seconds)
	return nil
}

// fetchedPlain times a full download of img with the baseline build, which has no compression or deltas.
func (r *rig) fetchedPlain(ctx context.Context, img imageDir, s series) error {
	l, err := r.openUpdateLab(ctx, 1)
	if err != nil {
		return err
	}
	_, seconds, err := l.fetch(ctx, "plain", img, l.fetcher)
	if err := errors.Join(err, l.close()); err != nil {
		return err
	}
	s.add("updates/"+plain+"/seconds", seconds)
	return nil
}

// fetchedNear times a full download of img between two nodes over loopback. It adds the seconds to s, labelled with
// who, the name of the dockchain build under test.
func (r *rig) fetchedNear(ctx context.Context, img imageDir, who string, s series) (err error) {
	l := &updateLab{r: r}
	if l.lab, err = netns.New(); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, l.close()) }()
	if l.place, err = l.lab.Public(netns.Link{}); err != nil {
		return err
	}
	at := endpoint{exec: l.place.Within(), ip: loopback.ip}
	if l.holder, err = r.startNodeAt(ctx, at, "updates-near-holder", noDiscoveryFlags...); err != nil {
		return err
	}
	n, err := r.startNodeAt(ctx, at, "updates-near-fetcher", append([]string{"--bootstrap", l.holder.addresses.Peer[0]}, noDiscoveryFlags...)...)
	if err != nil {
		return err
	}
	l.fetcher = append(l.fetcher, n)
	if err := r.awaitPeers(ctx, n, 1); err != nil {
		return err
	}
	if err := r.warm.settle(); err != nil {
		return err
	}
	_, seconds, err := l.fetch(ctx, "near-"+who, img, l.fetcher)
	s.add("updates/near/"+who, seconds)
	return err
}

// skopeoBaseline measures the baseline of skopeo downloading img from docker-registry, with a gzip layer as docker push
// creates it. The result also applies to updates, for which skopeo downloads the whole layer again.
func (r *rig) skopeoBaseline(ctx context.Context, img imageDir, s series) error {
	d, err := r.startDebianRegistry(ctx, "")
	if err != nil {
		return err
	}
	defer d.remove()
	if err := r.skopeo(ctx, nil, "--dest-tls-verify=false", "oci:"+img.path, "docker://"+d.host+"/me/debian:1"); err != nil {
		return err
	}
	lab, err := netns.New()
	if err != nil {
		return err
	}
	defer lab.Close()
	from, err := lab.Public(updatesLink)
	if err != nil {
		return err
	}
	to, err := lab.Public(updatesLink)
	if err != nil {
		return err
	}
	l, err := from.Listen(from.Addr.String() + ":80")
	if err != nil {
		return err
	}
	server := &nethttp.Server{Handler: &testnet.Gate{To: d.host}, ReadHeaderTimeout: time.Minute}
	defer server.Close()
	go func() { _ = server.Serve(l) }() // until it is closed
	before, began := from.Sent(), time.Now()
	dir := filepath.Join(r.dir, skopeo)
	defer os.RemoveAll(dir)
	if err := r.skopeo(ctx, to.Within(), "--src-tls-verify=false", "docker://"+from.Addr.String()+":80/me/debian:1", "oci:"+dir+":1"); err != nil {
		return err
	}
	took, sent := time.Since(began).Seconds(), float64(from.Sent()-before)/float64(img.size)
	s.add("updates/"+skopeo+"/seconds", took)
	s.add("updates/"+skopeo+"/bytes", sent)
	r.logf("%s: %.4f × the size, %.2f s", skopeo, sent, took)
	return nil
}

func (r *rig) skopeo(ctx context.Context, within []string, args ...string) error {
	line := append(within, append([]string{skopeo, "--insecure-policy", "copy", "--quiet"}, args...)...)
	cmd := exec.CommandContext(ctx, line[0], line[1:]...)
	cmd.Env = append(os.Environ(), "HOME="+r.dir)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: choose rows with -run: %s", err, bytes.TrimSpace(out))
	}
	return nil
}
