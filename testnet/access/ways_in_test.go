package access

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

type holderSetup string

const (
	defaultHolder  holderSetup = "default"
	relayingHolder holderSetup = "registry_ca"     // clients bring their own logins, also on members
	privateHolder  holderSetup = "private_network" // its first network is private, and it has only a release
)

// An accessLab is the world of TestAccessTable. The holder has ann's login. bob may read all private images, and eve
// is in another team.
type accessLab struct {
	*world.World
	t     *sim.T
	setup holderSetup

	// The holder is logged in at Registry and other. Only other stays up in an outage.
	open, other, intranet, servedIntranet *world.Registry

	holder, served *world.Member
	// Peers run one at a time, with an empty disk. So only the holder can give them anything.
	neighbour, member, stranger *world.Member

	held   []heldImage
	phase  string
	outage bool
}

// A heldImage is the image of one row.
type heldImage struct {
	wayIn
	*world.Image
	listings [][]string // by repository, the names of documents that merely list its digests
}

func newAccessLab(t *sim.T, setup holderSetup) *accessLab {
	w := world.New(t)
	l := &accessLab{
		World:          w,
		t:              t,
		setup:          setup,
		open:           w.AddRegistry("open.example.com", "203.0.113.2"),
		other:          w.AddRegistry("other.example.com", "203.0.113.3"),
		intranet:       w.AddRegistry("intranet.example.com", "192.168.0.1"),
		servedIntranet: w.AddRegistry("served.example.com", "10.200.0.1"),
		served:         w.Machine(),
	}
	w.Registry.RequireTokens()
	l.startNodes()
	for i, in := range waysIn {
		if setup != privateHolder || in.name == "a private network" {
			img := in.enter(l)
			l.held = append(l.held, heldImage{in, img, l.list(i, img)})
		}
	}
	return l
}

func (l *accessLab) startNodes() {
	settings := []world.Setting{world.Serve, world.Login("ann", l.Registry, l.other), func(cfg *node.Config) {
		cfg.API, cfg.Storage.ContainerdContent, cfg.Early.Site = "127.0.0.1:4780", l.t.TempDir(), true
	}}
	switch l.setup {
	case privateHolder:
		l.holder = l.Site(1, append(settings, func(cfg *node.Config) {
			cfg.BitTorrent, cfg.Site.SecretFile = "", ""
			fixture.CreateNetwork(l.t, cfg.Home)
		})...)[0]
		l.stranger = l.Site(1)[0]
		return
	case relayingHolder:
		settings = append(settings, world.ClientLogins)
	}
	site := l.Site(1, append(settings, world.Guests(l.Registry, l.open, l.other, l.servedIntranet))...)
	l.holder, l.member, l.neighbour = site[0], site.Add(), site.Add(world.NoSecret)
	l.member.LoseData()
	l.neighbour.LoseData()
	l.stranger = l.Site(1)[0]
	for _, r := range []*world.Registry{l.intranet, l.servedIntranet} {
		r.Refuse("the neighbour, a visitor", http.StatusBadGateway, func(req *http.Request) bool {
			return strings.HasPrefix(req.RemoteAddr, l.neighbour.Host.IP().String()+":")
		})
	}
}

// list lists the digests of img at another registry, and in a public and in eve's repository of the first one.
func (l *accessLab) list(row int, img *world.Image) [][]string {
	public, private := fmt.Sprint("lists/row", row), fmt.Sprint("eve/row", row)
	l.Registry.MakePrivate(private, "eve")
	return [][]string{l.other.List(public, img), l.Registry.List(public, img), l.Registry.List(private, img)}
}

// sources are the registries from which the images come.
func (l *accessLab) sources() []*world.Registry {
	return []*world.Registry{l.Registry, l.open, l.intranet, l.servedIntranet}
}

func (l *accessLab) restartWith(set world.Setting) {
	set(&l.holder.Config)
	l.holder.Restart()
}

// withPeer runs a peer of the holder while f runs.
func (l *accessLab) withPeer(m *world.Member, f func(), settings ...world.Setting) {
	saved := m.Config
	for _, set := range settings {
		set(&m.Config)
	}
	m.Start()
	world.Site{l.holder, m}.AwaitMembers()
	f()
	m.LoseData()
	m.Config = saved
}

func (l *accessLab) pull(img *world.Image) *world.Image {
	l.holder.Pull(img.Name).WantImage(img)
	time.Sleep(time.Second) // checks in the background end
	return img
}

// pullVia lets a peer pull img first, so that the holder gets it from there.
func (l *accessLab) pullVia(m *world.Member, r *world.Registry, img *world.Image, with ...world.Setting) *world.Image {
	l.withPeer(m, func() {
		m.Pull(img.Name).WantImage(img)
		r.WantCopies(l.pull(img), 1.5)
	}, with...)
	return img
}

func inPublic(l *accessLab) *world.Image { return l.pull(l.open.Tag("org/public:1", l.BuildTar())) }

func inPublicWithLogin(l *accessLab) *world.Image {
	return l.pull(l.Registry.Tag("org/public:1", l.BuildTar()))
}

func inFromNeighbour(l *accessLab) *world.Image {
	return l.pullVia(l.neighbour, l.open, l.open.Tag("org/neighbour:1", l.BuildTar()))
}

func inIntranet(l *accessLab) *world.Image {
	return l.pull(l.intranet.Tag("org/app:1", l.BuildTar()))
}

func inServedIntranet(l *accessLab) *world.Image {
	return l.pull(l.servedIntranet.Tag("org/app:1", l.BuildTar()))
}

func inNodeLogin(l *accessLab) *world.Image {
	return l.pull(l.Registry.PushPrivate("team/node:1", "ann", "bob"))
}

func inFromMember(l *accessLab) *world.Image {
	return l.pullVia(l.member, l.Registry, l.Registry.PushPrivate("team/member:1", "ann", "bob"), world.Login("bob"))
}

func inClientLogin(l *accessLab) *world.Image {
	if l.setup != relayingHolder {
		l.restartWith(world.ClientLogins)
		defer l.restartWith(func(cfg *node.Config) { cfg.RegistryCA = "" })
	}
	img := l.Registry.PushPrivate("team/client:1", "bob")
	l.holder.Containerd().As("bob").Pull(img.Name).WantImage(img)
	return img
}

func inContainerd(l *accessLab) *world.Image {
	img := l.Registry.PushPrivate("team/containerd:1", "bob")
	l.holder.StoreInContainerd(img)
	return img
}

func inPush(l *accessLab) *world.Image { return l.holder.Push("pushed:1", l.BuildTar()) }

func inRelease(l *accessLab) *world.Image {
	return l.holder.PublishImage("released:1", l.BuildTar().Layout)
}

func inPrivateRelease(l *accessLab) *world.Image {
	if l.setup == privateHolder {
		return l.holder.PublishImage("payroll:1", l.BuildTar().Layout)
	}
	fixture.AddNetwork(l.t, l.holder.API(), api.NetworkRequest{Name: "acme"})
	img := l.BuildTar()
	if _, err := fixture.TryPublish(l.t, l.holder.API().In("acme"), "me/payroll:1", img.Layout); err != nil {
		l.t.Fatal(err)
	}
	img.Name = "acme/me/payroll:1"
	return img
}
