package scenarios

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// Clients can read a layer at any offset while it downloads, but the image is not seeded until it is complete.
func TestPullIsStreamed(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const size, dammed = 8 << 20, 6 << 20
		b := newBetween(t, testnet.Image{Seed: 70, Layers: []int64{size, 300 << 10, 2000}})
		dam := testnet.NewDam(dammed)
		t.Cleanup(dam.Open)
		for ih, torrent := range b.publisher.Torrents("me/app:1.0") {
			torrent.Files = dam.Before(torrent.Files)
			b.hostile.Share(ih, torrent)
		}
		name := b.published.Author + "/app"
		p := fixture.NewPuller(t, b.victim)
		// The download waits for the first read, so that the start of that layer is requested first.
		got, err := p.Request(transfers.PullRequest{Target: name + ":1.0", Client: "test", Peek: true})
		if err != nil {
			t.Fatal(err)
		}
		if got.Root.Digest.String() != b.published.Digest || got.Root.Size != b.layout.Blobs[got.Root.Digest] {
			t.Fatalf("pulled %v, want %s", got.Root, b.published.Digest)
		}
		p.WantBytes(p.Open(name, got.Root.Digest), b.layout.Path(got.Root.Digest), 0, got.Root.Size)
		layer := fixture.LayerOfSize(t, b.layout, size)
		content := p.Open(name, layer)
		p.WantBytes(content, b.layout.Path(layer), 0, 1<<20)
		if p.Has(layer) {
			t.Fatal("the layer is here whole, in spite of the dam")
		}
		if _, err := content.Seek(1<<19, io.SeekStart); err != nil {
			t.Fatal(err)
		}
		p.WantBytes(content, b.layout.Path(layer), 1<<19, 1<<19)
		if _, err := b.hostile.Host.Request(t.Context(), b.victim.ID(), peers.OpBlob,
			[]byte(`{"digest":"`+got.Root.Digest.String()+`"}`)); err == nil {
			t.Error("a document is given to a peer before the image is here")
		}
		if _, err := b.victim.Primary().Pulls.Open(t.Context(), pull.Blob{Name: b.published.Author + "/other", Digest: layer}, pull.Options{Requester: access.As(access.Local)}); !errors.Is(err, api.ErrNotFound) {
			t.Errorf("the layer under a name that nobody pulled: %v", err)
		}

		var wg sync.WaitGroup
		for range 20 { // who join
			wg.Go(func() {
				if again, err := p.Try(name + ":1.0"); err != nil || again.Root.Digest != got.Root.Digest {
					t.Errorf("pulled %v, %v", again.Root, err)
				}
			})
		}
		wg.Wait()
		ctx, cancel := context.WithCancel(t.Context())
		waiting, err := b.victim.Primary().Pulls.Open(ctx, pull.Blob{Name: name, Digest: layer}, pull.Options{Requester: access.As(access.Local)})
		if err != nil {
			t.Fatal(err)
		}
		defer waiting.Close()
		if _, err := waiting.Seek(-10, io.SeekEnd); err != nil {
			t.Fatal(err)
		}
		left := make(chan error)
		go func() {
			_, err := waiting.Read(make([]byte, 10))
			left <- err
		}()
		cancel()
		if err := <-left; !errors.Is(err, context.Canceled) {
			t.Errorf("a client that left: %v", err)
		}

		dam.Open()
		p.WantAllBlobs(name, b.layout)
		p.WantBytes(content, b.layout.Path(layer), 1<<20, size-1<<20)
		testnet.Await(t, "the image to be held", func() bool {
			s, err := b.victim.Primary().Status(t.Context())
			return err == nil && s.Images == 1
		})
		if transfers.CompleteFile(p.Open(b.published.Author+"/app", layer)) == nil {
			t.Error("a blob that is here whole is not given as a file")
		}
		testnet.WholeBlobs(t, b.victim.Home())
	})
}

