package main

import (
	"context"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	nethttp "net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/testnet/netns"
)

// A downloadLab is a network namespace with a cloudRegistry, nodes and clients. It serves one round of one row.
type downloadLab struct {
	r        *rig
	t        testing.TB
	row      string
	samples  series
	place    *netns.Place
	registry *cloudRegistry
	client   *nethttp.Client

	directURL string // where clients without a node pull
}

func (r *rig) openDownloadLab(t testing.TB, row string, s series) *downloadLab {
	l := &downloadLab{r: r, t: tempDirTB{t, r.dir}, row: row, samples: s, directURL: "https://" + cloudHost}
	lab, err := netns.New()
	l.check(err)
	t.Cleanup(func() { l.check(lab.Close()) })
	l.place, err = lab.Public(netns.Link{})
	l.check(err)
	dns, err := l.place.ServeDNS()
	l.check(err)
	t.Cleanup(func() { _ = dns.Close() })
	dns.Set(cloudHost, l.place.Addr)
	dns.Set(storageHost, l.place.Addr)
	listener, err := l.place.Listen(l.place.Addr.String() + ":443")
	l.check(err)
	l.registry = startCloudRegistry(listener)
	t.Cleanup(l.registry.server.Close)

	l.client = l.registry.server.Client()
	transport := l.client.Transport.(*nethttp.Transport)
	transport.DialContext = func(ctx context.Context, network, to string) (net.Conn, error) {
		if strings.HasSuffix(to, ":443") {
			to = listener.Addr().String()
		}
		return l.place.DialContext(ctx, network, to)
	}
	return l
}

func (l *downloadLab) check(err error) {
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *downloadLab) resolvConf() string { return fmt.Sprintln("nameserver", l.place.Addr) }

func (l *downloadLab) authority() string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: l.registry.server.Certificate().Raw}))
}

// record adds a sample to a series below the row's name.
func (l *downloadLab) record(name string, v float64) {
	l.r.logf("%s/%s: %.2f", l.row, name, v)
	l.samples.add(l.row+"/"+name, v)
}

// time records the seconds that f takes.
func (l *downloadLab) time(name string, f func() error) {
	began := time.Now()
	l.check(f())
	l.record(name, time.Since(began).Seconds())
}

// push adds an image whose layers have this size, divided by -scale.
func (l *downloadLab) push(layers int, size int64) *cloudImage {
	img, err := l.registry.push(layers, l.r.scaled(size))
	l.check(err)
	return img
}

// with returns the same lab for another rig. What is started in it ends with t.
func (l *downloadLab) with(t testing.TB, r *rig) *downloadLab {
	other := *l
	other.r, other.t = r, tempDirTB{t, r.dir}
	return &other
}

// file returns the path of a new file with this text.
func (l *downloadLab) file(text string) string {
	path := filepath.Join(l.t.TempDir(), "file")
	l.check(os.WriteFile(path, []byte(text), 0o600))
	return path
}

// within returns a prefix that runs a command in the lab, where it finds and trusts the registry.
func (l *downloadLab) within() []string {
	return append(l.place.WithinResolving(l.file(l.resolvConf())),
		"env", "NO_PROXY=*", "SSL_CERT_FILE="+l.file(l.authority()), "DOCKER_HOST=unix://"+l.r.dir+"/none")
}

// cpu returns the CPU seconds that the nodes have used.
func (l *downloadLab) cpu(site mesh) (sum float64) {
	for _, n := range site {
		used, err := n.cpu()
		l.check(err)
		sum += used
	}
	return sum
}

// startSite starts the members of a new site, and waits until they have met. The lab's end deletes their data.
func (l *downloadLab) startSite(members int, args ...string) (site mesh) {
	ctx, dir := l.t.Context(), l.t.TempDir()
	at := endpoint{ip: loopback.ip, exec: l.within()}
	args = append(args, "--work", "16", "--find-peers=false", "--mainline-dht=false", "--keep-free", "1GB")
	if members > 1 { // deriving the site's key would set the peak of the memory row
		args = append(args, "--site", "lab", "--site-secret", l.file("a secret that only this site knows"))
	}
	for i := range members {
		n, err := l.r.startNodeAt(ctx, at, fmt.Sprint(filepath.Base(dir), "/", i), args...)
		l.check(err)
		l.t.Cleanup(n.kill)
		for _, other := range site {
			l.check(n.dial(ctx, other))
		}
		site = append(site, n)
	}
	for _, n := range site {
		l.check(await(ctx, n.process, func() (bool, error) {
			status, err := n.Status(ctx)
			return members == 1 || err == nil && status.Site != nil && status.Site.Members >= members-1, err
		}))
	}
	return site
}

// get downloads a path of the image's repository, and checks its size. It uses n as a mirror, unless n is nil.
func (l *downloadLab) get(n *nodeProcess, img *cloudImage, path, byteRange string, size int64) error {
	url := fmt.Sprintf("%s/v2/%s/%s", l.directURL, img.repo, path)
	if n != nil {
		url = fmt.Sprintf("http://%s/v2/%s/%s?ns=%s", n.addresses.Registry, img.repo, path, cloudHost)
	}
	req, err := nethttp.NewRequestWithContext(l.t.Context(), nethttp.MethodGet, url, nil)
	if err != nil {
		return err
	}
	req.Header.Set("Accept", acceptManifests)
	req.Header.Set("Dockchain-Only", "1") // this client does not fall back to the registry
	if byteRange != "" {
		req.Header.Set("Range", byteRange)
	}
	res, err := l.client.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	// The wrapper hides ReadFrom, whose small buffer would take CPU from the nodes.
	got, err := io.CopyBuffer(struct{ io.Writer }{io.Discard}, res.Body, make([]byte, 256<<10))
	if err == nil && (res.StatusCode >= 300 || got != size) {
		err = fmt.Errorf("getting %s: %s with %d of %d bytes", url, res.Status, got, size)
	}
	return err
}

func (l *downloadLab) getManifest(n *nodeProcess, img *cloudImage) error {
	return l.get(n, img, "manifests/1", "", img.blobs[img.root].Size())
}

// pull downloads the manifest, and then all blobs at once. It uses n as a mirror, unless n is nil.
func (l *downloadLab) pull(n *nodeProcess, img *cloudImage) error {
	if err := l.getManifest(n, img); err != nil {
		return err
	}
	return l.getBlobs(n, img)
}

func (l *downloadLab) getBlobs(n *nodeProcess, img *cloudImage) error {
	var g errgroup.Group
	for _, b := range append([]ocispec.Descriptor{img.manifest.Config}, img.manifest.Layers...) {
		g.Go(func() error { return l.get(n, img, "blobs/"+b.Digest.String(), "", b.Size) })
	}
	return g.Wait()
}
