package main

import (
	"errors"
	"fmt"
	"net"
	"os"

	"github.com/dockchains/dockchain/testnet/netns"
)

// An endpoint is a network namespace and IP address at which a benchmark process runs.
type endpoint struct {
	exec []string // command prefix that enters the namespace
	ip   string
}

var loopback = endpoint{ip: "127.0.0.1"}

// A topology is the network of a swarm scenario. It is loopback, or one network namespace per process if the scenario
// has latency.
type topology struct {
	swarmScenario
	lab       *netns.Lab
	endpoints []endpoint // where the seeder and then each node runs; empty means loopback
}

// jumbo is the MTU of links with latency, about that of loopback. With smaller packets, the in-process switch would
// take CPU time from the nodes.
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
		f.endpoints = append(f.endpoints, endpoint{exec: p.Within(), ip: p.Addr.String()})
	}
	return f, nil
}

// at returns the endpoint of the seeder for 0, and of node i otherwise. Nodes that join later reuse endpoints.
func (f *topology) at(i int) endpoint {
	if len(f.endpoints) == 0 {
		return loopback
	}
	return f.endpoints[i%len(f.endpoints)]
}

// close removes the simulated network. Its processes must have exited.
func (f *topology) close() {
	if f.lab == nil {
		return
	}
	if err := f.lab.Close(); err != nil {
		fmt.Fprintln(os.Stderr, "bench: removing the simulated network:", err)
	}
}

func (at endpoint) listen() (net.Listener, error) { return net.Listen("tcp", at.ip+":0") }
