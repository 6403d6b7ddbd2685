package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/bandwidth"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// byteRate is a flag in bytes per second, such as 5MB or 1.5MiB.
type byteRate struct{ n *int64 }

func (v *byteRate) Type() string { return "rate" }

func (v *byteRate) String() string {
	if v == nil || v.n == nil {
		return "0"
	}
	return formatRate(*v.n)
}

func (v *byteRate) Set(s string) (err error) {
	*v.n, err = typed.Rate(s)
	return err
}

// formatRate formats bytes per second in a form that typed.Rate parses.
func formatRate(n int64) string {
	for i, unit := range []string{"GB", "MB", "kB"} {
		if size := []int64{1e9, 1e6, 1e3}[i]; n >= size && n%size == 0 {
			return fmt.Sprintf("%d%s", n/size, unit)
		}
	}
	return formatSize(n)
}

// parseClassRate parses the bandwidth limits of a class of peers, written CLASS=UPLOAD:DOWNLOAD, such as
// "client=1MB:2MB". A single rate, as in "lan=0", applies to both directions.
func parseClassRate(s string) (class string, r swarmdefs.Rates, err error) {
	class, rates, ok := typed.Pair(s)
	class = strings.ToLower(class)
	if !ok || !slices.Contains(classNames(), class) {
		return "", r, fmt.Errorf("%w: %q: want CLASS=UP[:DOWN]; the classes are %s", errBadLimit, s, strings.Join(classNames(), ", "))
	}
	up, down, both := strings.Cut(rates, ":")
	if !both {
		down = up
	}
	if r.Upload, err = typed.Rate(up); err != nil {
		return "", r, err
	}
	r.Download, err = typed.Rate(down)
	return class, r, err
}

func classNames() (names []string) {
	for _, c := range swarmdefs.Classes() {
		names = append(names, c.String())
	}
	return append(names, bandwidth.Guests)
}

// classRates is a repeatable CLASS=UP[:DOWN] flag. It sets the upload and download limits for one class of peers, such
// as those on the LAN.
type classRates struct {
	limits    *swarmdefs.Limits          // receives the bandwidth limits parsed from --class-limit; may be nil
	guests    *int64                     // receives the limit, in bytes/s, on uploads to people who run no node
	overrides map[string]swarmdefs.Rates // if limits is nil, receives the bandwidth limits by peer class, such as "lan"
}

func (v *classRates) Type() string   { return "class" }
func (v *classRates) String() string { return "" }

func (v *classRates) Set(s string) error {
	class, r, err := parseClassRate(s)
	if err != nil {
		return err
	}
	if v.limits != nil && class == bandwidth.Guests {
		*v.guests = r.Upload
		return nil
	}
	if v.limits != nil {
		v.limits.Classes[slices.Index(classNames(), class)] = r
		return nil
	}
	if v.overrides == nil {
		v.overrides = map[string]swarmdefs.Rates{}
	}
	v.overrides[class] = r
	return nil
}

// Replace parses and stores each CLASS=UP[:DOWN] bandwidth limit in list. It is called with values from the
// environment or the configuration file.
func (v *classRates) Replace(list []string) error {
	for _, s := range list {
		if err := v.Set(strings.TrimSpace(s)); err != nil {
			return err
		}
	}
	return nil
}

// limitsConfig is the table [limits] of the configuration file.
type limitsConfig struct {
	LoopbackLAN           bool           `toml:"loopback_lan" value:"false" about:"treat peers on this machine as the local network"`
	Connections           int            `toml:"connections" value:"768" about:"total BitTorrent connections; two thirds may be inbound"`
	ConnectionsPerTorrent int            `toml:"connections_per_torrent" value:"50" about:"BitTorrent connections per torrent"`
	Peers                 int            `toml:"peers" value:"192" about:"nodes connected at once"`
	RequestMemory         string         `toml:"request_memory" value:"768MiB" about:"memory for data queued for peers; at least 256KiB per connection"`
	Schedule              []windowConfig `toml:"schedule"`
}

// windowConfig is one [[limits.schedule]] table of the configuration file: a recurring time window with its own
// bandwidth limits.
type windowConfig struct {
	From     string   `toml:"from" example:"08:00" about:"start, in local time"`
	To       string   `toml:"to" example:"18:00" about:"end, in local time; on the next day if before the start"`
	Days     string   `toml:"days" example:"mon-fri" about:"days on which it applies; every day if omitted"`
	Upload   string   `toml:"upload" example:"1MB" about:"overrides upload_limit; unchanged if omitted"`
	Download string   `toml:"download" example:"10MB" about:"overrides download_limit"`
	Class    []string `toml:"class" example:"[\"client=100kB\"]" about:"overrides class_limit"`
	Pause    bool     `toml:"pause" value:"false" about:"true stops all traffic with peers"`
}

// apply copies the [limits] settings into n. Omitted keys keep their defaults.
func (c limitsConfig) apply(n *node.Config) error {
	var errs []error
	n.LoopbackLAN = c.LoopbackLAN
	n.Budget = api.LimitsBudget{Connections: c.Connections, ConnectionsPerTorrent: c.ConnectionsPerTorrent, Peers: c.Peers}
	if c.RequestMemory != "" {
		var err error
		if n.Budget.RequestMemory, err = typed.Size(c.RequestMemory); err != nil {
			errs = append(errs, fmt.Errorf("request_memory: %w", err))
		}
	}
	for i, w := range c.Schedule {
		window, err := w.window()
		if err != nil {
			errs = append(errs, fmt.Errorf("schedule %d: %w", i+1, err))
		}
		n.Bandwidth.Schedule = append(n.Bandwidth.Schedule, window)
	}
	return errors.Join(errs...)
}

func (c windowConfig) window() (bandwidth.Window, error) {
	w, err := bandwidth.ParseWindow(c.From, c.To, c.Days)
	if err != nil {
		return w, err
	}
	w.Pause = c.Pause
	w.LimitsChange, err = parseRateChange(c.Upload, c.Download, c.Class)
	return w, err
}

// parseRateChange parses bandwidth limits such as "5MB" (per second). An empty upload or download leaves that limit
// unchanged. Each of classes limits one kind of peer, as in "lan=1MB:2MB".
func parseRateChange(upload, download string, classes []string) (c api.LimitsChange, err error) {
	for _, given := range []struct {
		text string
		to   **int64
	}{{upload, &c.Upload}, {download, &c.Download}} {
		if given.text == "" {
			continue
		}
		n, err := typed.Rate(given.text)
		if err != nil {
			return c, err
		}
		*given.to = &n
	}
	set := classRates{}
	if err := set.Replace(classes); err != nil {
		return c, err
	}
	c.Classes = set.overrides
	return c, nil
}
