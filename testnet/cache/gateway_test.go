package cache

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/authn"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/partial"
	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"golang.org/x/crypto/bcrypt"

	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// The Accept headers of containerd's pushes and pulls. oras sends a list like the latter.
const (
	acceptToPush = ocispec.MediaTypeImageManifest + ", */*"
	acceptToPull = ocispec.MediaTypeImageManifest + ", " + ocispec.MediaTypeImageIndex + ", */*"
)

func asGateway(cfg *node.Config) { cfg.PublishPushes = []string{"acme/*"} }

func (x *team) withLogin(cfg *node.Config) {
	hash, err := bcrypt.GenerateFromPassword([]byte("secret"), bcrypt.MinCost)
	x.must(nil, err)
	cfg.RegistryHtpasswd = filepath.Join(x.t.TempDir(), "users")
	x.must(nil, os.WriteFile(cfg.RegistryHtpasswd, fmt.Appendf(nil, "ci:%s\n", hash), 0o600))
}

// gateway starts a gateway with a key for CI, whose keeper follows all repositories.
func (x *team) gateway(settings ...world.Setting) *world.Member {
	x.server.Follow(x.laptop, "*")
	return x.w.Job(x.laptop.CIKey(), append(settings, asGateway)...)
}

// craneAt is cosignAt with the library's own user agent, and the login of withLogin.
func (x *team) craneAt(m *world.Member, path string) cosignClient {
	c := x.cosignAt(m, path)
	c.options = append(c.options, remote.WithUserAgent("crane"), remote.WithAuth(&authn.Basic{Username: "ci", Password: "secret"}))
	return c
}

// ask sends one request with that login to the path below /v2/. mediaType is both accepted and declared.
func (x *team) ask(m *world.Member, method, path, mediaType string, body []byte) (status int, answer string) {
	x.t.Helper()
	req, err := http.NewRequest(method, "http://127.0.0.1:5000/v2/"+path, bytes.NewReader(body))
	x.must(nil, err)
	req.Header = http.Header{"Accept": {mediaType}, "Content-Type": {mediaType}}
	req.SetBasicAuth("ci", "secret")
	res, err := (&http.Transport{DialContext: sockets.DialFunc(m.Host, net.Dialer{}), DisableKeepAlives: true}).RoundTrip(req)
	x.must(nil, err)
	b, err := io.ReadAll(res.Body)
	x.must(res.Body.Close(), err)
	return res.StatusCode, string(b)
}

func (x *team) wantStatus(want int, m *world.Member, method, path, mediaType string) (answer string) {
	x.t.Helper()
	status, answer := x.ask(m, method, path, mediaType, nil)
	if status != want {
		x.t.Errorf("%s %s: got %d %s, want %d", method, path, status, answer, want)
	}
	return answer
}

func (x *team) digestOf(of interface{ Digest() (v1.Hash, error) }) string {
	d, err := of.Digest()
	x.must(nil, err)
	return d.String()
}

func (x *team) randomImage(size int64) v1.Image {
	img, err := random.Image(size, 1)
	x.must(nil, err)
	return img
}

func indexOf(platform v1.Image) v1.ImageIndex {
	return mutate.AppendManifests(empty.Index, mutate.IndexAddendum{Add: platform})
}

func (x *team) tagsAtKeeper(repo string) (tags []string) {
	all, err := x.server.Node.Primary().Ledger.Tags(x.laptop.Node.Primary().Me.ID, repo, "", 100)
	x.must(nil, err)
	for _, t := range all {
		tags = append(tags, t.Name)
	}
	return tags
}