// If a layer's pieces verify but its digest does not, the stream is aborted before the end and the data is deleted.
func TestStreamOfAWrongBlobIsCut(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const size = 1 << 20
		net := testnet.New(t, 1).Start()
		victim, hostile := net.Node(0), net.Hostile()
		layout := testnet.Image{Seed: 71, Layers: []int64{size}}.Lay(t)
		offer := testnet.NewOffer(t, layout, "trojan:1.0", func(_ digest.Digest, b []byte) []byte {
			return bytes.Repeat([]byte("evil"), len(b)/4+1)[:len(b)]
		})
		author := testnet.NewAuthor(t)
		history := author.History()
		history.Serve(hostile, history.Release(offer.Release))
		offer.Serve(hostile)
		hostile.Connect(victim)

		p, name := fixture.NewPuller(t, victim), string(author.ID)+"/trojan"
		p.Pull(name + ":1.0")
		layer := fixture.LayerOfSize(t, layout, size)
		content := p.Open(name, layer)
		n, err := io.Copy(io.Discard, content)
		if err == nil || n >= size {
			t.Errorf("read %d of %d wrong bytes: %v", n, size, err)
		}
		testnet.AwaitNil(t, "the image to be refused", func() error {
			_, err := victim.Primary().Pulls.Open(t.Context(), pull.Blob{Name: name, Digest: layer}, pull.Options{Requester: access.As(access.Local)})
			if !errors.Is(err, api.ErrRejected) {
				return errors.New("it is not")
			}
			return nil
		})
		if p.Has(layer) {
			t.Error("the wrong bytes are kept")
		}
		testnet.WholeBlobs(t, victim.Home())
		if s, err := victim.Primary().Status(t.Context()); err != nil || s.Images != 0 {
			t.Errorf("the victim holds %d images (%v)", s.Images, err)
		}
	})
}

// A stalled layer stream fails with a reason, and later resumes at the same offset.
func TestStalledStream(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const size, dammed = 4 << 20, 2 << 20
		b := newBetween(t, testnet.Image{Seed: 72, Layers: []int64{size}})
		dam := testnet.NewDam(dammed)
		t.Cleanup(dam.Open)
		for ih, torrent := range b.publisher.Torrents("me/app:1.0") {
			torrent.Files = dam.Before(torrent.Files)
			b.hostile.Share(ih, torrent)
		}
		b.victim.Restart()
		b.Cut(b.publisher, b.victim)
		b.hostile.Connect(b.victim)
		p, name := fixture.NewPuller(t, b.victim), b.published.Author+"/app"
		if _, err := p.Request(transfers.PullRequest{Target: name + ":1.0", Peek: true}); err != nil {
			t.Fatal(err)
		}
		layer := fixture.LayerOfSize(t, b.layout, size)
		content := p.Open(name, layer)
		n, err := io.Copy(io.Discard, content)
		if !errors.Is(err, api.ErrTimeout) || n > dammed { // what came first need not be the beginning
			t.Errorf("read %d bytes: %v", n, err)
		}
		dam.Open()
		b.Heal(b.publisher, b.victim)
		testnet.AwaitNil(t, "the rest", func() error {
			_, err := p.Try(name + ":1.0")
			return err
		})
		p.WantAllBlobs(name, b.layout)
	})
}

// If Docker resolves a tag and then pulls by digest, the pull's record still shows where the bytes came from.
func TestPullByDigestAfterHead(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const size = 1 << 20
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		layout := testnet.Image{Seed: 75, Layers: []int64{size}}.Lay(t)
		published := net.Node(0).PublishLayout("app:1.0", layout)
		fixture.AwaitSameLog(t, published.Author, 2, net.Nodes()...)
		p, name := fixture.NewPuller(t, net.Node(1)), published.Author+"/app"
		got, err := p.Request(transfers.PullRequest{Target: name + ":1.0", Client: "docker", Peek: true})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := p.Request(transfers.PullRequest{Target: name + "@" + got.Root.Digest.String(), Client: "docker"}); err != nil {
			t.Fatal(err)
		}
		p.WantAllBlobs(name, layout)
		testnet.AwaitNil(t, "the pull to be told", func() error {
			list, err := p.Node.Primary().Transfers.Pulls(t.Context(), api.PullsRequest{})
			if err != nil {
				return err
			}
			if len(list) != 1 || list[0].State != api.PullDone || list[0].FromPeers < size {
				return fmt.Errorf("the list is %+v", list)
			}
			return nil
		})
		if _, err := p.Request(transfers.PullRequest{Target: name + "@" + got.Root.Digest.String(), Client: "again"}); err != nil {
			t.Fatal(err)
		}
		list, err := p.Node.Primary().Transfers.Pulls(t.Context(), api.PullsRequest{Limit: 1})
		if err != nil || len(list) != 1 || list[0].FromDisk < size || list[0].FromPeers != 0 {
			t.Errorf("pulled again, it is told as %+v, %v", list, err)
		}
	})
}
