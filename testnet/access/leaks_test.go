package access

// Private images stay private while logins, repositories and downloads change. TestAccessTable has the steady state.

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// wantStaysPrivate checks that served machines, neighbours and members without a login get no part of img from the
// site's first node, also after its restart.
func wantStaysPrivate(w *world.World, site world.Site, img *world.Image, name string) {
	byDigest := (&world.Image{Layout: img.Layout, Name: name}).ByDigest()
	served := w.Machine().Skopeo().Through(site[0])
	clients := []world.Client{site.Add(world.NoSecret).Skopeo(), site.Add().Skopeo(), served}
	ask := func() {
		for _, c := range clients {
			c.WantNoPartOf(img, byDigest) // first, because a refused tag can end the search among peers
			c.WantNoPartOf(img, name)
		}
	}
	ask()
	site[0].Restart()
	site.AwaitMembers()
	ask()
	w.Registry.Fail(http.StatusServiceUnavailable)
	ask()
}

func TestAccessAfterLogout(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(1, world.NoSecret, world.Serve, world.Login("ann"))
		first, next := w.Registry.PushPrivate("pay/api:1", "ann"), w.Registry.PushPrivate("pay/api:2", "ann")
		site[0].Pull(first.Name).WantImage(first)
		time.Sleep(time.Second) // checks in the background end
		site[0].LogOut()
		site[0].Pull(next.Name) // its token is still valid
		wantStaysPrivate(w, site, next, next.Name)
		w.Machine().Skopeo().Through(site[0]).WantNoPartOf(first)
	})
}

func TestAccessAfterRepositoryTurnsPrivate(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(1, world.Serve, world.Login("ann"))
		served := w.Machine().Skopeo().Through(site[0])
		public := w.Registry.Push("pay/api:1", 300_000)
		served.Pull(public.Name).WantImage(public)
		private := w.Registry.PushPrivate("pay/api:2", "ann")
		served.WantNoPartOf(private)
		w.Registry.WantCopies(private, 0)
		site[0].Pull(private.Name).WantImage(private)
		wantStaysPrivate(w, site, private, private.Name)
	})
}

func TestAccessThroughRedirect(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		other := w.AddRegistry("other.example.com", "203.0.113.2")
		site := w.Site(1, world.Serve, world.Login("ann", w.Registry))
		served := w.Machine().Skopeo().Through(site[0])
		tool, private := other.Push("org/tool:1", 300_000), w.Registry.PushPrivate("pay/api:1", "ann")
		served.Pull(tool.Name).WantImage(tool)
		other.Redirect(tool, private)
		served.WantNoPartOf(private, tool.Name)
		w.Registry.WantCopies(private, 0)
		site[0].Pull(tool.Name).WantImage(private)
		wantStaysPrivate(w, site, private, tool.Name)
	})
}

func wantNoByte(t *sim.T, p *world.Pull) {
	t.Helper()
	if n := p.Wait().Received(); n > 0 {
		t.Errorf("%s; it received %d private bytes", p, n)
	}
}

// Another registry knows only the end of a private layer. The node must not add the beginning from its partial file.
func TestAccessToInterruptedDownload(t *testing.T) {
	t.Parallel()
	for name, then := range map[string]func(*world.Member){
		"running":   func(*world.Member) {},
		"restarted": (*world.Member).Restart,
		"killed":    func(m *world.Member) { m.Kill(); m.Start() },
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				other := w.AddRegistry("other.example.com", "203.0.113.2")
				m := w.Site(1, world.Serve, world.Login("ann", w.Registry))[0]
				private := w.Registry.Push("pay/api:1", 4<<20)
				layer := fixture.LargestBlob(private.Layout)
				w.Registry.MakePrivate(private.Name, "ann")
				w.Registry.Throttle(1 << 20)
				if p := m.Containerd().HangUpAfter(2 << 20).Pull(private.Name); !errors.Is(p.Err, world.ErrHungUp) {
					t.Fatal(p)
				}
				w.Registry.Fail(http.StatusServiceUnavailable)
				w.Registry.Host.Reset()
				time.Sleep(time.Minute)
				then(m)

				listing := other.Tag("org/list:1", private)
				other.Refuse("the layer's first MiB", http.StatusNotFound, func(req *http.Request) bool {
					var from int
					_, _ = fmt.Sscanf(req.Header.Get("Range"), "bytes=%d-", &from) // 0 without a range
					return req.Method == http.MethodGet && path.Base(req.URL.Path) == layer.String() && from < 1<<20
				})
				served := w.Machine().Skopeo().Through(m)
				if p := served.Pull(listing.Name); p.Received() > private.Size()-private.Blobs[layer] {
					t.Errorf("%s; it received bytes of the private layer", p)
				}
				wantNoByte(t, served.PullBlob(listing.Name, layer))
			})
		})
	}
}

