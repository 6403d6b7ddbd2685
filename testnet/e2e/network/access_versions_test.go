//go:build e2e

package network

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/netns"
)

// beforeOrigins is the last release that marked blobs as public, sometimes falsely.
const beforeOrigins = "76728a5"

func TestAccessAfterUpgrade(t *testing.T) {
	t.Parallel()
	l := newVersionLab(t, beforeOrigins)
	holder := l.machine()
	holder.start(l.old)
	open, closed, marked := l.image(l.public), l.image(l.private), l.image(l.private)
	holder.wantImages(open, closed)
	holder.setLogins("{}")
	holder.wantImages(marked) // with the token of the former login
	l.withNeighbour(holder, func(n *versionMachine) {
		testnet.Await(t, "the old release to leak", func() bool { return n.gets(n, marked) == len(marked.Blobs) })
	})

	holder.start(l.current)
	l.inOutage(func() {
		holder.wantImages(open, closed, marked)
		l.wantPrivate(holder, closed, marked)
	})
	holder.start(l.current) // forgets the outage
	l.wantPrivate(holder, closed, marked)
	l.withNeighbour(holder, func(n *versionMachine) {
		if n.gets(holder, open) != len(open.Blobs) {
			t.Error("a served machine does not get the old public image")
		}
		n.wantImages(open)
		l.wantOneCopy(open)
	})
}

// A versionLab is a local network whose nodes run this program or an old one. Two registries have public addresses.
type versionLab struct {
	*serveLab
	old, current    string // programs
	public, private *fixture.Origin
	ca              string // a file, if there is a verified registry
	down            atomic.Bool
	images          uint64
}

func newVersionLab(t *testing.T, oldCommit string) *versionLab {
	l := &versionLab{
		serveLab: &serveLab{roadLab: newRoadLab(t)},
		old:      fixture.ProgramOf(t, oldCommit),
		current:  fixture.Program(t),
	}
	l.at = l.mustPlace(l.Home(netns.Cone, netns.Link{}))
	l.public, l.private = l.registry(false), l.registry(true)
	return l
}

func (l *versionLab) mustPlace(p *netns.Place, err error) *netns.Place {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
	return p
}

func (l *versionLab) registry(needsLogin bool) *fixture.Origin {
	o, place := fixture.NewOrigin(l.t), l.mustPlace(l.Public(netns.Link{}))
	o.Host = place.Addr.String()
	// Only the public address needs tokens. The test pushes over loopback.
	tokens := (&fixture.Origin{Server: &httptest.Server{URL: "http://" + o.Host}}).RequireTokens()
	l.serve(place, o.Host+":80", l.unlessDown(func(w http.ResponseWriter, r *http.Request) {
		if !needsLogin || !tokens.Intercept(w, r) {
			o.Server.Config.Handler.ServeHTTP(w, r)
		}
	}))
	return o
}

// verifiedRegistry adds a public registry with a certificate that all nodes trust. Call it before any node starts.
func (l *versionLab) verifiedRegistry() *fixture.Origin {
	o, place := fixture.NewOrigin(l.t), l.mustPlace(l.Public(netns.Link{}))
	o.Host = place.Addr.String()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{IPAddresses: []net.IP{net.ParseIP(o.Host)}, NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	listener, listenErr := place.Listen(o.Host + ":443")
	if err := errors.Join(err, listenErr); err != nil {
		l.t.Fatal(err)
	}
	l.ca = l.file("ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})))
	server := &httptest.Server{
		Listener: listener,
		TLS:      &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}},
		Config:   &http.Server{Handler: l.unlessDown(o.Server.Config.Handler.ServeHTTP)},
	}
	server.StartTLS()
	l.t.Cleanup(server.Close)
	return o
}

func (l *versionLab) unlessDown(serve http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if l.down.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		serve(w, r)
	}
}

func (l *versionLab) inOutage(f func()) {
	l.down.Store(true)
	defer l.down.Store(false)
	f()
}

type versionImage struct {
	*testnet.Layout
	registry *fixture.Origin
	tag      string
}

func (l *versionLab) image(registry *fixture.Origin) versionImage {
	l.images++
	i := versionImage{testnet.Image{Seed: l.images, Layers: []int64{1 << 20}}.Lay(l.t), registry, fmt.Sprint(l.images)}
	registry.Push(i.Layout, i.tag)
	return i
}

func (l *versionLab) wantOneCopy(i versionImage) {
	l.t.Helper()
	layer := fixture.LargestBlob(i.Layout)
	if copies := float64(i.registry.BytesSent(layer)) / float64(i.Blobs[layer]); copies > 1.2 {
		l.t.Errorf("the registry sent %.2f copies of image %s", copies, i.tag)
	}
}

