package node

import (
	"cmp"
	"context"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/node/query/diagnosis"
	"github.com/dockchains/dockchain/node/query/views"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// statusWithProblems returns the node's problems, and the part of its status from which they follow.
func (n *Node) statusWithProblems(ctx context.Context, r *views.StatusReader) (api.Status, error) {
	s, err := n.problemFacts(ctx, r)
	publishing, unlisted := n.services.Roles.Publishing(ctx)
	if s.MissingReleases != nil && publishing != nil && publishing.Keeper != nil {
		s.MissingReleases.AtKeeper = publishing.Unlocated == 0 && publishing.Keeper.Has > 0
	}
	if n.services.Overview != nil {
		s.Problems = n.services.Overview.Problems(s)
	}
	s.Problems = health.Append(s.Problems, "own keeper", views.KeeperProblem(publishing))
	s.Problems = health.Append(s.Problems, health.LostBlobsCheck, n.lostBlobProblems()...)
	networks, inNetworks := n.secondaries.states(ctx)
	s.Problems = health.Append(s.Problems, "networks", inNetworks...)
	if s.Private != nil {
		networks = append(networks, *s.Private)
	}
	f := diagnosis.Facts{
		Status:    s,
		Running:   n.online,
		Networks:  networks,
		Publishes: publishing != nil,
		Follows:   len(n.services.Pinner.FollowedAuthors()) > 0,
		Now:       n.now(),
	}
	f.Claims, _ = n.services.Names.Claims(ctx) // it cannot fail

	if a, err := n.services.Signer.OwnState(ctx); err == nil { // a multi-signature author may have no log yet
		f.Author = &a
	}
	s.Problems = diagnosis.Problems(f)
	return s, cmp.Or(err, unlisted)
}

func (n *Node) problemFacts(ctx context.Context, r *views.StatusReader) (api.Status, error) {
	s, err := r.Status(ctx)
	if err == nil {
		s.Keeper, err = n.keeperStatus(ctx)
	}
	if err == nil {
		s.Revoked, err = n.services.Collector.Revoked(ctx)
	}
	if err == nil {
		s.MissingReleases, err = n.missingReleases(ctx, r)
	}
	if err == nil {
		s.News, err = n.newsCounts(ctx)
	}
	s.Home, s.RateLimits, s.Pod, s.Guests = n.cfg.Home, n.rateLimits(), n.podReport(), n.services.Guests.Status()
	s.Lost, s.Unclaimed = n.healing().Report(), n.healing().UnclaimedFile()
	s.DHTSearch, s.MeetingOff = n.dhtSearch(), n.meetingOff()
	s.IncompleteLogs = n.services.Validator.IncompleteLogs()
	if s.Storage != nil {
		s.Storage.Fault = n.diskFault()
	}
	if n.members != nil {
		s.Private = new(n.networkStatus())
	}
	s.Timestamps, s.MissingKeys = n.services.Stamper.Status(), n.services.Sealer.Problems()
	s.ChangedNames, s.JournalEndpoints = n.services.Names.Changed(), n.journalEndpoints()
	s.JournalCopiedTo, s.JournalCopies = r.JournalCopies(n.journal.Size())
	return s, err
}

// lostBlobProblems returns the cached losses of this network, and of the open secondary ones.
func (n *Node) lostBlobProblems() []*health.Problem {
	problems := []*health.Problem{health.LostBlobsProblem(n.lostBlobs.Load())}
	for _, name := range n.secondaries.names() {
		known := n.secondaries.find(name)
		if known == nil || known.node == nil {
			continue
		}
		if p := health.LostBlobsProblem(known.node.lostBlobs.Load()); p != nil {
			p.Text = name + ": " + p.Text
			problems = append(problems, p)
		}
	}
	return problems
}

// states returns the state of each secondary network that the node has tried to open, and the problems of the open ones.
// It opens none.
func (f *secondaries) states(ctx context.Context) (networks []api.Network, problems []*health.Problem) {
	for _, name := range f.names() {
		switch known := f.find(name); {
		case known == nil:
		case known.node != nil:
			networks = append(networks, known.node.networkStatus())
			problems = append(problems, known.damage(name), known.isolation(ctx, name))
		case known.err != nil:
			networks = append(networks, f.brokenNetwork(name, known.err))
		}
	}
	return networks, problems
}

func (f *secondaries) brokenNetwork(name string, err error) api.Network {
	return api.Network{
		Name:     name,
		Private:  true,
		State:    members.StateBroken,
		Reason:   err.Error(),
		Location: datadir.SecondaryHome(f.primary.cfg.Home, name),
	}
}

// damage returns why an open network has stopped, or what it has lost, or nil.
func (s *secondaryNode) damage(name string) *health.Problem {
	if s.err != nil {
		return &health.Problem{Text: name + ": the network has stopped", Cause: s.err.Error(), Fix: "dockchain restart"}
	}
	dir := s.node.healing()
	p := health.Loss(dir.Report(), dir.UnclaimedFile(), s.node.services.Validator.IncompleteLogs()...)
	if p != nil {
		p.Text = name + ": " + p.Text
	}
	return p
}

// isolation warns if an open network has no peer, although the user publishes or follows authors there.
func (s *secondaryNode) isolation(ctx context.Context, name string) *health.Problem {
	n := s.node
	if s.err != nil || !n.online || len(n.Host().Peers()) > 0 {
		return nil
	}
	publishing, _ := n.services.Roles.Publishing(ctx) // that network's status reports the error
	if publishing == nil && len(n.services.Pinner.FollowedAuthors()) == 0 {
		return nil
	}
	return &health.Problem{
		Text:  name + ": not connected to any peer",
		Cause: "no other node of that network was found",
		Fix:   "start another member, or connect to one: dockchain peers --network " + name + " --connect MULTIADDR",
	}
}
