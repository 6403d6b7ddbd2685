package cache

import (
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// A cosignClient makes cosign's requests to one repository, with the library that cosign uses.
type cosignClient struct {
	*team
	repo    name.Repository
	options []remote.Option
}

func (x *team) cosignAt(m *world.Member, path string) cosignClient {
	repo, err := name.NewRepository("127.0.0.1:5000/" + path)
	x.must(nil, err)
	transport := &http.Transport{DialContext: sockets.DialFunc(m.Host, net.Dialer{}), DisableKeepAlives: true}
	return cosignClient{x, repo, []remote.Option{remote.WithTransport(transport), remote.WithUserAgent("cosign/v3")}}
}

// publishing returns a client of a repository that publishes on push.
func (x *team) publishing(m *world.Member, repo string) cosignClient {
	x.must(m.API().Sync(x.t.Context(), api.SyncRequest{})) // a new job lacks the log
	x.must(m.API().SetRepo(x.t.Context(), "me/"+repo, api.RepositorySettings{PublishOnPush: new(true)}))
	return x.cosignAt(m, "me/"+repo)
}

func (x *team) statements(texts ...string) v1.Image {
	img := mutate.MediaType(empty.Image, types.OCIManifestSchema1)
	for _, text := range texts {
		var err error
		img, err = mutate.AppendLayers(img, static.NewLayer([]byte(text), "application/vnd.dsse.envelope.v1+json"))
		x.must(nil, err)
	}
	return img
}

func (c cosignClient) push(tag string, content remote.Taggable) error {
	return remote.Push(c.repo.Tag(tag), content, c.options...)
}

func (c cosignClient) write(tag string, texts ...string) {
	c.t.Helper()
	c.must(nil, c.push(tag, c.statements(texts...)))
	time.Sleep(5 * time.Second) // for the queue, and for the other machines' logs
}

func (c cosignClient) read(tag string, want ...string) {
	c.t.Helper()
	img, err := remote.Image(c.repo.Tag(tag), c.options...)
	c.must(nil, err)
	layers, err := img.Layers()
	c.must(nil, err)
	var got []string
	for _, l := range layers {
		r, err := l.Compressed()
		c.must(nil, err)
		b, err := io.ReadAll(r)
		c.must(r.Close(), err)
		got = append(got, string(b))
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		c.t.Errorf("got %q, want %q", got, want)
	}
}

func (c cosignClient) wantNo(tag string) {
	c.t.Helper()
	if _, err := remote.Get(c.repo.Tag(tag), c.options...); err == nil {
		c.t.Errorf("%s is public", tag)
	}
}

func (x *team) referrersTag(of interface{ Digest() (v1.Hash, error) }) string {
	d, err := of.Digest()
	x.must(nil, err)
	return image.ReferrersTag(digest.Digest(d.String()))
}

func TestCosignReachesTheKeeper(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		job := func(repo string) cosignClient { return x.publishing(x.w.Job(x.laptop.CIKey()), repo) }
		kept := func(repo string) cosignClient { return x.cosignAt(x.server, x.laptop.Author()+"/"+repo) }
		platform := fixture.RandomImage(t)
		x.must(nil, job("app").push("1", mutate.AppendManifests(empty.Index, mutate.IndexAddendum{Add: platform})))
		app, sigs := job("app"), job("sigs")
		tag, foreign := x.referrersTag(platform)+".sig", image.ReferrersTag(digest.FromString("elsewhere"))+".sig"
		app.write(tag, "platform")
		kept("app").read(tag, "platform")
		again, child := job("app"), digest.Digest(strings.Replace(x.referrersTag(platform), "-", ":", 1))
		x.must(nil, remote.Write(again.repo.Digest(child.String()), platform, again.options[0])) // not as cosign
		again.write(x.referrersTag(platform)+".att", "pushed again")
		kept("app").read(x.referrersTag(platform)+".att", "pushed again")
		sigs.write(tag, "apart")
		kept("sigs").read(tag, "apart")

		x.wantError(sigs.push(foreign, x.statements("foreign")), "it follows no tag of sigs")
		x.server.Follow(x.laptop, "sigs:sha256-*")
		sigs.write(foreign, "foreign")
		kept("sigs").read(foreign, "foreign")
		app.write(foreign, "unpublished")
		kept("app").wantNo(foreign)

		d, err := platform.Digest()
		x.must(nil, err)
		fresh, began := job("app"), time.Now()
		_, err = remote.Get(fresh.repo.Digest(digest.FromString("none").String()), fresh.options...)
		if x.wantError(err, "MANIFEST_UNKNOWN"); time.Since(began) > 2*time.Second {
			t.Errorf("an unknown digest took %v", time.Since(began))
		}
		subject, err := remote.Head(fresh.repo.Digest(d.String()), fresh.options...)
		x.must(nil, err)
		bundle := mutate.ConfigMediaType(x.statements("bundle"), "application/vnd.dev.sigstore.bundle.v0.3+json")
		bundle = mutate.Subject(bundle, *subject).(v1.Image)
		d, err = bundle.Digest()
		x.must(nil, err)
		x.must(nil, remote.Write(sigs.repo.Digest(d.String()), bundle, sigs.options...))
		x.must(remote.Get(kept("sigs").repo.Digest(d.String()), kept("sigs").options...))
	})
}

