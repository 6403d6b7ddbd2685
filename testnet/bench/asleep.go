package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	nethttp "net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/netns"
)

const (
	asleepHost      = "hub.example"
	asleepNamespace = asleepHost + "/alice"
	asleepReleases  = 1000
)

// asleepRows returns the rows of an author whose keeper is a registry.
func asleepRows() []plannedRow {
	timed := func(name, what string) plannedRow {
		name = "asleep/" + name
		return plannedRow{
			name: name, what: what, unit: seconds, digits: 2, aim: &aim{ratio: true, bound: 1.15},
			ours: name + "/" + ours, who: "skopeo copy", peer: name + "/" + skopeo,
		}
	}
	counted := func(name, who string, most float64) plannedRow {
		name = "asleep/thousandth/" + name
		return plannedRow{name: name, what: "the 1,000th release, beyond its image: " + who, unit: "kB", aim: &aim{bound: most}, ours: name}
	}
	return []plannedRow{
		timed("publish", "publish 100 MB without a running node"),
		timed("fetch", "a stranger's first fetch of 100 MB, by its link"),
		counted("author", "all bytes on her link", 300),
		counted("reader", "all bytes on the link of a reader who is up to date", 200),
	}
}

// An asleepLab has a registry behind TLS, and the machines of an author and a reader, who cannot reach each other.
type asleepLab struct {
	*rig
	dir            string
	author, reader *netns.Place
	err            error // of the first command that has failed
}

func (r *rig) asleep(ctx context.Context, plan []plannedRow, s series) error {
	if needs(plan, "asleep/publish") || needs(plan, "asleep/fetch") {
		for range r.rounds {
			if err := r.inAsleepLab(ctx, keeperLink, func(l *asleepLab) error { return l.timeTransfers(ctx, s) }); err != nil {
				return err
			}
		}
	}
	if !needs(plan, "asleep/thousandth") {
		return nil
	}
	return r.inAsleepLab(ctx, netns.Link{}, func(l *asleepLab) error { return l.countThousandth(ctx, s) })
}

func (r *rig) inAsleepLab(ctx context.Context, link netns.Link, run func(*asleepLab) error) error {
	lab, err := netns.New()
	if err != nil {
		return err
	}
	defer lab.Close()
	server, err1 := lab.Public(netns.Link{})
	author, err2 := lab.Home(netns.Symmetric, link)
	reader, err3 := lab.Home(netns.Symmetric, link)
	dir, err4 := os.MkdirTemp(r.dir, "asleep")
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	inside := &nethttp.Transport{DialContext: server.DialContext, MaxIdleConnsPerHost: 16}
	registry, err := r.startDebianRegistryAt(ctx, endpoint{exec: server.Within()}, "127.0.0.1:80", "", &nethttp.Client{Transport: inside})
	if err != nil {
		return err
	}
	defer registry.remove()
	listener, err := server.Listen(":443")
	if err != nil {
		return err
	}
	web, err := netns.NewWeb(listener)
	if err != nil {
		return err
	}
	defer web.Close()
	web.Handle(asleepHost, &httputil.ReverseProxy{Transport: inside, Rewrite: func(req *httputil.ProxyRequest) {
		req.SetURL(&url.URL{Scheme: "http", Host: registry.host})
		req.SetXForwarded()
	}})
	dns, err := server.ServeDNS()
	if err != nil {
		return err
	}
	defer dns.Close()
	dns.Set(asleepHost, server.Addr)
	err = errors.Join(
		os.WriteFile(filepath.Join(dir, "resolv.conf"), fmt.Appendln(nil, "nameserver", server.Addr), 0o600),
		os.WriteFile(filepath.Join(dir, "ca.pem"), web.Authority(), 0o600),
		os.Mkdir(filepath.Join(dir, "author"), 0o700), os.Mkdir(filepath.Join(dir, "reader"), 0o700))
	l := &asleepLab{rig: r, dir: dir, author: author, reader: reader, err: err}
	l.run(ctx, author, r.binary, "author", "create")
	l.run(ctx, author, r.binary, "author", "claim", asleepNamespace)
	l.run(ctx, author, r.binary, "config", "set", "keeper", "docker://"+asleepNamespace)
	if l.err != nil {
		return l.err
	}
	return run(l)
}

func (l *asleepLab) home(at *netns.Place) string {
	if at == l.author {
		return filepath.Join(l.dir, "author")
	}
	return filepath.Join(l.dir, "reader")
}