// withNeighbour runs a new node without login or secret. It has the old program, which checks less.
func (l *versionLab) withNeighbour(holder *versionMachine, f func(*versionMachine)) {
	l.t.Helper()
	n := &versionMachine{lab: l, place: l.at, home: testnet.Home(l.t)}
	n.setLogins("{}")
	n.start(l.old, "--bootstrap", holder.place.Inside.String())
	defer n.Stop()
	n.awaitPeer(func(p api.PeerStatus) bool { return p.Near })
	f(n)
}

// wantPrivate checks that a neighbour and a served machine get no part of the images.
func (l *versionLab) wantPrivate(holder *versionMachine, images ...versionImage) {
	l.t.Helper()
	l.withNeighbour(holder, func(n *versionMachine) {
		l.t.Helper()
		for _, i := range images {
			if asNeighbour, served := n.gets(n, i), n.gets(holder, i); asNeighbour+served > 0 {
				l.t.Errorf("of image %s, a neighbour got %d blobs, and a served machine %d", i.tag, asNeighbour, served)
			}
		}
	})
}

type versionMachine struct {
	*testnet.Process
	lab   *versionLab
	place *netns.Place
	home  string
}

// machine adds a machine whose user is logged in at the private registry. Call it before any node starts: a new port
// can change the MAC address of the router's bridge.
func (l *versionLab) machine() *versionMachine {
	m := &versionMachine{lab: l, place: l.mustPlace(l.at.Neighbour()), home: testnet.Home(l.t)}
	m.logIn()
	return m
}

func (m *versionMachine) logIn() {
	m.setLogins(fmt.Sprintf(`{"auths":{%q:{"auth":"YW5uOnJpZ2h0"}}}`, m.lab.private.Host)) // ann:right
}

func (m *versionMachine) setLogins(config string) {
	if err := os.WriteFile(filepath.Join(filepath.Dir(m.home), "config.json"), []byte(config), 0o600); err != nil {
		m.lab.t.Fatal(err)
	}
}

// start runs program over the machine's data, in place of a running node.
func (m *versionMachine) start(program string, args ...string) {
	if m.Process != nil {
		m.Stop()
	}
	l := m.lab
	config := l.file("config.toml", fmt.Sprintf("[upstream]\ninsecure = [%q, %q]\n", l.public.Host, l.private.Host))
	within := append(m.place.WithinResolving(os.DevNull), "env", "DOCKER_CONFIG="+filepath.Dir(m.home), "SSL_CERT_FILE="+l.ca)
	common := []string{"--config", config, "--registry", "127.0.0.1:5000", "--serve", "private", "--mainline-dht=false"}
	m.Process = testnet.RunWithin(l.t, within, program, m.home, append(common, args...)...)
}

func (m *versionMachine) awaitPeer(matches func(api.PeerStatus) bool) {
	testnet.Await(m.lab.t, "a peer", func() bool {
		peers, _ := m.Peers(m.lab.t.Context())
		return slices.ContainsFunc(peers, func(p api.PeerStatus) bool { return p.Connected && matches(p) })
	})
}

// wantImages pulls by tag through the machine's own node.
func (m *versionMachine) wantImages(images ...versionImage) {
	m.lab.t.Helper()
	for _, i := range images {
		if err := errors.Join(m.pull(m, i, i.tag)...); err != nil {
			m.lab.t.Errorf("pulling image %s: %v", i.tag, err)
		}
	}
}

// gets pulls by digest through a node, and returns the number of blobs that arrive.
func (m *versionMachine) gets(through *versionMachine, i versionImage) int {
	return len(i.Blobs) - len(m.pull(through, i, i.Root.Digest.String()))
}

// pull returns an error for each blob that does not arrive.
func (m *versionMachine) pull(through *versionMachine, i versionImage, ref string) []error {
	host := "127.0.0.1"
	if through != m {
		host = through.place.Inside.String()
	}
	repo := fmt.Sprintf("http://%s:5000/v2/%s/org/app", host, i.registry.Host)
	errs := []error{m.download(repo+"/manifests/"+ref, i.Root.Digest)}
	for d := range i.Blobs {
		if d != i.Root.Digest {
			errs = append(errs, m.download(repo+"/blobs/"+d.String(), d))
		}
	}
	return slices.DeleteFunc(errs, func(err error) bool { return err == nil })
}

func (m *versionMachine) download(url string, want digest.Digest) error {
	transport := &http.Transport{DialContext: m.place.DialContext, DisableKeepAlives: true}
	res, err := (&http.Client{Transport: transport, Timeout: testnet.Patience}).Get(url)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	if err == nil && digest.FromBytes(b) != want {
		err = fmt.Errorf("%s: %s: %.300q", url, res.Status, b)
	}
	return err
}
