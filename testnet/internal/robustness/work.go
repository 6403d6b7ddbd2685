package robustness

import (
	"bytes"
	"time"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// work does what users do in one step. Pulls go on in the background.
func (r *run) work() {
	if r.step >= steps/3 {
		r.revoke()
	}
	m, t := pick(r, r.site...), pick(r, r.tags...)
	switch n := r.dice.IntN(100); {
	case n < 6:
		r.push(t)
	case n < 8:
		r.w.Registry.DeleteTag(t.name)
		t.versions = append(t.versions, version{since: time.Now()})
	case n < 12:
		r.rollOut(t)
	case n < 18:
		r.pullRelease(m, pick(r, r.release, r.revoked))
	case n < 22:
		r.askForPrivateLayer(m)
	case n < 24:
		r.w.Registry.ExpireTokens()
	default:
		r.pullSomehow(m, t)
	}
}

// push moves a tag to a new image. Some images have an index, and some public ones share a layer.
func (r *run) push(t *tag) {
	spec := testnet.Image{Layers: []int64{100_000 + r.dice.Int64N(100_000)}}
	if r.oneIn(4) {
		spec.Platforms = []string{"linux/amd64"}
	}
	if r.oneIn(2) && !t.private {
		spec.Blobs = []testnet.Blob{{MediaType: ocispec.MediaTypeImageLayer, Data: bytes.Repeat([]byte("base"), 5000)}}
	}
	t.newest = r.w.Registry.PushImage(t.name, spec)
	t.versions = append(t.versions, version{time.Now(), t.newest})
	r.images = append(r.images, t.newest)
}

// rollOut lets all members pull a new image at once.
func (r *run) rollOut(t *tag) {
	r.push(t)
	for _, m := range r.site {
		r.start(&pull{member: m, tag: t, image: t.newest, withLogin: true}, m.Containerd())
	}
}

func (r *run) pullSomehow(m *world.Member, t *tag) {
	p := &pull{member: m, tag: t, image: t.newest, byDigest: r.oneIn(5), withLogin: r.oneIn(2)}
	inRanges, client := r.oneIn(8), pick(r, m.Containerd(), m.Skopeo())
	if inRanges {
		p.ranges = 4
		client = m.Containerd().InRanges(int64(p.ranges))
	}
	if client == m.Skopeo() { // only containerd can bring its own login
		p.withLogin = false
	}
	if r.oneIn(12) {
		client = client.HangUpAfter(1 + r.dice.Int64N(100_000))
	}
	r.start(p, client)
}

func (r *run) pullRelease(m *world.Member, img *world.Image) {
	r.start(&pull{member: m, image: img, byDigest: r.oneIn(2)}, m.Skopeo())
}

func (r *run) start(p *pull, client world.Client) {
	if p.withLogin = p.withLogin && relaysLogins(p.member); p.withLogin {
		client = client.As(user)
	}
	name := p.image.Name
	if p.byDigest {
		name = p.image.ByDigest()
	}
	p.Pull = client.StartPull(name)
	r.pulls = append(r.pulls, p)
}

// askForPrivateLayer asks for a private layer without a login, in its own repository or in a public one.
func (r *run) askForPrivateLayer(m *world.Member) {
	private := r.tags[publicTags]
	name := pick(r, private, r.tags[0]).name
	if !hasLogin(m) {
		p := m.Containerd().StartPullBlob(name, fixture.LargestBlob(private.newest.Layout))
		r.pulls = append(r.pulls, &pull{Pull: p, member: m, tag: private, image: private.newest, byDigest: true})
	}
}

// revoke revokes the second release, unless that is done or the author's node is down.
func (r *run) revoke() {
	if !r.revokedAt.IsZero() || r.author.Node == nil {
		return
	}
	r.w.Logf("%s revokes tool:2", r.author)
	_, err := r.author.API().Revoke(r.t.Context(), api.RevokeRequest{Target: r.revoked.Root.Digest.String(), Reason: "broken"})
	r.must(err)
	r.revokedAt = time.Now()
}
