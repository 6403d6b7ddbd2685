//go:build long

package cache

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/simnet"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// Each seed transfers an image twice over the same link, the second time with interruptions. They may cost only the
// bytes that were in flight.
func TestUnsteadyLink(t *testing.T) {
	t.Parallel()
	for _, seed := range seeds(t, "3,8,36") {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				s := newLinkScenario(t, planTransfer(seed))
				steady := s.newTransfer().run(nil, linkCost{})
				got := s.newTransfer().run(s.interruptions, steady)
				limit := steady.bytes + s.allowance(got.elapsed-steady.elapsed)
				t.Logf("%.2f times the steady link: %d bytes for %d, limit %d, image %d",
					float64(got.bytes)/float64(steady.bytes), got.bytes, steady.bytes, limit, s.image.Size())
				if got.bytes > limit {
					t.Errorf("the interruptions cost %d bytes more than were in flight", got.bytes-limit)
				}
				if s.isUpdate && steady.bytes > s.image.Size()*6/10 {
					t.Error("the update saves too little on the steady link")
				}
			})
		})
	}
}

// A transferPlan is what a seed decides.
type transferPlan struct {
	command          string
	isGzip, isUpdate bool
	layers, holders  int
	rate             float64 // in bytes per second
	roundTrip        time.Duration
	interruptions    []interruption
}

type interruption struct {
	kind    string
	after   float64 // a share of the steady transfer's bytes
	seconds int
}

func planTransfer(seed uint64) transferPlan {
	r := rand.New(rand.NewPCG(seed, 0))
	logUniform := func(least, most float64) float64 { return math.Round(least * math.Pow(most/least, r.Float64())) }
	p := transferPlan{
		command:   []string{"fetch", "pull", "follow", "upload"}[seed%4],
		isGzip:    seed/4%2 == 0,
		isUpdate:  seed%5 != 4,
		layers:    1 + r.IntN(4),
		holders:   1 + r.IntN(3),
		rate:      logUniform(256e3/8, 100e6/8),
		roundTrip: time.Duration(logUniform(10, 600)) * time.Millisecond,
	}
	if p.command == "upload" {
		p.holders = 1
	}
	kinds := []string{"outage", "outage", "outage", "pause", "holder pauses", "holder leaves", "restart"}
	for range 1 + r.IntN(3) {
		after := math.Pow(r.Float64(), 1.5) // the early phases have few bytes
		p.interruptions = append(p.interruptions, interruption{kinds[r.IntN(len(kinds))], after, int(logUniform(1, 600))})
	}
	slices.SortFunc(p.interruptions, func(a, b interruption) int { return cmp.Compare(a.after, b.after) })
	return p
}

// bufferDivisor shrinks the TCP buffers, which would otherwise hold most of a small update.
const bufferDivisor = 8

// allowance returns the bytes that the interruptions may cost, if they delay the transfer by that much.
func (p transferPlan) allowance(delay time.Duration) int64 {
	const ( // for each holder
		sendBuffer = 256 << 10 / bufferDivisor
		window     = 4 << 20 / bufferDivisor
		message    = 64 << 10 // a frame that has arrived in part
		reconnect  = 32 << 10 // handshakes, the exchange of logs, and a probe of the link
		block      = 256 << 10
		idleRate   = 50 // bytes per second
	)
	onLink := min(int(p.rate*p.roundTrip.Seconds()), p.holders*window)
	each := onLink + p.holders*(sendBuffer+message+reconnect)
	total := len(p.interruptions)*each + p.holders*idleRate*int(max(delay, 0).Seconds())
	for _, i := range p.interruptions {
		switch i.kind {
		case "pause", "restart": // a reset stream's queue is still sent, and a killed node loses its unfinished block
			total += p.holders * block
		case "holder pauses":
			total += block
		}
	}
	return int64(total)
}

// A linkScenario has what both transfers of a seed share.
type linkScenario struct {
	transferPlan
	*team
	base, image *world.Image
	releases    [2]*world.Publication // of these images, unless the command is an upload
	sources     world.Site
}

func newLinkScenario(t *sim.T, p transferPlan) *linkScenario {
	t.Logf("%+v", p)
	s := &linkScenario{transferPlan: p, team: &team{t: t, w: world.New(t)}}
	s.base, s.image = s.build(1), s.build(2)
	if p.command == "upload" {
		return s
	}
	s.sources = s.w.Site(p.holders, world.NoSecret)
	for i, img := range []*world.Image{s.base, s.image} {
		if img == s.image || p.isUpdate {
			s.releases[i] = s.sources[0].StartPublish(fmt.Sprint("app:", i+1), img).Wait()
			s.must(nil, s.releases[i].Err)
		}
	}
	for _, m := range s.sources[1:] {
		s.fetch(m, s.releases[1])
	}
	return s
}

