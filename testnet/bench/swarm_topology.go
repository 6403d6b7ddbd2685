package main

import (
	"errors"
	"fmt"
	"net"
	"os"

	"github.com/dockchains/dockchain/testnet/netns"
)

// A endpoint is a place in a network: of the source, or of a node.
type endpoint struct {
	exec []string // before a command, to have it run there
	ip   string
}

var loopback = endpoint{ip: "127.0.0.1"}

// A topology is where the processes of a herd run: on loopback, or, where there is
// distance between them, each at a place of its own.
type topology struct {
	swarmScenario
	lab   *netns.Lab
	spots []endpoint // of the source and of the nodes; empty is loopback
}

// jumbo is the length of packets between distant places, as long as on loopback: with
// shorter ones the switch, which is in this process, would take the CPU that the nodes
// need.
const jumbo = 65000

func openTopology(h swarmScenario) (_ *topology, err error) {
	f := &topology{swarmScenario: h}
	if h.roundTrip == 0 {
		return f, nil
	}
	if f.lab, err = netns.New(); err != nil {
		return nil, fmt.Errorf("making a network with delay: %w; choose rows without with -run", err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, f.lab.Close())
		}
	}()
	for range h.nodes + 1 {
		// A packet passes the link of its sender and that of its receiver.
		p, err := f.lab.Public(netns.Link{Delay: h.roundTrip / 4, MTU: jumbo})
		if err != nil {
			return nil, err
		}
		f.spots = append(f.spots, endpoint{exec: p.Within(), ip: p.Addr.String()})
	}
	return f, nil
}

// at is the spot of the source, 0, or of a node, from 1 on. Nodes that come
// later share the spots.
func (f *topology) at(i int) endpoint {
	if len(f.spots) == 0 {
		return loopback
	}
	return f.spots[i%len(f.spots)]
}

// close takes the network away. Its processes have ended.
func (f *topology) close() {
	if f.lab == nil {
		return
	}
	if err := f.lab.Close(); err != nil {
		fmt.Fprintln(os.Stderr, "bench: taking a network away:", err)
	}
}

func (at endpoint) listen() (net.Listener, error) { return net.Listen("tcp", at.ip+":0") }
