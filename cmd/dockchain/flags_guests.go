package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/cmd/dockchain/doctor"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/serve/guests"
)

// addGuestFlags registers the --guests flags, which configure a public registry for people without a node.
func addGuestFlags(cmd *cobra.Command, c *guests.Config) {
	f := cmd.Flags()
	f.StringVar(&c.Name, "guests", "", "`host`: name at which everybody can pull your releases and see their pages, such as images.example.org")
	f.StringArrayVar(&c.Show, "guests-show", nil, "`repository`: images of others on this disk that guests get too, such as 'bob/*'; repeatable")
	f.StringVar(&c.Contact, "guests-contact", "", "`contact`: e-mail address or URL for reports about images; needed with --guests-show")
	f.StringVar(&c.Htpasswd, "guests-htpasswd", "", "`file`: users who may be guests, written by htpasswd -B (default: everybody)")
	f.Var(limitOrOff{&c.Traffic}, "guests-traffic", "`size`: maximum traffic to guests per day, or off (default 10GB)")
	f.Var(countOrOff{&c.Pulls}, "guests-pulls", "`number`: maximum pulls per IP address and hour, or off (default 100)")
	f.StringVar(&c.Listen, "guests-listen", "", "`address`: listener for a proxy, "+
		"in plain HTTP unless --guests-cert or --guests-acme is given (default: port 443, with TLS)")
	f.StringArrayVar(&c.Proxies, "guests-proxy", nil, "`range`: proxy whose X-Forwarded-For is trusted, besides loopback; repeatable")
	f.StringVar(&c.ACME, "guests-acme", "", "`URL`: ACME directory of the certificate authority, whose terms you accept (default: Let's Encrypt)")
	f.StringVar(&c.Cert, "guests-cert", "", "`file`: certificate for guests, PEM (default: the node gets one itself)")
	f.StringVar(&c.Key, "guests-key", "", "`file`: private key for --guests-cert, PEM")
}

// limitOrOff is a size flag. It stores -1, meaning no limit, for "off" or 0.
type limitOrOff struct{ n *int64 }

func (limitOrOff) Type() string   { return "size" }
func (limitOrOff) String() string { return "" }

func (v limitOrOff) Set(s string) (err error) {
	if *v.n, err = typed.Limit(s); err == nil && *v.n == 0 {
		*v.n = -1
	}
	return err
}

// countOrOff is a count flag. It stores -1, meaning no limit, for "off" or 0.
type countOrOff struct{ n *int }

func (countOrOff) Type() string   { return "number" }
func (countOrOff) String() string { return "" }

func (v countOrOff) Set(s string) error {
	var n int64
	err := limitOrOff{&n}.Set(s)
	*v.n = int(min(n, 1<<30))
	return err
}

// addGuests adds the status rows for the guest registry, which serves people who run no node, if it is enabled.
func addGuests(add func(name, value string), s api.Status) {
	if s.Guests == nil {
		return
	}
	add("guests", doctor.GuestsToday(s.Guests)+", at "+s.Guests.Name)
	if s.Guests.Problem != "" {
		add("problem", "guests cannot pull: "+s.Guests.Problem)
	}
}

// guestLines returns the line of "dockchain publish" output that shows how people without a node can pull the image.
func guestLines(g *api.ForGuests) []string {
	if g == nil {
		return nil
	}
	who := "everybody"
	if g.Password {
		who = "your guests"
	}
	return []string{fmt.Sprintf("for %s: docker pull %s    %s", who, g.Image, g.Page)}
}

// guestsConfig holds the configuration keys for the --guests flags.
type guestsConfig struct {
	Guests         *string  `toml:"guests"`
	GuestsShow     []string `toml:"guests_show"`
	GuestsContact  *string  `toml:"guests_contact"`
	GuestsHtpasswd *string  `toml:"guests_htpasswd"`
	GuestsTraffic  *string  `toml:"guests_traffic"`
	GuestsPulls    *string  `toml:"guests_pulls"`
	GuestsListen   *string  `toml:"guests_listen"`
	GuestsProxy    []string `toml:"guests_proxy"`
	GuestsACME     *string  `toml:"guests_acme"`
	GuestsCert     *string  `toml:"guests_cert"`
	GuestsKey      *string  `toml:"guests_key"`
}

func (c guestsConfig) settings(text func(*string) []string) []setting {
	return []setting{
		{"guests", text(c.Guests)},
		{"guests_show", c.GuestsShow},
		{"guests_contact", text(c.GuestsContact)},
		{"guests_htpasswd", text(c.GuestsHtpasswd)},
		{"guests_traffic", text(c.GuestsTraffic)},
		{"guests_pulls", text(c.GuestsPulls)},
		{"guests_listen", text(c.GuestsListen)},
		{"guests_proxy", c.GuestsProxy},
		{"guests_acme", text(c.GuestsACME)},
		{"guests_cert", text(c.GuestsCert)},
		{"guests_key", text(c.GuestsKey)},
	}
}
