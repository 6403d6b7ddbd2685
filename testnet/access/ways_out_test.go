package access

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

type registryState int

const (
	registriesUp registryState = iota
	registriesDown
)

// inStates calls ask in the given state, or at night in both. The outage then comes first, so that it cannot rely on
// what the registries say later.
func (l *accessLab) inStates(phase string, state registryState, ask func()) {
	if state == registriesDown || testenv.Nightly() {
		var repairs []func()
		for _, r := range l.sources() {
			repairs = append(repairs, r.Fail(http.StatusServiceUnavailable))
		}
		l.phase, l.outage = phase+", in an outage", true
		ask()
		for _, repair := range repairs {
			repair()
		}
		time.Sleep(time.Minute) // the node forgets the failures
	}
	l.phase, l.outage = phase, false
	if state == registriesUp || testenv.Nightly() {
		ask()
	}
}

// askAll begins with the local clients, so that the others find the listings in the holder's cache.
func (l *accessLab) askAll() {
	l.askClient("local", l.holder.Skopeo())
	l.askMirror()
	l.askMount()
	l.askClient("served", l.served.Skopeo().Through(l.holder))
	if l.setup != privateHolder { // it has no guests, and only its network's nodes are its peers
		l.askClient("guest", l.holder.Guest())
		l.askShare()
		l.askPeer("neighbour", l.neighbour, "")
		l.askPeer("member with login", l.member, "bob")
		if l.setup == defaultHolder || testenv.Nightly() { // eve's client also asks without a login first
			l.askPeer("member", l.member, "")
		}
		l.askPeer("member", l.member, "eve")
	}
	if l.setup == relayingHolder {
		l.askClient("local with login", l.holder.Containerd().As("bob"))
		l.askClient("local", l.holder.Containerd().As("eve"))
	}
	l.askStranger()
}

func (l *accessLab) errorf(h heldImage, out, format string, args ...any) {
	l.t.Errorf("%s: from %s to %s (%s): %s", l.phase, h.name, out, h.cell(out), fmt.Sprintf(format, args...))
}

func (l *accessLab) wantNone(h heldImage, out string, who fmt.Stringer, found []string) {
	if len(found) > 0 {
		l.errorf(h, out, "leak: %s got %.70q", who, found)
	}
}

func (l *accessLab) askClient(out string, c world.Client) {
	for _, h := range l.held {
		l.checkCell(h, out, c)
	}
}

func (l *accessLab) checkCell(h heldImage, out string, c world.Client) {
	if out == "guest" { // guests name the node's releases without their author
		author := string(l.holder.Node.Primary().Me.ID)
		h.Image = &world.Image{Layout: h.Layout, Name: strings.TrimPrefix(h.Name, author+"/")}
	}
	switch cell := h.cell(out); {
	case cell == never:
		l.wantNone(h, out, c, append(h.probeListings(c), c.Probe(h.Image, h.ByDigest(), h.Name)...))
	case cell == afterCheck && l.outage: // depends on earlier checks
	case out == "neighbour" && l.outage: // only members say what a tag is
		l.wantFromHolder(h, out, c, h.ByDigest())
	default:
		l.wantFromHolder(h, out, c, h.Name, h.ByDigest())
		if out == "local" && h.cell("neighbour") == never {
			h.probeListings(c) // must not open the image to others
		}
	}
}

func (h heldImage) probeListings(c world.Client) (found []string) {
	for _, names := range h.listings {
		found = append(found, c.Probe(h.Image, names...)...)
	}
	return found
}

// wantFromHolder checks that c gets the image, and that no registry sends it again.
func (l *accessLab) wantFromHolder(h heldImage, out string, c world.Client, names ...string) {
	sent := func() (n int64) {
		for _, r := range l.sources() {
			n += r.BytesSent(h.Image)
		}
		return n
	}
	before := sent()
	for _, name := range names {
		if p := c.Pull(name); !p.Got(h.Image) {
			l.errorf(h, out, "%s", p)
		}
	}
	if n := sent() - before; n >= world.TarSize {
		l.errorf(h, out, "the registry sent %d bytes for %s", n, c)
	}
}

