package main

import (
	"context"
	"fmt"
	"io"
	nethttp "net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

const (
	busyGuests  = 250
	shownImages = 10_000
	guestName   = "images.example.org"
)

// guestRows returns the benchmark rows for the guest server, which serves users who run no node. Both it and the
// baseline use plain HTTP, as they would behind a proxy.
func guestRows() []plannedRow {
	row := func(name, what, unit string, digits int, who string, bound float64) plannedRow {
		return plannedRow{
			name: "guests/" + name, what: what, unit: unit, digits: digits, ours: "guests/" + name + "/ours",
			who: who, peer: "guests/" + name + "/beside", aim: &aim{ratio: true, bound: bound},
		}
	}
	return []plannedRow{
		row("time", "1 GiB to a guest", seconds, 2, debianRegistry, 1),
		row("cpu", "the same, CPU of the server", seconds, 2, debianRegistry, 1.1),
		row("owner", "the owner's pull of 1 GiB, while 250 guests pull", seconds, 2, "without guests", 1.2),
		row("page", "the first page of 10,000 images", elapsed, 2, "of 10", 2),
		row("page-size", "the same, its size", "bytes", 0, "of 10", 2),
	}
}

// guest is an HTTP transport that sets the headers a reverse proxy would set for a client at address.
type guest struct{ address string }

func (g guest) RoundTrip(req *nethttp.Request) (*nethttp.Response, error) {
	req.Host = guestName
	req.Header.Set("X-Forwarded-For", g.address)
	return nethttp.DefaultTransport.RoundTrip(req)
}

func guestNumber(i int) *nethttp.Client {
	return &nethttp.Client{Transport: guest{fmt.Sprintf("10.0.%d.%d", i/256, i%256)}}
}

func (r *rig) startForGuests(ctx context.Context, name string) (n *nodeProcess, door string, err error) {
	if n, err = r.startNode(ctx, name, "--guests", guestName, "--guests-listen", "127.0.0.1:0", "--guests-traffic", "off"); err != nil {
		return nil, "", err
	}
	s, err := n.Status(ctx)
	if err != nil {
		n.remove()
		return nil, "", err
	}
	return n, "http://" + s.Guests.Listen + "/", nil
}

func (r *rig) guests(ctx context.Context, s series) error {
	img, err := makeImage(filepath.Join(r.dir, "guests"), oneLayer, r.scaled(largeImage))
	if err != nil {
		return err
	}
	defer os.RemoveAll(img.path)
	n, door, err := r.startForGuests(ctx, "guests-node")
	if err != nil {
		return err
	}
	defer n.remove()
	theirs, err := r.startDebianRegistry(ctx, "")
	if err != nil {
		return err
	}
	defer theirs.remove()
	if _, err := n.Publish(ctx, api.PublishRequest{Source: "oci:" + img.path, As: "me/app:1"}, nil); err != nil {
		return err
	}
	if err := pushLayout(ctx, img, "http://"+theirs.host+"/v2/app/"); err != nil {
		return err
	}
	if err := r.warm.settle(); err != nil {
		return err
	}
	layer := "app/blobs/sha256:" + img.layers[0]
	owner := func(of string) error {
		began := time.Now()
		err := getBy(ctx, nethttp.DefaultClient, "http://"+n.addresses.Registry+"/v2/me/"+layer)
		s.add("guests/owner/"+of, time.Since(began).Seconds())
		return err
	}
	for range r.rounds {
		for _, step := range []func() error{
			func() error { return timeServer(ctx, s, "ours", n.process, guestNumber(0), door+"v2/"+layer) },
			func() error {
				return timeServer(ctx, s, "beside", theirs.process, nethttp.DefaultClient, "http://"+theirs.host+"/v2/"+layer)
			},
			func() error { return owner("beside") },
			func() error { return amongGuests(ctx, n, door+"v2/"+layer, func() error { return owner("ours") }) },
		} {
			if err := step(); err != nil {
				return err
			}
		}
	}
	return r.guestPages(ctx, s)
}

func timeServer(ctx context.Context, s series, of string, server *process, c *nethttp.Client, url string) error {
	const times = 4 // CPU time has a resolution of only 10 ms
	before, err := server.cpu()
	began := time.Now()
	for i := 0; i < times && err == nil; i++ {
		err = getBy(ctx, c, url)
	}
	if err != nil {
		return err
	}
	s.add("guests/time/"+of, time.Since(began).Seconds()/times)
	after, err := server.cpu()
	s.add("guests/cpu/"+of, (after-before)/times)
	return err
}

// amongGuests calls do while node n is under load: busyGuests HTTP clients download url from it as fast as they can.
func amongGuests(ctx context.Context, n *nodeProcess, url string, do func() error) error {
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for i := range busyGuests {
		wg.Go(func() {
			for ctx.Err() == nil {
				_ = getBy(ctx, guestNumber(i), url) // fails when ctx is cancelled
			}
		})
	}
	if err := until(ctx, func() bool {
		l, err := n.LimitsStatus(ctx)
		return err == nil && l.Classes[len(l.Classes)-1].Connections == busyGuests
	}); err != nil {
		return err
	}
	return do()
}

func (r *rig) guestPages(ctx context.Context, s series) error {
	var pages []func() error
	for of, images := range map[string]int{"ours": int(r.scaled(shownImages)), "beside": 10} {
		n, door, err := r.startForGuests(ctx, "guests-"+of)
		if err != nil {
			return err
		}
		defer n.remove()
		if err := r.publishTiny(ctx, n, images); err != nil {
			return err
		}
		asked := 0
		page := func() error {
			asked++
			res, err := guestNumber(asked).Get(door)
			if err != nil {
				return err
			}
			defer res.Body.Close()
			size, err := io.Copy(io.Discard, res.Body)
			s.add("guests/page-size/"+of, float64(size))
			return err
		}
		if pages = append(pages, page); of == "ours" {
			pages[0], pages[len(pages)-1] = page, pages[0]
		}
	}
	return timeAlternately(s, "guests/page", pages[0], pages[1])
}

// publishTiny publishes images, each in a repository of its own.
func (r *rig) publishTiny(ctx context.Context, n *nodeProcess, images int) error {
	var g errgroup.Group
	g.SetLimit(8)
	for i := range images {
		g.Go(func() error {
			dir := filepath.Join(r.dir, fmt.Sprint("tiny-", i))
			defer os.RemoveAll(dir)
			_, err := testnet.Image{Seed: uint64(i), Layers: []int64{100}}.Write(dir)
			if err == nil {
				_, err = n.Publish(ctx, api.PublishRequest{
					Source: "oci:" + dir, As: fmt.Sprintf("me/app%d:1", i),
					Description: "An image with a line about it",
				}, nil)
			}
			return err
		})
	}
	return g.Wait()
}
