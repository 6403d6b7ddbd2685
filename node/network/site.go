package network

import (
	"context"
	"os"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/podcheck"
	"github.com/dockchains/dockchain/node/cache/site"
)

// siteConfig returns Config.Site, with the host name as the default machine name shown to other site members.
func (n *Network) siteConfig() site.Config {
	c := n.cfg.Site
	if name, err := os.Hostname(); err == nil && c.Machine == "" { // without a name, members show the peer ID
		c.Machine = name
	}
	return c
}

// memberStatus returns this node's version and statistics for the other members of its site, a group of nodes that
// share cached images.
func (n *Network) memberStatus(context.Context) api.MemberStatus {
	m, err := n.StatusReader.MemberStatus()
	if err != nil {
		n.log.Debug("the status sent to site members is incomplete", "err", err)
	}
	m.Version, m.RateLimits = n.cfg.Version, n.rateLimits()
	if report := n.podReport(); report != nil {
		m.Problems = report.Problems
	}
	return m
}

// rateLimits returns the remaining pull allowance at each upstream registry.
func (n *Network) rateLimits() (all []api.RateLimit) {
	for _, a := range n.Upstream.Allowances() {
		all = append(all, api.RateLimit{
			Registry:  a.Registry,
			Limit:     a.Limit,
			Remaining: a.Remaining,
			Window:    int(a.Window.Seconds()),
			Checked:   a.Checked.UTC(),
		})
	}
	return all
}

// podReport returns the report of the pod's sidecar, or nil outside of a pod.
func (n *Network) podReport() *podcheck.Report {
	report := podcheck.ReadReport(n.cfg.Upstream.MachineDir)
	if report != nil {
		report.Machine = n.siteConfig().Machine
	}
	return report
}
