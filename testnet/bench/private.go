package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
)

// privateMembers is the number of nodes in the private network when a member is removed.
const privateMembers = 20

// privateRows returns the benchmark rows that compare a private network with an open one.
func privateRows() []plannedRow {
	row := func(name, what, unit string, digits int, who string, a *aim) plannedRow {
		r := plannedRow{name: "private/" + name, what: what, unit: unit, digits: digits, ours: "private/" + name + "/ours", aim: a}
		if who != "" {
			r.who, r.peer = who, "private/"+name+"/open"
		}
		return r
	}
	return []plannedRow{
		row("cpu", "1 GiB between two members, CPU of both", "s", 2, "open, with --encrypt-lan", &aim{ratio: true, bound: 1.1}),
		row("first", "from an empty disk and the invitation to an image's first layer", elapsed, 0, "open, with --bootstrap", &aim{bound: 10_000}),
		row("removal", "from a removal until 20 nodes have cut the member off", elapsed, 0, "", &aim{bound: 10_000}),
		row("memory", "memory that a second network adds", "MB", 1, "a second node", &aim{bound: 15}),
	}
}

// A networkLab starts the nodes of one benchmark network, which is either open or private.
type networkLab struct {
	r     *rig
	name  string // label in the results: "open", or "ours" for the private network
	first *nodeProcess
	count int
}

func (r *rig) newNetworkLab(ctx context.Context, name string) (c *networkLab, err error) {
	c = &networkLab{r: r, name: name}
	if name == ours {
		home := filepath.Join(r.dir, "private-ours-0", "data")
		if _, err := node.BeginPrivate(ctx, node.Config{Home: home}, api.NetworkRequest{Name: "acme"}, slog.New(slog.DiscardHandler)); err != nil {
			return nil, err
		}
	}
	c.first, err = c.start(ctx)
	return c, err
}

func (c *networkLab) start(ctx context.Context, args ...string) (*nodeProcess, error) {
	if args = append(args, "--encrypt-lan", "--bittorrent="); c.name == ours {
		args = append(args, "--network", "acme")
	}
	c.count++
	return c.r.startNode(ctx, fmt.Sprint("private-", c.name, "-", c.count-1), args...)
}

// joinFlags returns the flags with which a new node joins the network. In a private network it first invites member.
func (c *networkLab) joinFlags(ctx context.Context, member string) ([]string, error) {
	if c.name != ours {
		return []string{"--bootstrap", c.first.addresses.Peer[0]}, nil
	}
	invited, err := c.first.Invite(ctx, "acme", api.InviteRequest{Name: member})
	if err != nil {
		return nil, err
	}
	file := filepath.Join(c.first.home, member)
	return []string{"--invitation", file}, os.WriteFile(file, []byte(invited.Invitation), 0o600)
}

func (r *rig) private(ctx context.Context, s series) error {
	large, err := makeImage(filepath.Join(r.dir, "private-large"), oneLayer, largeImage)
	if err != nil {
		return err
	}
	defer os.RemoveAll(large.path)
	small, err := makeImage(filepath.Join(r.dir, "private-small"), oneLayer, smallImage)
	if err != nil {
		return err
	}
	var circles []*networkLab
	for _, name := range []string{ours, "open"} {
		c, err := r.newNetworkLab(ctx, name)
		if err != nil {
			return err
		}
		defer c.first.remove()
		for as, img := range map[string]imageDir{"me/large:1": large, "me/small:1": small} {
			if _, err := c.first.Publish(ctx, api.PublishRequest{Source: "oci:" + img.path, As: as}, nil); err != nil {
				return err
			}
		}
		circles = append(circles, c)
	}
	acme := circles[0]
	for range r.rounds {
		for _, c := range circles {
			if err := c.newcomer(ctx, small, s); err != nil {
				return err
			}
		}
		slices.Reverse(circles)
		if err := acme.secondNetwork(ctx, s); err != nil {
			return err
		}
	}
	return acme.removals(ctx, s)
}

