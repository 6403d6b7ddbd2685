package world

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strconv"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/internal/testenv/testcert"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/nameproof"
	"github.com/dockchains/dockchain/node/serve/guests"
	"github.com/dockchains/dockchain/node/trust/claims"
)

// Stranger starts a node that knows no peer. As by default, it checks names and meets hosts. It trusts the certificates
// of the registries and guest hosts that exist by now.
func (w *World) Stranger(settings ...Setting) *Member {
	w.t.Helper()
	roots := x509.NewCertPool()
	for _, r := range w.registries {
		roots.AppendCertsFromPEM(r.certificate)
	}
	w.lans++
	return w.addMember(w.lans, append(settings, NoSecret, func(cfg *node.Config) {
		// With only a loopback address, it stays out of the mainline DHT, which needs UDP.
		cfg.Peer = []string{"/ip4/127.0.0.1/tcp/" + strconv.Itoa(peerPort)}
		cfg.Bootstrap, cfg.FindPeers = nil, true
		cfg.Names = claims.Config{Check: true, Roots: roots}
	}))
}

// A GuestHost is the web server in front of a node that serves guests at its author's domain. It has the faults of a
// registry.
type GuestHost struct {
	*Registry
	Author *Member
}

// AddGuestHost starts a [World.Stranger] whose author has claimed name, and the web server of that name. Its peer port
// is closed.
func (w *World) AddGuestHost(name, ip string) GuestHost {
	w.t.Helper()
	dir := filepath.Join(w.dir, name)
	w.must(os.MkdirAll(dir, 0o700))
	pair, err := tls.LoadX509KeyPair(testcert.Write(w.t, dir, name, -1, 365))
	w.must(err)
	r := w.addRegistry(name, name, ip, []tls.Certificate{pair})
	m := w.Stranger(func(cfg *node.Config) { cfg.Guests = guests.Config{Name: name, Listen: guestAddress, Pulls: -1} })
	r.mu.Lock()
	r.guests = &httputil.ReverseProxy{
		Rewrite: func(req *httputil.ProxyRequest) {
			req.SetURL(&url.URL{Scheme: "http", Host: guestAddress})
			req.SetXForwarded()
			req.Out.Host = name
		},
		Transport: &http.Transport{DialContext: sockets.DialFunc(m.Host, net.Dialer{}), DisableKeepAlives: true},
		ErrorLog:  r.server.ErrorLog,
	}
	r.mu.Unlock()
	m.claim(name)
	return GuestHost{r, m}
}

// OpenPeerPort forwards the host's peer port to its node.
func (h GuestHost) OpenPeerPort() {
	port := strconv.Itoa(peerPort)
	l, err := h.Host.Listen(net.ListenConfig{}, "tcp", ":"+port)
	h.w.must(err)
	h.w.t.Cleanup(func() { _ = l.Close() })
	pipe := func(to, from net.Conn) {
		_, _ = io.Copy(to, from) // either end may hang up
		_ = to.Close()
	}
	go func() {
		for outside, err := l.Accept(); err == nil; outside, err = l.Accept() {
			inside, err := h.Author.Host.Dial(h.w.t.Context(), net.Dialer{}, "tcp", "127.0.0.1:"+port)
			if err != nil {
				_ = outside.Close()
				continue
			}
			go pipe(inside, outside)
			go pipe(outside, inside)
		}
	}()
}

func (m *Member) claim(name string) {
	m.w.t.Helper()
	claimed, err := m.API().Claim(m.w.t.Context(), api.ClaimRequest{Name: name})
	m.w.must(err)
	if !claimed.Claim.Holds {
		m.w.t.Fatalf("the claim of %s does not hold: %s", name, claimed.Claim.Problem)
	}
}

// A KeptNamespace is a namespace of a registry that is an author's keeper.
type KeptNamespace struct {
	Name   string // HOST/NAMESPACE
	Author *Member

	registry *Registry
}

// AddKeptNamespace starts a [World.Stranger] whose author has claimed a namespace of r, and named it as her keeper.
func (r *Registry) AddKeptNamespace(namespace string) KeptNamespace {
	r.w.t.Helper()
	k := KeptNamespace{Name: r.Name + "/" + namespace, Author: r.w.Stranger(), registry: r}
	proof := nameproof.NewImage(k.Author.Author())
	k.store(nameproof.Tag, proof.Manifest, proof.Config, proof.Layer)
	k.Author.claim(k.Name)
	_, err := k.Author.API().ChooseKeeper(r.w.t.Context(), api.KeeperChoice{Namespace: k.Name})
	r.w.must(err)
	return k
}

// Upload gives the registry the releases and the log that it lacks, as each command that signs does.
func (k KeptNamespace) Upload() {
	w, c := k.registry.w, k.Author.API()
	w.t.Helper()
	missing, err := c.MissingUploads(w.t.Context(), api.MissingUploadsRequest{Namespace: k.Name})
	w.must(err)
	for _, img := range missing.Images {
		k.storeImage(img)
	}
	log, err := c.KeptLog(w.t.Context(), api.KeptLogRequest{Namespace: k.Name})
	w.must(err)
	for _, img := range log.Before {
		k.storeImage(img)
	}
	if log.Image != nil {
		k.storeImage(*log.Image)
	}
}

func (k KeptNamespace) storeImage(img api.KeptImage) {
	w := k.registry.w
	var blobs [][]byte
	for _, b := range img.Blobs {
		if b.Data == nil {
			file, err := k.Author.API().OpenKeptBlob(w.t.Context(), b.Digest)
			w.must(err)
			b.Data, err = io.ReadAll(file)
			w.must(err)
			w.must(file.Close())
		}
		blobs = append(blobs, b.Data)
	}
	k.store(img.Tag, img.Manifest, blobs...)
}

// store puts a manifest and its blobs into the repository dockchain.
func (k KeptNamespace) store(tag string, manifest []byte, blobs ...[]byte) {
	k.registry.update(k.Name+"/dockchain:"+tag, func(repo *repository, tag string) {
		repo.tags[tag] = digest.FromBytes(manifest)
		for _, b := range append(blobs, manifest) {
			d := digest.FromBytes(b)
			k.registry.w.blobs.Store(d, b)
			repo.blobs[d] = int64(len(b))
		}
	})
}
