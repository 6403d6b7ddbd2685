package config

import (
	"errors"
	"fmt"
	"math"
	"net"
	"os"
	"path/filepath"
	"slices"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node/audit/forward"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/release/gateway"
	"github.com/dockchains/dockchain/node/serve/accounts"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	"github.com/dockchains/dockchain/p2p"
	"github.com/dockchains/dockchain/p2p/peeraddr"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Validate returns all problems in c as one error. Some settings are checked later, by the packages that use them.
func (c Config) Validate() error {
	var errs []error
	if c.Home == "" {
		errs = append(errs, errors.New("home: no data directory given"))
	}
	if c.Network != "" {
		if err := ledger.CheckNetwork(c.Network); err != nil {
			errs = append(errs, fmt.Errorf("network: %w", err))
		}
	}
	for name, addr := range map[string]string{
		"registry":        c.Registry,
		"mirror":          c.Mirror,
		"api":             c.API,
		"bittorrent":      c.BitTorrent,
		"events":          c.Events,
		"metrics":         c.Metrics,
		"mainline-listen": c.MainlineListen,
	} {
		if addr == "" {
			continue
		}
		if _, _, err := net.SplitHostPort(addr); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", name, err))
		}
	}
	for name, addrs := range map[string][]string{"peer": c.Peer, "announce": c.Announce} {
		if err := p2p.CheckMultiaddrs(addrs); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", name, err))
		}
	}
	if err := keeper.CheckSettings(c.Keeper); err != nil {
		errs = append(errs, fmt.Errorf("keeper: %w", err))
	}
	for _, addr := range c.Bootstrap {
		if err := peeraddr.Check(addr); err != nil {
			errs = append(errs, fmt.Errorf("bootstrap: %w", err))
		}
	}
	for _, u := range c.WebSeeds {
		if err := metainfo.CheckWebSeed(u); err != nil {
			errs = append(errs, fmt.Errorf("web-seed: %w", err))
		}
	}
	errs = append(append(errs, c.validateListeners()...), c.validateServed(), c.Guests.Validate(), c.Dates.Validate())
	if _, err := accounts.ParseList(c.LocalUsers); err != nil {
		errs = append(errs, err)
	}
	if _, err := access.ParsePatterns(c.OpenInOutage); err != nil {
		errs = append(errs, fmt.Errorf("open-in-outage: %w", err))
	}
	if _, err := gateway.Parse(c.PublishPushes); err != nil {
		errs = append(errs, fmt.Errorf("publish-pushes: %w", err))
	}
	if _, err := c.LoginPolicy(); err != nil {
		errs = append(errs, err)
	}
	if !slices.Contains([]string{"", "auto", "public", "private"}, c.Reach) {
		errs = append(errs, fmt.Errorf("reach: %q: use auto, public or private", c.Reach))
	}
	if c.WorkBits < -1 || c.WorkBits > quota.MaxWorkBits {
		errs = append(errs, fmt.Errorf("work: %d bits: use -1 to %d", c.WorkBits, quota.MaxWorkBits))
	}
	if c.RequireWitnesses && c.Policy == "" {
		errs = append(errs, errors.New("require-witnesses: it needs a witness-policy"))
	}
	if c.WitnessMaxAge < 0 || (c.WitnessMaxAge > 0 && !c.RequireWitnesses) {
		errs = append(errs, fmt.Errorf("witness-max-age: %v: it must not be negative, and needs require-witnesses",
			c.WitnessMaxAge))
	}
	if err := c.validateSite(); err != nil {
		errs = append(errs, fmt.Errorf("site: %w", err))
	}
	if err := forward.Validate(c.JournalEndpoints); err != nil {
		errs = append(errs, fmt.Errorf("journal: %w", err))
	}
	if err := c.News.Validate(); err != nil {
		errs = append(errs, fmt.Errorf("news: %w", err))
	}
	errs = append(errs, c.validateJournalCopies(), c.validateEvents(), c.validateBandwidth(), c.validateLogBudget())
	if c.Storage.KeepSeeders < 0 || c.Storage.Quota < 0 || c.Storage.Lend < 0 || c.Storage.ShareRoom < 0 {
		errs = append(errs, errors.New("storage: quota, lend, share-room and keep-seeders must not be negative"))
	}
	if p := c.Storage.KeepFreePercent; p < 0 || p >= 100 || math.IsNaN(p) {
		errs = append(errs, errors.New("storage: keep-free must be at least 0% and below 100%"))
	}
	if err := c.Quota.Validate(); err != nil {
		errs = append(errs, fmt.Errorf("quota: %w", err))
	}
	if err := c.Upstream.Validate(c.Registry, c.Mirror); err != nil {
		errs = append(errs, fmt.Errorf("upstream: %w", err))
	}
	return errors.Join(errs...)
}

func (c Config) validateLogBudget() error {
	switch {
	case c.LogBudget < 0:
		return errors.New("log-budget must not be negative")
	case c.LogBudget > 0 && c.FullIndex:
		return errors.New("full-index keeps all logs, so it cannot have a log-budget; use limit-total")
	}
	return nil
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
