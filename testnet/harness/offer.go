package testnet

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Offer is an image as published by a possibly malicious author: the release, its torrents and their data.
type Offer struct {
	Release ledger.Release
	Map     image.TorrentMap

	docs     map[digest.Digest][]byte // blobs, keyed by their claimed digest
	torrents map[metainfo.Infohash]Torrent
}

// NewOffer returns an Offer of l under the name REPO:TAG. If lie is not nil, it returns replacement bytes of the same
// length for each layer. The torrents then match the replacement, but the manifest's digests do not.
func NewOffer(t testing.TB, l *Layout, name string, lie func(d digest.Digest, b []byte) []byte) *Offer {
	t.Helper()
	o := &Offer{docs: map[digest.Digest][]byte{}, torrents: map[metainfo.Infohash]Torrent{}}
	if err := o.build(t.Context(), l, name, lie); err != nil {
		t.Fatalf("making an offer: %v", err)
	}
	return o
}

func (o *Offer) build(ctx context.Context, l *Layout, name string, lie func(digest.Digest, []byte) []byte) error {
	get := func(_ context.Context, d image.Descriptor) ([]byte, error) { return os.ReadFile(l.Path(d.Digest)) }
	img, err := image.Walk(ctx, l.Root, get)
	if err != nil {
		return err
	}
	layers := map[digest.Digest]string{}
	for _, b := range img.Blobs {
		data, err := os.ReadFile(l.Path(b.Digest))
		if err != nil {
			return err
		}
		if lie != nil && b.Role == "layer" {
			data = lie(b.Digest, data)
		}
		o.docs[b.Digest] = data
		if len(data) == 0 {
			continue
		}
		info, ih, err := metainfo.BuildLayer(ctx, b.Digest.Encoded(), b.Size, bytes.NewReader(data), nil)
		if err != nil {
			return err
		}
		layers[b.Digest] = ih.String()
		o.torrents[ih] = Torrent{info, []metainfo.Source{{Size: b.Size, Data: data}}}
	}
	ih, err := o.image(ctx, img)
	if err != nil {
		return err
	}
	if o.Map, err = image.NewTorrentMap(img, ih.String(), layers); err != nil {
		return err
	}
	o.sign(img, name)
	return nil
}

func (o *Offer) image(ctx context.Context, img *image.Image) (metainfo.Infohash, error) {
	var files []metainfo.Source
	for _, f := range image.LayoutFiles(img) {
		data := f.Data
		if f.Digest != "" {
			data = o.docs[f.Digest]
		}
		files = append(files, metainfo.Source{Path: f.Path, Size: f.Size, Data: data})
	}
	info, ih, err := metainfo.BuildImage(ctx, image.LayoutName(img.Root.Digest), files, nil)
	o.torrents[ih] = Torrent{info, files}
	return ih, err
}

// LieAboutImage corrupts a piece hash in the whole-image torrent. The per-layer torrents stay correct.
func (o *Offer) LieAboutImage() *Offer {
	ih, err := metainfo.ParseInfohash(o.Map.Infohash)
	if err != nil {
		panic("an offer without an infohash: " + err.Error()) // NewOffer always sets one
	}
	t := o.torrents[ih]
	delete(o.torrents, ih)
	t.Info = bytes.Clone(t.Info)
	t.Info[len(t.Info)-2] ^= 1 // the last byte of the last hash
	ih = metainfo.InfohashOf(t.Info)
	o.torrents[ih] = t
	return o.Squat(ih.String())
}

// sign sets o.Release to a release of img under name (REPO:TAG) that refers to the offer's current torrents. It
// computes no signature.
func (o *Offer) sign(img *image.Image, name string) {
	encoded := o.Map.Encode()
	o.docs[digest.FromBytes(encoded)] = encoded
	repo, tag, _ := strings.Cut(name, ":")
	o.Release = ledger.Release{
		Repo: repo, Tag: tag,
		Image:    ledger.Descriptor{MediaType: img.Root.MediaType, Digest: img.Root.Digest, Size: img.Root.Size},
		Size:     o.Map.Size,
		Infohash: o.Map.Infohash,
		Torrents: ledger.Descriptor{MediaType: image.MediaTypeTorrents, Digest: digest.FromBytes(encoded), Size: int64(len(encoded))},
		Layers:   img.Layers(),
		Created:  time.Unix(1_700_000_000, 0).UTC(),
	}
}

// Squat makes the offer claim the infohash of another image.
func (o *Offer) Squat(infohash string) *Offer {
	o.Map.Infohash = infohash
	encoded := o.Map.Encode()
	d := digest.FromBytes(encoded)
	o.docs[d] = encoded
	o.Release.Infohash = infohash
	o.Release.Torrents.Digest, o.Release.Torrents.Size = d, int64(len(encoded))
	return o
}

// Magnet returns the offer's magnet link, which has only the infohash.
func (o *Offer) Magnet() string { return "magnet:?xt=urn:btih:" + o.Release.Infohash }

// Serve makes a hostile peer serve the offer's blobs and torrents.
func (o *Offer) Serve(peer *Hostile) *Offer {
	peer.Answer(peers.OpBlob, func(req []byte) ([]byte, error) {
		var q struct{ Digest digest.Digest }
		if err := json.Unmarshal(req, &q); err != nil {
			return nil, err
		}
		b, ok := o.docs[q.Digest]
		if !ok || len(b) > peers.MaxDirectBlob {
			return nil, fmt.Errorf("%w: %s", p2p.ErrNotFound, q.Digest)
		}
		return b, nil
	})
	peer.Answer(peers.OpInfo, func(req []byte) ([]byte, error) {
		var q struct{ Infohash string }
		if err := json.Unmarshal(req, &q); err != nil {
			return nil, err
		}
		ih, err := metainfo.ParseInfohash(q.Infohash)
		if err != nil {
			return nil, err
		}
		t, ok := o.torrents[ih]
		if !ok {
			return nil, fmt.Errorf("%w: %s", p2p.ErrNotFound, ih)
		}
		return t.Info, nil
	})
	for ih, t := range o.torrents {
		peer.Share(ih, t)
	}
	return o
}

// BareMagnet strips a magnet link to its infohash.
func BareMagnet(t testing.TB, link string) string {
	t.Helper()
	return "magnet:?xt=urn:btih:" + InfohashOf(t, link).String()
}

// InfohashOf returns the infohash in a magnet link.
func InfohashOf(t testing.TB, link string) metainfo.Infohash {
	t.Helper()
	m, err := metainfo.ParseMagnet(link)
	if err != nil {
		t.Fatalf("reading %s: %v", link, err)
	}
	return m.Infohash
}

// Torrents returns the info dict and data of each blob torrent that the node seeds for the image target.
func (n *Node) Torrents(target string) map[metainfo.Infohash]Torrent {
	n.t.Helper()
	shown, err := n.Primary().Actions.Images.Show(n.t.Context(), target)
	if err != nil {
		n.t.Fatalf("describing %s on %s: %v", target, n, err)
	}
	out := map[metainfo.Infohash]Torrent{}
	for _, b := range shown.Blobs {
		ih, err := metainfo.ParseInfohash(b.Infohash)
		if err != nil {
			continue // an empty blob has no torrent
		}
		if info, files, ok := n.Primary().Seeder.ResolveTorrent(ih); ok {
			out[ih] = Torrent{info, files}
		}
	}
	return out
}
