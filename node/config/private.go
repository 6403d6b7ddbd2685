package config

import (
	"errors"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/news"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/serve/guests"
	"github.com/dockchains/dockchain/node/serve/notify"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// ErrClosedDoor means that a setting is not allowed in a private network, because it would expose images to
// non-members.
var ErrClosedDoor = errors.New("it is off in a private network")

// CheckPrivateOptions returns an error that names every enabled option that a private network forbids.
func (c Config) CheckPrivateOptions() error {
	var errs []error
	for _, option := range []struct {
		flag  string
		asked bool
	}{
		{"bittorrent", c.BitTorrent != "" && c.BitTorrent != DefaultBitTorrent},
		{"mainline-dht", c.MainlineDHT}, {"local-discovery", c.LocalDiscovery},
		{"tracker", len(c.Trackers) > 0}, {"web-seed", len(c.WebSeeds) > 0},
	} {
		if option.asked {
			errs = append(errs, fmt.Errorf("%w: --%s: %w, because it is open to BitTorrent clients, which are not members",
				api.ErrBadRequest, option.flag, ErrClosedDoor))
		}
	}
	if c.Guests.Name != "" {
		errs = append(errs, fmt.Errorf("%w: --guests: %w, because guests are not members",
			api.ErrBadRequest, ErrClosedDoor))
	}
	return errors.Join(errs...)
}

// ForSecondary derives a secondary network's configuration from the primary's. It drops the listeners, and the settings
// that send data to third parties.
func (c Config) ForSecondary(name string) Config {
	c.Home, c.Network, c.Invitation, c.CIKey = datadir.SecondaryHome(c.Home, name), "", "", ""
	c.Registry, c.Mirror, c.API, c.GroupSocket, c.Metrics, c.Events, c.BitTorrent = "", "", "", "", "", "", ""
	c.EventsCert, c.EventsKey, c.EventsTokenFile = "", "", ""
	c.PublishPushes = nil
	c.Keeper = slices.DeleteFunc(slices.Clone(c.Keeper), func(value string) bool {
		network, _ := keeper.SplitSetting(value)
		return network != name
	})
	c.Serve, c.Announce, c.Bootstrap, c.Trackers, c.WebSeeds = nil, nil, nil, nil, nil
	c.MainlineDHT, c.LocalDiscovery, c.MainlineListen = false, false, ""
	c.JournalTrustees, c.JournalNeed = nil, 0
	c.WatchDocker, c.JournalEndpoints, c.JournalCopy, c.JournalCopiesOf, c.Notify = false, nil, nil, nil, notify.Config{}
	c.Policy, c.RequireWitnesses, c.WitnessMaxAge = "", false, 0
	c.Site.SecretFile, c.News.Endpoints, c.Guests = "", nil, guests.Config{}
	c.Storage.ContainerdContent, c.Early.Site = "", false
	if c.News.From == news.FromAll {
		c.News.From = news.FromLocal
	}
	return c
}
