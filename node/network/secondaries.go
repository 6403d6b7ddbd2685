package network

import (
	"context"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/audit/news"
	"github.com/dockchains/dockchain/node/private/members"
)

// A Secondary is another network of the same node, on whose state a network reports.
type Secondary struct {
	Name    string
	Home    string
	Network *Network // nil unless it is open
	Err     error    // why it did not open, or why it has stopped
}

// State returns what is known about a network that the node has tried to open.
func (s Secondary) State() api.Network {
	if s.Network != nil {
		return s.Network.State()
	}
	return api.Network{Name: s.Name, Private: true, State: members.StateBroken, Reason: s.Err.Error(), Location: s.Home}
}

func (n *Network) secondaryNames() (names []string) {
	for _, s := range n.opts.Secondaries() {
		names = append(names, s.Name)
	}
	return names
}

// withSecondaries returns n, and then the secondary networks that are open.
func (n *Network) withSecondaries() []*Network {
	all := []*Network{n}
	for _, s := range n.opts.Secondaries() {
		if s.Network != nil {
			all = append(all, s.Network)
		}
	}
	return all
}

// refusedConns counts the connections that these networks refused.
func (n *Network) refusedConns() (count uint64) {
	for _, network := range n.withSecondaries() {
		count += network.Host.Stats().StrangersRefused
	}
	return count
}

// newsCounts counts this network's alerts about updated and revoked images. It adds the
// revoked images from secondary networks that running containers still use, because dockchain doctor and Prometheus
// query only the primary.
func (n *Network) newsCounts(ctx context.Context) (*api.NewsCounts, error) {
	counts, err := n.News.Counts(ctx)
	if err != nil {
		return nil, err
	}
	for _, other := range n.withSecondaries()[1:] {
		items, err := other.News.RevokedRunning(ctx)
		if err != nil {
			return nil, fmt.Errorf("checking the network %s: %w", other.PrivateName(), err)
		}
		for _, item := range items {
			if counts == nil {
				counts = &api.NewsCounts{Kinds: map[string]int{}}
			}
			counts.RevokedRunning = append(counts.RevokedRunning, news.InNetwork(item, other.PrivateName()))
		}
	}
	return counts, nil
}

// isStorageFull reports whether any network refuses images for lack of space.
func (n *Network) isStorageFull() bool {
	isFull := func(network *Network) bool { return network.Collector.IsFull() }
	return slices.ContainsFunc(n.withSecondaries(), isFull) || n.diskFault() != ""
}

// lostBlobProblems returns the cached losses of this network, and of the open secondary ones.
func (n *Network) lostBlobProblems() []*health.Problem {
	problems := []*health.Problem{health.LostBlobsProblem(n.lostBlobs.Load())}
	for _, other := range n.withSecondaries()[1:] {
		if p := health.LostBlobsProblem(other.lostBlobs.Load()); p != nil {
			p.Text = other.LocalName() + ": " + p.Text
			problems = append(problems, p)
		}
	}
	return problems
}

// secondaryStates returns the state of each secondary network that the node has tried to open, and the problems of the
// open ones. It opens none.
func (n *Network) secondaryStates(ctx context.Context) (networks []api.Network, problems []*health.Problem) {
	for _, s := range n.opts.Secondaries() {
		if s.Network != nil || s.Err != nil {
			networks = append(networks, s.State())
		}
		if s.Network != nil {
			problems = append(problems, s.damage(), s.isolation(ctx))
		}
	}
	return networks, problems
}

// damage returns why an open network has stopped, or what it has lost, or nil.
func (s Secondary) damage() *health.Problem {
	if s.Err != nil {
		return &health.Problem{Text: s.Name + ": the network has stopped", Cause: s.Err.Error(), Fix: "dockchain restart"}
	}
	dir := s.Network.healing()
	p := health.Loss(dir.Report(), dir.UnclaimedFile(), s.Network.Validator.IncompleteLogs()...)
	if p != nil {
		p.Text = s.Name + ": " + p.Text
	}
	return p
}

// isolation warns if an open network has no peer, although the user publishes or follows authors there.
func (s Secondary) isolation(ctx context.Context) *health.Problem {
	n := s.Network
	if s.Err != nil || !n.online || len(n.Host.Peers()) > 0 {
		return nil
	}
	publishing, _ := n.Roles.Publishing(ctx) // that network's status reports the error
	if publishing == nil && len(n.Pinner.FollowedAuthors()) == 0 {
		return nil
	}
	return &health.Problem{
		Text:  s.Name + ": not connected to any peer",
		Cause: "no other node of that network was found",
		Fix:   "start another member, or connect to one: dockchain peers --network " + s.Name + " --connect MULTIADDR",
	}
}