// newcomer starts a new node, and adds two samples to s: the time from its start until it has pulled small, and the
// CPU seconds that it and the publisher spend transferring the image large:1.
func (c *networkLab) newcomer(ctx context.Context, small imageDir, s series) error {
	author, err := c.first.Status(ctx)
	if err != nil {
		return err
	}
	way, err := c.joinFlags(ctx, fmt.Sprint("newcomer", c.count))
	if err != nil {
		return err
	}
	began := time.Now()
	n, err := c.start(ctx, way...)
	if err != nil {
		return err
	}
	defer n.remove()
	base := "http://" + n.addresses.Registry + "/v2/" + author.Author + "/small/"
	if err := errors.Join(get(ctx, base+"manifests/1"), get(ctx, base+"blobs/sha256:"+small.layers[0])); err != nil {
		return err
	}
	s.add("private/first/"+c.name, milliseconds(time.Since(began)))
	cpu := func() (float64, error) {
		giver, err := c.first.cpu()
		taker, terr := n.cpu()
		return giver + taker, errors.Join(err, terr)
	}
	before, err := cpu()
	if err == nil {
		_, err = n.Fetch(ctx, api.FetchRequest{Target: author.Author + "/large:1"}, nil)
	}
	after, cerr := cpu()
	s.add("private/cpu/"+c.name, after-before)
	return errors.Join(err, cerr)
}

// secondNetwork measures the memory cost of a second network. It compares two nodes of the same age in an open
// network, one of which has also joined the private network.
func (c *networkLab) secondNetwork(ctx context.Context, s series) error {
	way, err := c.joinFlags(ctx, fmt.Sprint("second", c.count))
	if err != nil {
		return err
	}
	c.count++
	with, err := c.r.startNode(ctx, "private-with", way...)
	if err != nil {
		return err
	}
	defer with.remove()
	without, err := c.r.startNode(ctx, "private-without")
	if err != nil {
		return err
	}
	defer without.remove()
	if _, err := with.In("acme").Fetch(ctx, api.FetchRequest{Target: "founder/small:1"}, nil); err != nil {
		return err
	}
	time.Sleep(5 * time.Second) // let both nodes become idle
	both, err := with.statusBytes("VmRSS")
	one, oerr := without.statusBytes("VmRSS")
	s.add("private/memory/ours", float64(both-one)/1e6)
	s.add("private/memory/open", float64(one)/1e6)
	return errors.Join(err, oerr)
}

// removals measures how long all nodes take to disconnect a member who is removed from the private network.
func (c *networkLab) removals(ctx context.Context, s series) error {
	nodes := []*nodeProcess{c.first}
	join := func(member string) (*nodeProcess, error) {
		way, err := c.joinFlags(ctx, member)
		if err != nil {
			return nil, err
		}
		return c.start(ctx, way...)
	}
	for len(nodes) < privateMembers {
		n, err := join(fmt.Sprint("member", len(nodes)))
		if err != nil {
			return err
		}
		defer n.kill()
		nodes = append(nodes, n)
	}
	all := func(online int, state string) func() (bool, error) {
		return func() (bool, error) {
			for _, n := range nodes {
				list, err := n.Members(ctx, "acme")
				if i := len(list) - 1; err != nil || i < 0 || list[i].Name != "bob" || list[i].State != state || list[i].Online != online {
					return false, err
				}
			}
			return true, nil
		}
	}
	for range c.r.rounds {
		bob, err := join("bob")
		if err != nil {
			return err
		}
		defer bob.kill()
		err = await(ctx, bob.process, func() (bool, error) {
			for _, n := range nodes {
				_ = bob.Connect(ctx, n.addresses.Peer[0]) // fails until n knows that bob is a member
			}
			return all(1, "member")()
		})
		if err != nil {
			return err
		}
		began := time.Now()
		if _, err := c.first.RemoveMember(ctx, "acme", api.RemoveMemberRequest{Name: "bob"}); err != nil {
			return err
		}
		if err := await(ctx, c.first.process, all(0, "removed")); err != nil {
			return err
		}
		s.add("private/removal/ours", milliseconds(time.Since(began)))
	}
	return nil
}
