package node

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// siteConfig returns Config.Site, with the host name as the default machine name shown to other site members.
func (n *Node) siteConfig() site.Config {
	c := n.cfg.Site
	if name, err := os.Hostname(); err == nil && c.Machine == "" { // without a name, members show the peer ID
		c.Machine = name
	}
	return c
}

// memberStatus returns this node's version and statistics for the other members of its site, a group of nodes that
// share cached images.
func (n *Node) memberStatus(ctx context.Context) api.MemberStatus {
	m := api.MemberStatus{Version: n.cfg.Version, RateLimits: n.rateLimits()}
	s, err := n.services.StatusReader.Status(ctx)
	if err != nil {
		n.log.Debug("the status sent to site members is incomplete", "err", err)
	}
	m.Started, m.Peers, m.Images, m.Bytes, m.Today = s.Started, s.Peers, s.Images, s.Bytes, s.Today
	if s.Storage != nil {
		m.Quota, m.Free = s.Storage.Quota, s.Storage.Free
	}
	if report := n.podReport(); report != nil {
		m.Problems = report.Problems
	}
	return m
}

// rateLimits returns the remaining pull allowance at each upstream registry.
func (n *Node) rateLimits() (all []api.RateLimit) {
	if n.upstream == nil {
		return nil
	}
	for _, a := range n.upstream.Allowances() {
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

// validateSite validates c.Site. A private network needs no site secret, because its invitation provides one.
func (c Config) validateSite() error {
	site := c.Site
	_, err := os.Stat(filepath.Join(c.Home, datadir.InvitationFile))
	if err == nil || (c.Invitation != "" && datadir.IsNew(c.Home) && c.Network != datadir.DefaultNetwork) {
		site.NetworkSecret = "of the invitation"
	}
	if c.Early.Site && !site.HasMembers() {
		return errors.New("--early-site trusts the members of a site: add --site NAME and, outside a private network, --site-secret FILE")
	}
	return site.Validate()
}