func TestAttestationWaitsForUnpublishedPush(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		for repo, m := range map[string]*world.Member{"job": x.w.Job(x.laptop.CIKey()), "own": x.laptop} {
			x.server.Follow(x.laptop, repo+":*")
			app, kept := x.publishing(m, repo), x.cosignAt(x.server, x.laptop.Author()+"/"+repo)
			candidate := fixture.RandomImage(t)
			d, err := candidate.Digest()
			x.must(nil, err)
			x.must(nil, remote.Write(app.repo.Digest(d.String()), candidate, app.options...))
			tag := x.referrersTag(candidate) + ".att"
			app.write(tag, "scan")
			kept.wantNo(tag)
			x.must(nil, app.push("1", candidate))
			time.Sleep(5 * time.Second)
			kept.read(tag, "scan")
		}
	})
}

func TestAttestationWaitsWithoutKeeper(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		own, candidate := x.publishing(x.server, "app"), fixture.RandomImage(t)
		d, err := candidate.Digest()
		x.must(nil, err)
		x.must(nil, remote.Write(own.repo.Digest(d.String()), candidate, own.options...))
		tag := x.referrersTag(candidate) + ".att"
		own.write(tag, "scan")
		if _, err := x.server.API().Show(t.Context(), "me/app:"+tag); err == nil {
			t.Error("the scan of an unpublished image is released")
		}
		x.must(nil, own.push("1", candidate))
		time.Sleep(time.Minute)
		x.must(x.server.API().Show(t.Context(), "me/app:"+tag))
	})
}

func TestAttestationFollowsAnotherMachinesRelease(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		own, candidate := x.publishing(x.laptop, "app"), fixture.RandomImage(t)
		d, err := candidate.Digest()
		x.must(nil, err)
		x.must(nil, remote.Write(own.repo.Digest(d.String()), candidate, own.options...))
		tag := x.referrersTag(candidate) + ".att"
		own.write(tag, "scan")
		x.must(nil, x.publishing(x.w.Job(x.laptop.CIKey()), "app").push("1", candidate))
		time.Sleep(time.Minute)
		x.cosignAt(x.server, x.laptop.Author()+"/app").read(tag, "scan")
	})
}