func TestGatewayPublishesOnlyMatchingPushes(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		x.server.Follow(x.laptop, "*")
		gateway := x.w.Job(x.laptop.CIKey())
		earlier, img, unmerged := x.image(100), x.image(1000), x.image(100)
		gateway.Push("me/acme/app:earlier", earlier)
		asGateway(&gateway.Config)
		gateway.Restart()

		gateway.Push("acme/app@"+unmerged.Root.Digest.String(), unmerged)
		gateway.Push("me/other:1", img)
		gateway.Push("acme2/app:1", img)
		gateway.Push("acme/app:1", img)
		if got := x.tagsAtKeeper("acme/app"); !slices.Equal(got, []string{"1"}) || !x.server.Has(img) || x.tagsAtKeeper("other") != nil {
			t.Errorf("the keeper has %q, want the tag 1 with its image", got)
		}
		x.wantStatus(200, gateway, "HEAD", "acme/app/manifests/earlier", acceptToPull)
		x.wantStatus(404, gateway, "HEAD", "acme/app/manifests/earlier", acceptToPush)

		for _, ref := range []string{":1", "@" + img.Root.Digest.String()} {
			answer := x.wantStatus(405, gateway, "DELETE", "acme/app/manifests/"+ref[1:], "")
			if !strings.Contains(answer, "dockchain revoke me/acme/app"+ref) || !strings.Contains(answer, "--keep") {
				t.Errorf("the refusal lacks a command: %s", answer)
			}
		}
		for d := range img.Blobs {
			if status, _ := x.ask(gateway, "DELETE", "acme/app/blobs/"+d.String(), "", nil); status != 405 {
				t.Errorf("deleting a released blob: got %d", status)
			}
		}
		placeholder, err := mutate.Config(empty.Image, v1.Config{Labels: map[string]string{"delete-tag": "1"}})
		x.must(nil, err)
		x.wantError(x.craneAt(gateway, "acme/app").push("1", placeholder), "dockchain revoke")
		x.wantStatus(202, gateway, "DELETE", "acme/app/manifests/earlier", "")
		x.wantStatus(202, gateway, "DELETE", "acme/app/manifests/"+unmerged.Root.Digest.String(), "")
		gateway.Pull("acme/app:1").WantImage(img)

		_, err = gateway.API().SetRepo(t.Context(), "acme/app", api.RepositorySettings{PublishOnPush: new(false)})
		x.wantError(err, "publish_pushes")
		err = gateway.API().SetAlias(t.Context(), api.Alias{Name: "acme", Author: x.server.Author(), Force: true})
		x.wantError(err, "publish_pushes")
	})
}

func TestGatewayRefusesToStart(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		m := x.w.Site(1, world.NoSecret)[0]
		m.Push("plain/app:1", x.image(100))
		x.must(nil, m.API().SetAlias(t.Context(), api.Alias{Name: "bob", Author: x.server.Author()}))
		x.must(m.API().AddNetwork(t.Context(), api.NetworkRequest{Name: "corp"}))
		network := m.Node.Primary().Ledger.Network()
		for _, c := range []struct{ pattern, network, want string }{
			{"acme/*", "", "DOCKCHAIN_CI_KEY"},
			{"plain/*", network, "repo rm plain/app"},
			{"bob/app", network, "alias rm bob"},
			{"corp/*", network, "private network corp"},
		} {
			next := m.Config
			next.PublishPushes, next.Network = []string{c.pattern}, c.network
			x.wantError(m.Node.CheckRestart(t.Context(), next), c.want)
			m.Stop()
			m.Config, next = next, m.Config
			x.wantError(m.TryStart(), c.want)
			m.Config = next
			m.Start()
		}
	})
}

func TestGatewayConfinesLogins(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		x.server.Follow(x.laptop, "*")
		private := x.w.Registry.PushPrivate("org/private:1", "alice")
		gateway := x.w.Job(x.laptop.CIKey(), world.Login("alice"))
		gateway.Pull(private.Name).WantImage(private)
		plain, released := gateway.Push("plain:1", x.image(100)), x.publish(gateway, "app:1", x.image(100)).Image
		asGateway(&gateway.Config)
		x.withLogin(&gateway.Config)
		gateway.Config.LoginsFor = "all"
		gateway.Restart()

		host, path, _ := strings.Cut(strings.TrimSuffix(private.Name, ":1"), "/")
		for _, path := range []string{
			"_catalog", "plain/manifests/1", "me/app/manifests/1", "me/app/tags/list", host + "/" + path + "/manifests/1",
			path + "/manifests/1?ns=" + host, "acme/app/manifests/1?ns=" + host, "../v1/search?q=app",
		} {
			if status, answer := x.ask(gateway, "GET", path, acceptToPull, nil); status < 400 {
				t.Errorf("%s: got %d %s", path, status, answer)
			}
		}
		for _, img := range []*world.Image{private, plain, released} {
			for d := range img.Blobs {
				x.wantStatus(404, gateway, "GET", "acme/app/blobs/"+d.String(), "")
				for _, from := range []string{"", "&from=plain", "&from=me/app"} {
					x.wantStatus(202, gateway, "POST", "acme/app/blobs/uploads/?mount="+d.String()+from, "")
				}
			}
			x.wantNoSmuggling(gateway, "acme/app", img)
		}

		img := x.randomImage(100)
		x.must(nil, x.craneAt(gateway, "acme/app").push("1", img))
		layers, err := img.Layers()
		x.must(nil, err)
		x.wantStatus(200, gateway, "GET", "acme/web/blobs/"+x.digestOf(layers[0]), "")
		x.wantStatus(201, gateway, "POST", "acme/web/blobs/uploads/?from=acme/app&mount="+x.digestOf(layers[0]), "")
	})
}

