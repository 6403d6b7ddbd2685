package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/p2p/swarm"
	"github.com/dockchains/dockchain/testnet/netns"
)

const (
	// dhtNodes is the size of the simulated mainline DHT. The constant members is the number of dockchain nodes
	// already running, and the constant enough is how many of them a new node must find.
	dhtNodes = 12
	members  = 6
	enough   = 4
	// noPeersDuration is how long to measure the traffic of a node that finds no peers.
	noPeersDuration = 2 * time.Minute
)

// joinRows returns the benchmark rows for how a newly installed node finds peers. They need root.
func joinRows() []plannedRow {
	return []plannedRow{
		{
			name: "join/members", what: fmt.Sprintf("first start until %d members are found, without an address", enough), unit: seconds,
			ours: "join/members", aim: &aim{bound: 10}, who: kubo + " that knows one address", peer: "join/" + kubo + "/members", digits: 1,
		},
		{
			name: "join/link", what: "the first piece of 1 MiB, on a node that has a link and nothing else", unit: elapsed,
			ours: "join/link", who: kubo + " that is told the address", peer: "join/" + kubo + "/link",
		},
		{name: "join/alone", what: "upload of a node that finds no peers", unit: "bytes/s", ours: "join/alone", aim: &aim{bound: 1000}},
	}
}

// A joinLab is a simulated internet whose nodes discover each other only through a mainline DHT.
type joinLab struct {
	r       *rig
	lab     *netns.Lab
	meeting *process // runs all DHT nodes
	address string   // bootstrap address of the DHT
	members []*nodeProcess
	come    int
}

func (r *rig) joins(ctx context.Context, plan []plannedRow, s series) (err error) {
	h := &joinLab{r: r}
	defer func() { err = errors.Join(err, h.close()) }()
	if h.lab, err = netns.New(); err != nil {
		return fmt.Errorf("%w; choose rows with -run", err)
	}
	if err := h.startDHT(ctx); err != nil {
		return err
	}
	if needs(plan, "join/alone") {
		if err := h.alone(ctx, s); err != nil {
			return err
		}
	}
	for range members {
		n, _, err := h.enter(ctx, "--reach", "public")
		if err != nil {
			return err
		}
		h.members = append(h.members, n)
	}
	for _, n := range h.members {
		if err := r.awaitPeers(ctx, n, members-1); err != nil {
			return err
		}
	}
	r.logf("%d members know each other", members)
	for i := range r.rounds {
		if err := h.newcomer(ctx, i, s); err != nil {
			return err
		}
	}
	if needs(plan, "join/"+kubo) {
		return h.kubo(ctx, s)
	}
	return nil
}

// startDHT starts the child process that simulates the mainline DHT.
func (h *joinLab) startDHT(ctx context.Context) error {
	place, err := h.lab.Public(netns.Link{})
	if err != nil {
		return err
	}
	h.address = place.Addr.String() + ":6881"
	h.meeting, err = startProcessAt(ctx, endpoint{exec: place.Within()}, filepath.Join(h.r.dir, "meeting.log"),
		os.Environ(), h.r.self, childRole, "meeting", place.Addr.String())
	return err
}

// runDHT runs mainline DHT nodes on ip, at ports from 6881 up, until the process is killed.
func runDHT(ip string) error {
	at := func(i int) string { return fmt.Sprintf("%s:%d", ip, 6881+i%dhtNodes) }
	for i := range dhtNodes {
		s, err := swarm.New(swarm.Config{DHT: true, DHTListen: at(i), DHTBootstrap: []string{at(i + 1), at(i + 5)}}, slog.New(slog.DiscardHandler))
		if err != nil {
			return err
		}
		go func() { _ = s.Run(context.Background()) }()
	}
	select {}
}

// enter starts a node with default settings in a new network namespace with a public address.
func (h *joinLab) enter(ctx context.Context, args ...string) (*nodeProcess, *netns.Place, error) {
	place, err := h.lab.Public(netns.Link{})
	if err != nil {
		return nil, nil, err
	}
	h.come++
	home := filepath.Join(h.r.dir, fmt.Sprintf("comes-%d", h.come))
	if err := os.Mkdir(home, 0o700); err != nil {
		return nil, nil, err
	}
	n, err := h.r.runNode(ctx, endpoint{exec: place.Within()}, home, append([]string{"--log-level", "warn", "--mainline-bootstrap", h.address}, args...)...)
	return n, place, err
}

// newcomer measures how fast a new node finds peers, and how fast a second new node, without peer discovery, gets the
// first piece of a magnet link. i is the round number, and the samples go to s.
func (h *joinLab) newcomer(ctx context.Context, i int, s series) error {
	began := time.Now()
	n, _, err := h.enter(ctx)
	if err != nil {
		return err
	}
	defer n.remove()
	if err := h.r.awaitPeers(ctx, n, enough); err != nil {
		return err
	}
	s.add("join/members", time.Since(began).Seconds())
	magnet, err := h.r.publishSmall(ctx, h.members[0], i)
	if err != nil {
		return err
	}
	told, _, err := h.enter(ctx, "--find-peers=false", "--mainline-dht=false")
	if err != nil {
		return err
	}
	defer told.remove()
	first, _, err := firstPiece(ctx, told, magnet)
	if err != nil {
		return told.failure(err)
	}
	s.add("join/link", first)
	h.r.logf("a new node found %d members within %.1f s; by a link the first piece came after %.0f ms", enough, s["join/members"][i], first)
	return nil
}

// alone measures the outgoing traffic of a node that searches for peers in an otherwise empty network.
func (h *joinLab) alone(ctx context.Context, s series) error {
	n, place, err := h.enter(ctx)
	if err != nil {
		return err
	}
	defer n.remove()
	if !retry.Sleep(ctx, noPeersDuration) {
		return ctx.Err()
	}
	s.add("join/alone", float64(place.Sent())/noPeersDuration.Seconds())
	h.r.logf("alone, a node sent %.0f bytes a second", s["join/alone"][0])
	return nil
}

func (h *joinLab) close() error {
	for _, n := range h.members {
		n.remove()
	}
	if h.meeting != nil {
		h.meeting.kill()
	}
	if h.lab == nil {
		return nil
	}
	return h.lab.Close()
}