func TestCosignReplacesWhatItHasRead(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		subject := image.ReferrersTag(x.publish(x.laptop, "app:1", x.image(100)).Root.Digest)
		tag, key, kept := subject+".att", x.laptop.CIKey(), x.cosignAt(x.server, x.laptop.Author()+"/app")
		laptop := x.publishing(x.laptop, "app")
		laptop.write(tag, "scan 1")
		scanner, other := x.publishing(x.w.Job(key), "app"), x.publishing(x.w.Job(key), "app")

		scanner.read(tag, "scan 1")
		other.read(tag, "scan 1")
		other.write(tag, "scan 1", "sbom")
		scanner.read(tag, "sbom", "scan 1") // by another process of that job
		scanner.write(tag, "scan 2")
		kept.read(tag, "sbom", "scan 2")

		// Now the addition comes last, and both machines have an outdated push.
		laptop.read(tag, "sbom", "scan 2")
		other.read(tag, "sbom", "scan 2")
		laptop.write(tag, "sbom", "scan 3")
		other.write(tag, "sbom", "scan 2", "tests")
		scanner.write(subject+".sig", "signature")
		kept.read(tag, "sbom", "scan 3", "tests")
	})
}

func TestCosignCopyWaitsForNoRemovedImage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		removed := x.publish(x.laptop, "app:1", x.image(100))
		app := x.publishing(x.laptop, "app")
		x.server.Stop()
		removeImage(t, x.laptop, removed.Image)
		began := time.Now()
		_, err := remote.Head(app.repo.Tag(image.ReferrersTag(removed.Root.Digest)), app.options...)
		if x.wantError(err, "404"); time.Since(began) > 3*time.Second {
			t.Errorf("the answer took %v", time.Since(began))
		}
	})
}

func TestCosignCopy(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		x.server.Follow(x.laptop, "prod:v*")
		rc := x.publish(x.laptop, "app:rc", x.image(100))
		x.must(nil, x.laptop.StartAttach("app:rc", rc.Image, "sbom", 100).Wait().Err)
		job, tag := x.w.Job(x.laptop.CIKey()), image.ReferrersTag(rc.Root.Digest)
		app, prod := x.publishing(job, "app"), x.publishing(job, "prod")
		source, err := remote.Get(app.repo.Tag("rc"), app.options...)
		x.must(nil, err)
		if found, err := remote.Head(app.repo.Tag(tag), app.options...); err != nil || found.Digest != source.Digest {
			t.Errorf("cosign would upload a released image again: %v", err)
		}
		_, err = remote.Head(prod.repo.Tag(tag), prod.options...)
		x.wantError(err, "404")
		for _, content := range []remote.Taggable{source, fixture.RandomImage(t)} {
			x.must(nil, app.push(tag, content))
			x.must(nil, remote.Push(app.repo.Tag(tag), content, app.options[0])) // not as cosign
			if got := x.server.Referrers(rc.Image); !slices.Equal(got, []string{"sbom"}) {
				t.Errorf("got the referrers %v", got)
			}
		}

		img := fixture.RandomImage(t)
		tag = x.referrersTag(img)
		prod.write(tag+".sig", "signature")
		x.must(nil, prod.push(tag, img))
		x.must(nil, prod.push("v1", img))
		x.cosignAt(x.server, x.laptop.Author()+"/prod").read(tag+".sig", "signature")
	})
}

func TestOtherClientsPushesAreTakenLiterally(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		tag := image.ReferrersTag(x.publish(x.laptop, "app:1", x.image(100)).Root.Digest) + ".sig"
		cosign, kept := x.publishing(x.laptop, "app"), x.cosignAt(x.server, x.laptop.Author()+"/app")
		other := cosignClient{x, cosign.repo, cosign.options[:1]}
		cosign.write(tag, "good")
		other.read(tag, "good")
		cosign.read(tag, "good")
		cosign.write(tag, "good", "bad")
		other.write(tag, "good")
		kept.read(tag, "good")

		own, tag := x.publishing(x.server, "app"), x.referrersTag(x.statements("named after its digest"))
		own.options = own.options[:1]
		own.write(tag, "named after its digest")
		own.read(tag, "named after its digest")
		x.must(x.server.API().Show(t.Context(), "me/app:"+tag))
	})
}