// wantNoSmuggling uploads only img's manifest, as a blob, and wants m to refuse an index that lists it.
func (x *team) wantNoSmuggling(m *world.Member, repo string, img *world.Image) {
	x.t.Helper()
	manifest, err := os.ReadFile(img.Path(img.Root.Digest))
	x.must(nil, err)
	x.ask(m, "POST", repo+"/blobs/uploads/?digest="+img.Root.Digest.String(), "", manifest)
	index := fmt.Appendf(nil, `{"schemaVersion":2,"manifests":[{"mediaType":%q,"digest":%q,"size":%d}]}`,
		img.Root.MediaType, img.Root.Digest, img.Root.Size)
	if status, answer := x.ask(m, "PUT", repo+"/manifests/stolen", ocispec.MediaTypeImageIndex, index); status != 404 {
		x.t.Errorf("an index of %s: got %d %s, want 404", img.Name, status, answer)
	}
}

func TestPushCannotPublishCachedLayers(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		private := x.w.Registry.PushPrivate("org/private:1", "alice")
		m := x.w.Site(1, world.NoSecret, world.Login("alice"))[0]
		m.Pull(private.Name).WantImage(private)
		x.publishing(m, "app")
		x.wantNoSmuggling(m, "me/app", private)
		time.Sleep(5 * time.Second)
		x.server.Pull(m.Author() + "/app:stolen").WantNothing()
	})
}

func TestGatewayEvictsConfirmedReleases(t *testing.T) {
	for _, kind := range []string{"key for CI", "author", "no keeper"} {
		t.Run(kind, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				const size = 200_000
				x := newTeam(t)
				gateway := x.laptop
				if kind == "key for CI" {
					gateway = x.gateway()
				} else {
					x.server.Follow(x.laptop, "*")
					gateway.Config.Network, gateway.Config.Bootstrap = gateway.Node.Primary().Ledger.Network(), nil
					asGateway(&gateway.Config)
				}
				if kind == "no keeper" {
					gateway.Config.Keeper = nil
				}
				gateway.Restart()
				app, platform, unmerged := x.craneAt(gateway, "acme/app"), x.randomImage(size), x.image(size)
				signature := x.referrersTag(indexOf(platform)) + ".sig"
				x.must(nil, app.push("1", indexOf(platform)))
				x.cosignAt(gateway, "acme/app").write(signature, "signed")
				gateway.Push("acme/app@"+unmerged.Root.Digest.String(), unmerged)
				byHand := x.image(size)
				x.must(nil, gateway.StartPublish("app:1", byHand).Wait().Err)
				gateway.Restart()
				time.Sleep(5 * time.Minute)

				got, err := gateway.API().Collect(t.Context(), api.CollectRequest{To: new(int64(0))}, nil)
				x.must(nil, err)
				if isEvicted := got.Used < 3*size; isEvicted != (kind != "no keeper") || !gateway.Has(unmerged) || !gateway.Has(byHand) {
					t.Fatalf("%d bytes are left after %+v", got.Used, got.Items)
				}
				gateway.Restart()
				time.Sleep(time.Minute)
				x.wantStatus(200, gateway, "HEAD", "acme/app/manifests/"+x.digestOf(platform), acceptToPull)
				x.wantStatus(405, gateway, "DELETE", "acme/app/manifests/"+x.digestOf(platform), "")
				app.read(signature, "signed")
				x.cosignAt(gateway, "acme/app").write(signature, "signed", "again")
				app.read(signature, "again", "signed")
				merged := mutate.AppendManifests(indexOf(platform), mutate.IndexAddendum{Add: x.randomImage(100)})
				x.must(nil, app.push("2", merged))
				x.must(remote.Index(app.repo.Tag("2"), app.options...))
			})
		})
	}
}

