package world

import (
	"context"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
)

// Follow makes m keep the releases of author that match pattern, such as "*".
func (m *Member) Follow(author *Member, pattern string) {
	m.w.t.Helper()
	_, err := m.API().Pin(m.w.t.Context(), api.PinRequest{Target: author.Author() + "/" + pattern, Follow: true}, nil)
	m.w.must(err)
}

// Author returns the ID of the running node's author.
func (m *Member) Author() string { return string(m.Node.Exchange().Me.ID) }

// Keeper names a node's keeper.
func Keeper(keeper *Member) Setting {
	return func(cfg *node.Config) { cfg.Keeper = keeper.Config.Peer }
}

// CIKey returns a key for jobs of m's author, who must have a [Keeper].
func (m *Member) CIKey() string {
	m.w.t.Helper()
	synced, err := m.API().Sync(m.w.t.Context(), api.SyncRequest{})
	m.w.must(err)
	key, err := node.ExportCIKey(m.Config.Home, synced)
	m.w.must(err)
	return key
}

// Job starts a machine that has only a key for CI.
func (w *World) Job(key string) *Member {
	w.t.Helper()
	w.lans++
	return w.addMember(w.lans, []Setting{NoSecret, func(cfg *node.Config) { cfg.CIKey, cfg.Bootstrap = key, nil }})
}

// A Publication is a publish that may still run.
type Publication struct {
	*Image
	api.Published
	Err    error
	Cancel context.CancelFunc
	done   chan struct{}
}

// StartPublish publishes img with a README in the background.
func (m *Member) StartPublish(name string, img *Image) *Publication {
	ctx, cancel := context.WithCancel(m.w.t.Context())
	p := &Publication{Image: &Image{Layout: img.Layout, Name: m.Author() + "/" + name}, Cancel: cancel, done: make(chan struct{})}
	m.w.Logf("%s publishes %s as %.15s", m, name, img.Root.Digest)
	x := m.Node.Exchange()
	go func() {
		defer close(p.done)
		p.Published, p.Err = x.Publish(ctx, api.PublishRequest{Source: "oci:" + img.Dir, As: "me/" + name, Readme: "# " + name}, nil)
		m.w.Logf("  %s publishes %s: entry %d, error %v", m, name, p.Entry, p.Err)
	}()
	return p
}

// Wait returns p once it has ended.
func (p *Publication) Wait() *Publication {
	<-p.done
	return p
}
