package doctor

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
)

// checkGuests checks the listener, DNS name and certificate of the public guest registry (--guests).
func checkGuests(ctx context.Context, p *Patient) (lines []Line) {
	if p.Node == nil {
		return nil
	}
	s, err := p.Node.Status(ctx)
	g := s.Guests
	if err != nil || g == nil {
		return nil
	}
	lines = checkGuestName(ctx, p, s)
	until := g.CertificateUntil
	switch {
	case health.Guests(g.Name, g.Problem, until, p.Now()) != nil:
		return lines // reported by knownProblems
	case g.BehindProxy:
		return append(lines, ok("guests", "the node listens for its proxy at "+g.Listen+"; "+GuestsToday(g))...)
	default:
		return append(lines, ok("guests", "the certificate is valid until "+until.Format(time.DateOnly)+"; "+GuestsToday(g))...)
	}
}

// checkGuestName checks that the host name of the node's public registry (--guests) resolves to one of the node's
// public addresses.
func checkGuestName(ctx context.Context, p *Patient, s api.Status) []Line {
	host, _, _ := strings.Cut(s.Guests.Name, ":")
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	lookUp := p.LookUp
	if lookUp == nil {
		lookUp = net.DefaultResolver.LookupHost
	}
	named, err := lookUp(ctx, host)
	if err != nil {
		return warn("guests", "DNS does not know "+host, err.Error(), "add an A or AAAA record with the public address of this machine or its proxy")
	}
	var own []string
	for _, addr := range publicAddrs(s.Addresses.Peer) {
		if parts := strings.Split(addr, "/"); len(parts) > 2 && !strings.Contains(addr, "/p2p-circuit") && !slices.Contains(own, parts[2]) {
			if _, err := netip.ParseAddr(parts[2]); err == nil {
				own = append(own, parts[2])
			}
		}
	}
	leads := host + " leads to " + strings.Join(named, ", ")
	switch {
	case slices.ContainsFunc(named, func(a string) bool { return slices.Contains(own, a) }):
		return ok("guests", leads+", which is this node")
	case s.Guests.BehindProxy:
		return ok("guests", leads+", which must be the proxy")
	case len(own) == 0:
		return ok("guests", leads+"; the node does not know its own public address yet")
	}
	return warn("guests", host+" does not lead to this node", leads+", but others see this node at "+strings.Join(own, ", "), "correct its DNS record")
}

// GuestsToday summarizes today's pulls and traffic by guests: people who use the node's public registry without
// running a node.
func GuestsToday(g *api.GuestsStatus) string {
	pulls, had := "pulls", units.Bytes(g.Bytes)
	if g.Pulls == 1 {
		pulls = "pull"
	}
	if g.Limit > 0 {
		limit := units.Bytes(g.Limit)
		had = strings.TrimSuffix(had, limit[strings.IndexByte(limit, ' '):]) + " of " + limit
	}
	return fmt.Sprintf("%d %s today, %s", g.Pulls, pulls, had)
}