func TestGatewayStaysWithinItsQuota(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const size = 200_000
		x := newTeam(t)
		gateway := x.gateway(world.Quota(size * 7 / 2))
		var all []*world.Image
		for i := range 10 {
			all = append(all, gateway.Push(fmt.Sprint("acme/app:", i), x.image(size)))
			time.Sleep(2 * time.Minute)
		}
		gateway.Pull(all[0].Name).WantImage(all[0])
	})
}

func TestTagsWaitForTheirImage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		job := x.w.Job(x.laptop.CIKey())
		x.publishing(job, "app")
		app, img := x.craneAt(job, "me/app"), fixture.RandomImage(t)
		tag, orphan := x.referrersTag(img), x.referrersTag(fixture.RandomImage(t))
		list := indexOf(x.statements("signed"))
		x.must(nil, app.push(tag, list))
		x.must(nil, app.push(orphan, indexOf(x.statements("lost"))))
		x.must(remote.Index(app.repo.Tag(tag), app.options...))
		if got := x.tagsAtKeeper("app"); got != nil {
			t.Errorf("the keeper has %q before the image", got)
		}
		x.must(nil, app.push("v2", img))
		if got := x.tagsAtKeeper("app"); !slices.Equal(got, []string{tag, "v2"}) {
			t.Errorf("the keeper has %q, want v2 and its list", got)
		}
		if got, err := job.API().Unpublished(t.Context()); err != nil || !slices.Equal(got, []string{"me/app:" + orphan}) {
			t.Errorf("Unpublished = %q, %v, want only %s", got, err, orphan)
		}
	})
}

// skopeo sync skips a tag if GET finds its manifest.
func TestFailedSignatureLeavesNoTag(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		app, img := x.craneAt(x.gateway(), "acme/app"), fixture.RandomImage(t)
		signature := x.referrersTag(img) + ".sig"
		x.must(nil, app.push("1", img))
		x.server.Stop()
		x.wantError(app.push(signature, x.statements("first")), "does not answer")
		app.wantNo(signature)
		x.server.Start()
		app.write(signature, "first")
		x.server.Stop()
		x.wantError(app.push(signature, x.statements("first", "second")), "does not answer")
		app.read(signature, "first")
	})
}

func TestFailedAttachmentIsNotPublishedLater(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		app, img := x.craneAt(x.gateway(), "acme/app"), fixture.RandomImage(t)
		x.must(nil, app.push("1", img))
		subject, err := partial.Descriptor(img)
		x.must(nil, err)
		attach := func(text string) error {
			attachment := mutate.Subject(mutate.MediaType(x.statements(text), ocispec.MediaTypeImageManifest), *subject).(v1.Image)
			return remote.Write(app.repo.Digest(x.digestOf(attachment)), attachment, app.options...)
		}
		x.server.Stop()
		x.wantError(attach("failed"), "does not answer")
		x.server.Start()
		x.must(nil, attach("published"))
		list, err := remote.Referrers(app.repo.Digest(subject.Digest.String()), app.options...)
		x.must(nil, err)
		if m, err := list.IndexManifest(); err != nil || len(m.Manifests) != 1 {
			t.Errorf("the image has the referrers %+v, %v; want one", m, err)
		}
	})
}

func TestJobFindsPlatformButPushesDoNotSearch(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		var platform v1.Image
		for i := range 5 {
			platform = x.randomImage(100)
			x.publishing(x.laptop, "app").must(nil, x.craneAt(x.laptop, "me/app").push(fmt.Sprint(i), indexOf(platform)))
			time.Sleep(5 * time.Second)
		}
		job := x.w.Job(x.laptop.CIKey())
		x.publishing(job, "app")
		used := job.Node.Primary().Blobs.Usage().Used()
		x.wantStatus(404, job, "HEAD", "me/app/manifests/"+x.digestOf(platform), acceptToPush)
		x.wantStatus(404, job, "HEAD", "me/app/manifests/"+digest.FromString("new").String(), acceptToPull)
		if now := job.Node.Primary().Blobs.Usage().Used(); now != used {
			t.Errorf("the probes have downloaded %d bytes", now-used)
		}
		x.wantStatus(200, job, "HEAD", "me/app/manifests/"+x.digestOf(platform), acceptToPull)
	})
}
