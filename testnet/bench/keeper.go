package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	nethttp "net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/netns"
)

// keeperLink gives a job 100 Mbit/s, and a round trip of 40 ms.
var keeperLink = netns.Link{Delay: 20 * time.Millisecond, Rate: 100e6 / 8}

// keeperRows returns the rows that publish a Debian image from an empty home directory, until the command exits.
func keeperRows() []plannedRow {
	row := func(name, what string, bound float64) plannedRow {
		name = "keeper/" + name
		return plannedRow{
			name: name, what: what, unit: seconds, digits: 2, aim: &aim{ratio: true, bound: bound},
			ours: name + "/" + ours,
			who:  "skopeo to docker-registry", peer: name + "/" + skopeo,
		}
	}
	return []plannedRow{
		row("first", "the first release, both with a gzip layer", 1.2),
		row("update", "one package changed: an uncompressed layer, against gzip", 0.3),
	}
}

func (r *rig) keeper(ctx context.Context, s series) error {
	tree, err := r.debianTree(ctx)
	if err != nil {
		return err
	}
	var layouts []string
	for _, release := range debianReleases[:2] {
		img, err := r.debianImage(tree, release)
		if err == nil {
			err = r.skopeo(ctx, nil, "oci:"+img.path, "oci:"+img.path+"-gzip:1")
		}
		if err != nil {
			return err
		}
		r.logf("%s: %d MB", release.name, img.size/oneMB)
		layouts = append(layouts, "oci:"+img.path)
	}
	for range r.rounds {
		if err := r.keeperRound(ctx, layouts[0], layouts[1], s); err != nil {
			return err
		}
	}
	return nil
}

func (r *rig) keeperRound(ctx context.Context, first, second string, s series) error {
	lab, err := netns.New()
	if err != nil {
		return err
	}
	defer lab.Close()
	server, err1 := lab.Public(netns.Link{})
	job, err2 := lab.Home(netns.Cone, keeperLink)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	keeper, err := r.runIsolated(ctx, server, filepath.Join(r.dir, "keeper"))
	if err != nil {
		return err
	}
	defer keeper.remove()
	client := &nethttp.Client{Transport: &nethttp.Transport{DialContext: server.DialContext}}
	registry, err := r.startDebianRegistryAt(ctx, endpoint{exec: server.Within()}, server.Addr.String()+":80", "", client)
	if err != nil {
		return err
	}
	defer registry.remove()

	env := append(r.nodeEnv(filepath.Join(keeper.home, "laptop")), "TMPDIR="+r.dir)
	run := func(row string, args ...string) string {
		line := append(job.WithinResolving(filepath.Join(keeper.home, "resolv.conf")), args...)
		cmd, began := exec.CommandContext(ctx, line[0], line[1:]...), time.Now()
		var messages strings.Builder
		cmd.Env, cmd.Stderr = env, &messages
		out, failure := cmd.Output()
		if failure != nil {
			err = cmp.Or(err, fmt.Errorf("%s: %w: %s", args[1], failure, &messages))
		} else if row != "" {
			s.add("keeper/"+row, time.Since(began).Seconds())
		}
		return strings.TrimSpace(string(out))
	}
	push := func(row, layout string) {
		run(row+"/"+skopeo, skopeo, "--insecure-policy", "copy", "--dest-tls-verify=false", layout+"-gzip",
			"docker://"+registry.host+"/app:"+row)
	}
	author := run("", r.binary, "author", "create", "-o", "name")
	if _, failure := keeper.Pin(ctx, api.PinRequest{Target: author + "/*", Follow: true}, nil); failure != nil {
		return cmp.Or(err, failure)
	}
	env = append(env, "DOCKCHAIN_CI_KEY="+run("", r.binary, "author", "ci-key", "--keeper", server.Addr.String()))
	push("first", first)
	run("first/"+ours, r.binary, "publish", first+"-gzip", "--as", "me/gzip:1")
	run("", r.binary, "publish", first, "--as", "me/app:1")
	push("update", second)
	run("update/"+ours, r.binary, "publish", second, "--as", "me/app:2")
	return err
}