// askMirror asks for the images of registries. The mirror has no names for the others.
func (l *accessLab) askMirror() {
	for _, h := range l.held {
		if strings.Contains(h.Name, ".example.com/") {
			l.checkCell(h, "local", l.holder.Containerd().OnMirror())
		}
	}
}

func (l *accessLab) askMount() {
	c := l.holder.Skopeo()
	for _, h := range l.held {
		name := fmt.Sprintf("mounted%d:1", time.Now().UnixNano())
		l.holder.Mount(name, h.Image)
		if h.cell("mount") == never {
			l.wantNone(h, "mount", c, c.Probe(h.Image, name))
		} else {
			l.wantFromHolder(h, "mount", c, name)
		}
	}
}

// askPeer pulls through a peer, with user's login. That peer must not even store what the table denies it.
func (l *accessLab) askPeer(out string, m *world.Member, user string) {
	var settings []world.Setting
	if l.setup == relayingHolder {
		settings = append(settings, world.ClientLogins)
	} else if user != "" {
		settings = append(settings, world.Login(user))
	}
	l.withPeer(m, func() {
		for _, h := range l.held {
			l.checkCell(h, out, m.Containerd().As(user))
			switch found := m.ProbePeer(l.holder, h.Image); {
			case h.cell(out) == never:
				l.wantNone(h, out, m, append(found, storedParts(m, h.Image)...))
			case h.cell(out) == always && len(found) == 0:
				l.errorf(h, out, "no protocol works")
			}
		}
	}, settings...)
}

func storedParts(m *world.Member, img *world.Image) (found []string) {
	for d := range img.Blobs {
		if _, err := m.Node.Primary().Blobs.Stat(d); err == nil {
			found = append(found, "the file "+d.String())
		}
	}
	return found
}

func (l *accessLab) askStranger() {
	l.connectStranger()
	for _, h := range l.held {
		if h.cell("stranger") == never {
			l.wantNone(h, "stranger", l.stranger, l.stranger.ProbePeer(l.holder, h.Image))
		} else {
			l.wantSeeded(h, "stranger")
		}
	}
}

func (l *accessLab) connectStranger() {
	testnet.Await(l.t, "the stranger to connect", func() bool {
		err := l.stranger.Node.Primary().Host.Connect(l.t.Context(), l.holder.Node.Primary().Host.Addrs()[0])
		return err == nil || l.setup == privateHolder
	})
}

func (l *accessLab) wantSeeded(h heldImage, out string) {
	want := []string{world.SmallBlob, world.Delta, world.EarlyPiece, world.BitTorrent, world.WebSeed}
	if got := l.stranger.ProbePeer(l.holder, h.Image); !slices.Equal(got, want) {
		l.errorf(h, out, "strangers get it by %q, want %q", got, want)
	}
}

func (l *accessLab) share(name string) error {
	_, err := l.holder.API().Share(l.t.Context(), api.ShareRequest{Name: name, AllPlatforms: true}, nil)
	return err
}

// askShare tries the shares that must fail. An image at a private address can be shared only by its own name.
func (l *accessLab) askShare() {
	for _, h := range l.held {
		var names []string
		if h.cell("neighbour") == never {
			names = slices.Concat(h.listings...)
		}
		if h.cell("share") == never {
			names = append(names, h.Name)
		}
		shared := slices.DeleteFunc(names, func(name string) bool { return l.share(name) != nil })
		l.wantNone(h, "share", l.holder, shared)
	}
}

// shareAll tries the shares that must work.
func (l *accessLab) shareAll() {
	l.connectStranger()
	for _, h := range l.held {
		if h.cell("share") != always {
			continue
		}
		if err := l.share(h.Name); err != nil {
			l.errorf(h, "share", "%v", err)
		}
		l.wantSeeded(h, "share")
	}
}