// build returns an image of 4.8 MB. Each version replaces a fifth of the files, and a byte in another fifth.
func (s *linkScenario) build(version byte) *world.Image {
	spec := testnet.Image{Seed: uint64(version)}
	for layer := range s.layers {
		var plain, packed bytes.Buffer
		archive, data := tar.NewWriter(&plain), make([]byte, 80_000)
		for file := range 60 / s.layers {
			seed := [32]byte{byte(layer), byte(file)}
			if file%5 == 1 {
				seed[2] = version
			}
			s.must(rand.NewChaCha8(seed).Read(data))
			if file%5 == 3 {
				data[1000] = version
			}
			s.must(nil, archive.WriteHeader(&tar.Header{Name: fmt.Sprint(file), Size: int64(len(data))}))
			s.must(archive.Write(data))
		}
		s.must(nil, archive.Close())
		blob := testnet.Blob{MediaType: ocispec.MediaTypeImageLayer, Data: plain.Bytes()}
		if s.isGzip {
			w, _ := gzip.NewWriterLevel(&packed, gzip.BestSpeed)
			_, err := w.Write(blob.Data)
			s.must(nil, errors.Join(err, w.Close()))
			blob.DiffID = digest.FromBytes(blob.Data)
			blob.MediaType, blob.Data = ocispec.MediaTypeImageLayerGzip, packed.Bytes()
		}
		spec.Blobs = append(spec.Blobs, blob)
	}
	return s.w.Load(spec.Lay(s.t))
}

// A linkTransfer is a command that runs over the link under test.
type linkTransfer struct {
	*linkScenario
	user   *world.Member
	peers  world.Site // the running holders, or the keeper
	result chan error // of the running command
	cancel context.CancelFunc
}

type linkCost struct {
	bytes   int64 // in both directions
	elapsed time.Duration
}

func (s *linkScenario) newTransfer() *linkTransfer {
	x := &linkTransfer{linkScenario: s, peers: s.sources, result: make(chan error, 1)}
	if s.command == "upload" {
		x.peers = s.w.Site(1, world.NoSecret)
		x.user = s.w.Site(1, world.NoSecret, world.Keeper(x.peers[0]))[0]
		x.peers[0].Follow(x.user, "app:*")
		if s.isUpdate {
			s.must(nil, x.user.StartPublish("app:1", s.base).Wait().Err)
		}
	} else {
		x.user = s.w.Site(1, world.NoSecret)[0]
		if s.isUpdate {
			s.fetch(x.user, s.releases[0])
		}
	}
	time.Sleep(15 * time.Second) // the traffic of joining ends
	x.user.Host.SetLink(simnet.Link{Latency: s.roundTrip / 2, Bandwidth: s.rate})
	for _, m := range append(world.Site{x.user}, x.peers...) {
		m.Host.ShrinkBuffers(bufferDivisor)
	}
	return x
}

// start runs the command in the background.
func (x *linkTransfer) start() {
	ctx, cancel := context.WithCancel(x.t.Context())
	x.cancel = cancel
	switch release, client := x.releases[1], x.user.API(); x.command {
	case "fetch":
		go func() {
			_, err := client.Fetch(ctx, api.FetchRequest{Target: release.Magnet}, nil)
			x.result <- err
		}()
	case "follow":
		go func() {
			_, err := client.Pin(ctx, api.PinRequest{Target: release.Author + "/app:*", Follow: true}, nil)
			x.result <- err
		}()
	case "pull":
		pull := x.user.Skopeo().StartPull(release.Name)
		go func() { x.result <- pull.Wait().Err }()
	case "upload":
		p := x.user.StartPublish("app:2", x.image)
		x.cancel = func() { cancel(); p.Cancel() }
		go func() { x.result <- p.Wait().Err }()
	}
}

// run repeats the command until the image has arrived. Each interruption may make it give up once.
func (x *linkTransfer) run(pending []interruption, steady linkCost) linkCost {
	defer x.user.Stop()
	receiver := x.user
	if x.command == "upload" {
		receiver = x.peers[0]
		defer receiver.Stop()
	}
	total := func() int64 { return x.user.Host.BytesSent() + x.user.Host.BytesReceived() }
	began, before, repeats := time.Now(), total(), 0
	step := max(time.Duration(4096/x.rate*float64(time.Second)), 5*time.Millisecond)
	x.start()
	for hasSucceeded := false; !hasSucceeded || !receiver.Has(x.image); {
		if len(pending) > 0 && float64(total()-before) >= pending[0].after*float64(steady.bytes) {
			x.w.Logf("after %d bytes: %+v", total()-before, pending[0])
			x.interrupt(pending[0])
			pending, repeats = pending[1:], repeats+1
		}
		select {
		case <-time.After(step):
		case err := <-x.result:
			x.w.Logf("after %d bytes, the %s ends: %v", total()-before, x.command, err)
			if hasSucceeded = err == nil; hasSucceeded {
				continue
			}
			if repeats--; repeats < 0 {
				x.t.Fatal("the command fails on a working link")
			}
			x.start()
		}
	}
	return linkCost{total() - before, time.Since(began)}
}

// interrupt returns when the interruption is over.
func (x *linkTransfer) interrupt(i interruption) {
	pause := func(m *world.Member) (resume func()) {
		x.must(m.API().SetLimits(x.t.Context(), api.LimitsRequest{Pause: true}))
		return func() { x.must(m.API().SetLimits(x.t.Context(), api.LimitsRequest{Resume: true})) }
	}
	switch holder := x.peers[0]; i.kind {
	case "outage":
		defer x.w.Partition(x.user)()
	case "pause":
		defer pause(x.user)()
	case "holder pauses":
		defer pause(holder)()
	case "holder leaves":
		if holder.Kill(); len(x.peers) > 1 {
			x.peers = x.peers[1:]
			return
		}
		defer holder.Start()
	case "restart":
		x.cancel()
		x.user.Kill()
		defer x.user.Start()
	}
	time.Sleep(time.Duration(i.seconds) * time.Second)
}
