package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

const (
	holderCount = 8
	// quietTime lets announcements, handshakes and other background work finish.
	quietTime = 5 * time.Second
)

func goneHolderRows() []plannedRow {
	row := func(name, what, of string) plannedRow {
		return plannedRow{
			name: name, what: what, unit: elapsed, ours: "scale/gone-holders/" + of,
			who: "none gone", peer: "scale/gone-holders/none", aim: &aim{ratio: true, bound: 1.5},
		}
	}
	return []plannedRow{
		row("scale/gone-holders", fmt.Sprintf("fetch of 1 MiB, half of %d holders are gone, mean", holderCount), "exited"),
		row("scale/gone-holders/silent", "the same, their connections still look open", "silent"),
	}
}

// goneHolders times fetches by infohash alone, before and after half of the holders leave. Each fetch has its own node
// and image, so that none profits from what another has learned.
func (r *rig) goneHolders(ctx context.Context, s series) error {
	phases := []struct {
		name  string
		leave func(*nodeProcess)
	}{{"none", func(*nodeProcess) {}}, {"silent", (*nodeProcess).pause}, {"exited", (*nodeProcess).kill}}
	// Loopback refuses TCP at once, but a QUIC dial waits for its timeout, as any dial to an absent machine does.
	nodes, err := r.startMesh(ctx, len(phases)*r.rounds+holderCount, "--peer", "/ip4/127.0.0.1/udp/0/quic-v1")
	defer nodes.kill()
	if err != nil {
		return err
	}
	readers, holders := nodes[:len(nodes)-holderCount], nodes[len(nodes)-holderCount:]
	links, err := r.replicate(ctx, holders, len(readers))
	if err != nil {
		return err
	}
	retry.Sleep(ctx, quietTime)
	for p, phase := range phases {
		for _, n := range holders[:holderCount/2] {
			phase.leave(n)
		}
		var sum float64
		for i := p * r.rounds; i < (p+1)*r.rounds; i++ {
			_, took, err := firstPiece(ctx, readers[i], links[i])
			if err != nil {
				return readers[i].failure(err)
			}
			r.logf("gone holders, %s: %.0f ms", phase.name, took)
			sum += took
		}
		s.add("scale/gone-holders/"+phase.name, sum/float64(r.rounds)) // a median would hide occasional waits
	}
	return nil
}

// replicate publishes images on the first holder and fetches them on the others. It returns links without addresses.
func (r *rig) replicate(ctx context.Context, holders mesh, images int) (links []string, err error) {
	for i := range images {
		magnet, err := r.publishSmall(ctx, holders[0], i)
		if err != nil {
			return nil, err
		}
		for _, n := range holders[1:] {
			if _, _, err := firstPiece(ctx, n, magnet); err != nil {
				return nil, n.failure(err)
			}
		}
		link, _, _ := strings.Cut(magnet, "&")
		links = append(links, link)
	}
	return links, nil
}
