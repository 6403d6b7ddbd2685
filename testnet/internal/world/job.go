package world

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"net/http"
	"path"
	"slices"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/keeper"
)

// Follow makes m keep the releases of author that match pattern, such as "*".
func (m *Member) Follow(author *Member, pattern string) {
	m.w.t.Helper()
	_, err := m.API().Pin(m.w.t.Context(), api.PinRequest{Target: author.Author() + "/" + pattern, Follow: true}, nil)
	m.w.must(err)
}

// Author returns the ID of the running node's author.
func (m *Member) Author() string { return string(m.Node.Primary().Me.ID) }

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
func (w *World) Job(key string, settings ...Setting) *Member {
	w.t.Helper()
	w.lans++
	return w.addMember(w.lans, append(settings, NoSecret, func(cfg *node.Config) {
		cfg.CIKey, cfg.Bootstrap, cfg.PublishOnly = key, nil, w.publishOnly
	}))
}

// UseProofs makes later jobs sign from proofs, however short the log is.
func (w *World) UseProofs() { w.publishOnly = &keeper.PublishOnly{MaxLog: 0} }

// Fallbacks returns a log line for each such job that has needed the log.
func (w *World) Fallbacks() []string { return w.logLines("the job needs the whole log") }

// HasOwnLog reports whether the running node has more than the first entry of its author's log.
func (m *Member) HasOwnLog() bool {
	x := m.Node.Primary()
	head, err := x.Ledger.Head(x.Me.ID)
	m.w.must(err)
	return head.Size > 1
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
	return m.startPublish(name, img, api.PublishRequest{Source: "oci:" + img.Dir, Readme: "# " + name})
}

// StartPromote publishes the release from, whose image is img, under another name.
func (m *Member) StartPromote(from, name string, img *Image) *Publication {
	return m.startPublish(name, img, api.PublishRequest{Source: "me/" + from})
}

// StartAttach pushes a referrer of this kind and size to img, and publishes the release name again.
func (m *Member) StartAttach(name string, img *Image, kind string, size int) *Publication {
	m.w.t.Helper()
	repo, _ := splitName("me/" + name)
	put := func(b []byte) ocispec.Descriptor {
		d := ocispec.Descriptor{MediaType: "application/" + kind, Digest: digest.FromBytes(b), Size: int64(len(b))}
		m.send(http.MethodPost, localRegistry+repo+"/blobs/uploads/?digest="+d.Digest.String(), "", b)
		return d
	}
	content := make([]byte, size)
	_, _ = rand.Read(content)
	manifest := ocispec.Manifest{
		MediaType: ocispec.MediaTypeImageManifest,
		Config:    put([]byte("{}")),
		Layers:    []ocispec.Descriptor{put(content)},
		Subject:   &img.Root,
	}
	manifest.SchemaVersion = 2
	b, err := json.Marshal(manifest)
	m.w.must(err)
	if status, answer := m.putManifest(repo+"@"+digest.FromBytes(b).String(), manifest.MediaType, b); status != http.StatusCreated {
		m.w.t.Fatalf("attaching: status %d: %s", status, answer)
	}
	return m.StartPromote(name, name, img)
}

// Referrers returns the sorted kinds of img's referrers whose content m's registry delivers.
func (m *Member) Referrers(img *Image) (kinds []string) {
	repo, _ := splitName(img.Name)
	var index ocispec.Index
	_, answer := m.send(http.MethodGet, localRegistry+repo+"/referrers/"+img.Root.Digest.String(), "", nil)
	m.w.must(json.Unmarshal(answer, &index))
	for _, d := range index.Manifests {
		var manifest ocispec.Manifest
		_, answer := m.send(http.MethodGet, localRegistry+repo+"/manifests/"+d.Digest.String(), "", nil)
		m.w.must(json.Unmarshal(answer, &manifest))
		for _, l := range manifest.Layers {
			if _, b := m.send(http.MethodGet, localRegistry+repo+"/blobs/"+l.Digest.String(), "", nil); digest.FromBytes(b) == l.Digest {
				kinds = append(kinds, path.Base(l.MediaType))
			}
		}
	}
	slices.Sort(kinds)
	return kinds
}

func (m *Member) startPublish(name string, img *Image, req api.PublishRequest) *Publication {
	req.As = "me/" + name
	ctx, cancel := context.WithCancel(m.w.t.Context())
	p := &Publication{Image: &Image{Layout: img.Layout, Name: m.Author() + "/" + name}, Cancel: cancel, done: make(chan struct{})}
	m.w.Logf("%s publishes %s as %.15s", m, name, img.Root.Digest)
	x := m.Node.Primary()
	go func() {
		defer close(p.done)
		p.Published, p.Err = x.Actions.Images.Publish(ctx, req, nil)
		m.w.Logf("  %s publishes %s: entry %d, error %v", m, name, p.Entry, p.Err)
	}()
	return p
}

// Wait returns p once it has ended.
func (p *Publication) Wait() *Publication {
	<-p.done
	return p
}