// The registry gives eve her own manifest, which lists the other team's layers. Her permit must not open them.
func TestAccessOfOtherTeamsMember(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(1, world.Login("ann"))
		eve := site.Add(world.Login("eve"))
		private := w.Registry.PushPrivate("pay/api:1", "ann")
		site[0].Pull(private.Name).WantImage(private)
		w.Registry.MakePrivate("shop/web", "eve")
		listings := w.Registry.List("shop/web", private)
		ask := func() {
			eve.Skopeo().WantNoPartOf(private, listings...)
			if found := append(eve.ProbePeer(site[0], private), storedParts(eve, private)...); len(found) > 0 {
				t.Errorf("eve's node got %q", found)
			}
		}
		// First the registry never gets to refuse a layer.
		repair := w.Registry.Refuse("blobs", http.StatusServiceUnavailable, func(req *http.Request) bool {
			return strings.Contains(req.URL.Path, "/blobs/")
		})
		for range 2 {
			ask()
			repair()
			repair = w.Registry.Fail(http.StatusServiceUnavailable)
			time.Sleep(time.Minute)
			ask()
			repair()
			time.Sleep(time.Minute)
		}
	})
}

func TestAccessOfPeersToArrivingLayer(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(1, world.Login("ann"))
		peers := world.Site{site.Add(world.NoSecret), site.Add(), site.Add(world.Login("eve"))}
		private := w.Registry.PushPrivate("pay/api:1", "ann")
		listings := w.Registry.List("org/list", private)
		w.Registry.Throttle(world.TarSize / 30)
		pull := site[0].StartPull(private.Name)
		time.Sleep(10 * time.Second)
		for _, m := range peers {
			m.Skopeo().WantNoPartOf(private, listings...)
			if found := m.ProbePeer(site[0], private); len(found) > 0 {
				t.Errorf("%s got the layer by %q", m, found)
			}
		}
		if n := pull.Received(); n < world.TarSize/10 || n > world.TarSize {
			t.Errorf("the layer was not arriving: the client has %d bytes", n)
		}
		pull.WantImage(private)
	})
}

func TestAccessWithHeaderOrCertificate(t *testing.T) {
	t.Parallel()
	for name, files := range map[string]func(testing.TB) map[string][]byte{
		"certificate": clientCertificateFiles,
		"header": func(testing.TB) map[string][]byte {
			return map[string][]byte{"hosts.toml": []byte("header.x-key = 'secret'")}
		},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w, machine := world.New(t), t.TempDir()
				dir := filepath.Join(machine, "certs.d", world.RegistryName)
				for file, b := range files(t) {
					err := errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, file), b, 0o600))
					if err != nil {
						t.Fatal(err)
					}
				}
				w.Registry.Refuse("clients without a "+name, http.StatusForbidden, func(req *http.Request) bool {
					return req.Header.Get("X-Key") == "" && len(req.TLS.PeerCertificates) == 0
				})
				site := w.Site(1, world.Serve, func(cfg *node.Config) { cfg.Upstream.MachineDir = machine })
				private := w.Registry.Push("pay/api:1", 300_000)
				w.Machine().Skopeo().Through(site[0]).WantNoPartOf(private)
				w.Registry.WantCopies(private, 0)
				site[0].Pull(private.Name).WantImage(private)
				wantStaysPrivate(w, site, private, private.Name)
			})
		})
	}
}

func clientCertificateFiles(t testing.TB) map[string][]byte {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour)}
	cert, certErr := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	der, keyErr := x509.MarshalPKCS8PrivateKey(key)
	if err := errors.Join(certErr, keyErr); err != nil {
		t.Fatal(err)
	}
	return map[string][]byte{
		"client.cert": pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}),
		"client.key":  pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}),
	}
}