func (l *asleepLab) within(at *netns.Place) []string {
	return append(at.WithinResolving(filepath.Join(l.dir, "resolv.conf")), "env", "SSL_CERT_FILE="+filepath.Join(l.dir, "ca.pem"),
		"DOCKCHAIN_HOME="+filepath.Join(l.home(at), "data"), "DOCKER_HOST=unix://"+filepath.Join(l.dir, "none"))
}

// run returns a command's output and its seconds.
func (l *asleepLab) run(ctx context.Context, at *netns.Place, args ...string) (string, float64) {
	line := slices.Concat(l.within(at), args)
	cmd, began := exec.CommandContext(ctx, line[0], line[1:]...), time.Now()
	var messages strings.Builder
	cmd.Env, cmd.Stderr = l.nodeEnv(l.home(at)), &messages
	out, err := cmd.Output()
	if err != nil {
		l.err = cmp.Or(l.err, fmt.Errorf("%s: %w: %s", args[1], err, &messages))
	}
	return string(out), time.Since(began).Seconds()
}

func (l *asleepLab) startNode(ctx context.Context, at *netns.Place) (*nodeProcess, error) {
	return l.runNode(ctx, endpoint{exec: l.within(at)}, l.home(at),
		"--log-level", "warn", "--mdns=false", "--find-peers=false", "--mainline-dht=false", "--port-mapping=false")
}

// publish returns the link of the release, and the command's seconds.
func (l *asleepLab) publish(ctx context.Context, img imageDir, tag string) (string, float64) {
	out, took := l.run(ctx, l.author, l.binary, "publish", "oci:"+img.path, "--as", "me/app:"+tag, "--yes")
	_, link, _ := strings.Cut(out, "magnet:")
	link, _, _ = strings.Cut(link, "\n")
	return "magnet:" + link, took
}

func (l *asleepLab) timeTransfers(ctx context.Context, s series) error {
	img, err := makeImage(filepath.Join(l.dir, "image"), 4, 100*oneMB)
	if err != nil {
		return err
	}
	reader, err := l.startNode(ctx, l.reader)
	if err != nil {
		return err
	}
	defer reader.kill()
	copyImage := func(at *netns.Place, from, to string) float64 {
		_, took := l.run(ctx, at, skopeo, "--insecure-policy", "copy", "--quiet", "--preserve-digests", from, to)
		return took
	}
	const plain = "docker://" + asleepNamespace + "/plain:1" // publish would mount the layers of app
	s.add("asleep/publish/"+skopeo, copyImage(l.author, "oci:"+img.path, plain))
	link, took := l.publish(ctx, img, "1")
	s.add("asleep/publish/"+ours, took)
	s.add("asleep/fetch/"+skopeo, copyImage(l.reader, plain, "oci:"+filepath.Join(l.dir, "copy")))
	_, took = l.run(ctx, l.reader, l.binary, "fetch", link)
	s.add("asleep/fetch/"+ours, took)
	return l.err
}

func (l *asleepLab) countThousandth(ctx context.Context, s series) error {
	author, err := l.startNode(ctx, l.author)
	if err != nil {
		return err
	}
	defer author.kill()
	reader, err := l.startNode(ctx, l.reader)
	if err != nil {
		return err
	}
	defer reader.kill()
	var img imageDir
	for n := 1; n <= asleepReleases; n++ {
		if img, err = makeImage(filepath.Join(l.dir, fmt.Sprint("image", n)), 1, 1000); err != nil {
			return err
		}
		if n < asleepReleases-1 {
			_, err = author.Publish(ctx, api.PublishRequest{Source: "oci:" + img.path, As: fmt.Sprint("me/app:", n)}, nil)
		} else if n < asleepReleases {
			link, _ := l.publish(ctx, img, fmt.Sprint(n)) // uploads all
			l.run(ctx, l.reader, l.binary, "fetch", link)
		}
		if err = cmp.Or(err, l.err); err != nil {
			return err
		}
	}
	count := func(row string, at *netns.Place, do func()) {
		before := at.Sent() + at.Received()
		do()
		s.add("asleep/thousandth/"+row, float64(int64(at.Sent()+at.Received()-before)-img.size)/1e3)
	}
	var link string
	count("author", l.author, func() { link, _ = l.publish(ctx, img, fmt.Sprint(asleepReleases)) })
	count("reader", l.reader, func() { l.run(ctx, l.reader, l.binary, "fetch", link) })
	return l.err
}
