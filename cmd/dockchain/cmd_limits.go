package main

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/bandwidth"
)

type limitsOptions struct {
	upload, download string
	classes          []string
	lan              string
	pause            pauseFlag
	resume, reset    bool
}

func newLimitsCommand(g *global) command {
	var o limitsOptions
	cmd := &cobra.Command{
		Use:   "limits",
		Short: "Limit or pause the traffic with peers",
		Long: `Limit or pause the traffic with peers. Without flags, the command shows the limits and the current
traffic. Flags change the limits of the running node at once. They override the configuration and
its schedule, also after a restart, until you use --reset. Limits on what others may store here
are separate: dockchain help quotas.

Rates are bytes per second, such as 500kB, 5MB or 1MiB. 0 means no limit, and the lowest limit is
16KiB. --upload and --download apply to all peers together, except those on the local network,
which are unlimited unless you use --lan limited. A class of peers can have its own limit, for
both directions or for each:

  lan     peers on a private network that this machine is directly attached to
  node    other dockchain nodes
  client  other BitTorrent clients
  relay   nodes that are reached through another node
  guests  people without a node (dockchain run --guests); counted apart from --upload

--pause stops all traffic with peers. Nothing is sent, running fetches wait, and new ones are
rejected. The registry still serves images from this disk and from other registries, and logs are
still exchanged.

The configuration file has the keys upload_limit, download_limit, class_limit and lan_limited, for
the flags of dockchain run. Only the file has the table [limits] and any number of
[[limits.schedule]]. The first schedule that matches the time applies:

` + configTableHelp("[limits]", limitsConfig{}) + "\n" + configTableHelp("[[limits.schedule]]", windowConfig{}) + `
  [[limits.schedule]]
  from = "02:00"
  to = "03:00"
  pause = true`,
		Example: `  dockchain limits
  dockchain limits --upload 5MB --download 20MB
  dockchain limits --class lan=0 --class client=1MB:2MB
  dockchain limits --pause=30m
  dockchain limits --resume`,
		Args: func(cmd *cobra.Command, args []string) error { return o.pause.consumeDuration(cmd, args) },
		RunE: func(cmd *cobra.Command, _ []string) error { return runLimits(cmd.Context(), g, o) },
	}
	o.addFlags(cmd)
	return declare(cmd, onWholeNode, signsNothing, traits{spinner: true})
}

func (o *limitsOptions) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&o.upload, "upload", "", "`bytes`: maximum bytes per second sent to peers")
	f.StringVar(&o.download, "download", "", "`bytes`: maximum bytes per second received from peers")
	f.StringArrayVar(&o.classes, "class", nil, "`CLASS=UP[:DOWN]`: rates for a class of peers; repeatable")
	f.StringVar(&o.lan, "lan", "", "`free|limited`: whether the rates apply on the local network")
	f.Var(&o.pause, "pause", "`time`: pause all traffic with peers, without a value until --resume")
	f.Lookup("pause").NoOptDefVal = "0s"
	f.BoolVar(&o.resume, "resume", false, "end the pause")
	f.BoolVar(&o.reset, "reset", false, "return to the configured limits")
}

// pauseFlag is the value of --pause, which takes an optional duration.
type pauseFlag struct {
	set      bool
	duration time.Duration
}

func (v *pauseFlag) Type() string   { return "duration" }
func (v *pauseFlag) String() string { return "" }

func (v *pauseFlag) Set(s string) error {
	d, err := typed.Duration(s)
	if err == nil && d < 0 {
		err = fmt.Errorf("%w: %q: want a time such as 30m", errBadLimit, s)
	}
	if err != nil {
		return err
	}
	v.set, v.duration = true, d
	return nil
}

// consumeDuration supports "--pause 30m" without an equals sign, by parsing the positional arguments as the duration.
func (v *pauseFlag) consumeDuration(cmd *cobra.Command, args []string) error {
	if len(args) == 0 || !v.set || v.duration != 0 {
		return cobra.NoArgs(cmd, args)
	}
	if err := v.Set(strings.Join(args, " ")); err != nil {
		return fmt.Errorf("--pause: %w", err)
	}
	return nil
}

// request builds the API request from the flags. asked is false if they change nothing.
func (o limitsOptions) request() (r api.LimitsRequest, asked bool, err error) {
	r = api.LimitsRequest{Pause: o.pause.set, For: o.pause.duration, Resume: o.resume, Reset: o.reset}
	if r.LimitsChange, err = parseRateChange(o.upload, o.download, o.classes); err != nil {
		return r, false, err
	}
	switch limited := o.lan == "limited"; o.lan {
	case "":
	case "free", "limited":
		r.LimitLAN = &limited
	default:
		return r, false, fmt.Errorf("--lan %s: use free or limited", o.lan)
	}
	if r.Pause && r.Resume {
		return r, false, fmt.Errorf("use only one of --pause and --resume")
	}
	asked = r.Pause || r.Resume || r.Reset || r.Upload != nil || r.Download != nil || r.LimitLAN != nil || len(r.Classes) > 0
	return r, asked, nil
}

func runLimits(ctx context.Context, g *global, o limitsOptions) error {
	r, asked, err := o.request()
	if err != nil {
		return &usageError{err: err, command: "dockchain limits"}
	}
	return g.withNode(ctx, func(c *api.Client) error {
		var s api.LimitsStatus
		if asked {
			if s, err = c.SetLimits(ctx, r); err != nil {
				return fmt.Errorf("changing the limits: %w", err)
			}
		} else if s, err = c.LimitsStatus(ctx); err != nil {
			return fmt.Errorf("reading the limits: %w", err)
		}
		return g.ui.print(limitsView(g.ui, s))
	})
}

func limitsView(u *ui, s api.LimitsStatus) view {
	v := view{
		value: s, list: anyList(s.Classes),
		header: []string{"PEERS", "UPLOAD LIMIT", "NOW", "SENT", "DOWNLOAD LIMIT", "NOW", "RECEIVED", "CONNECTIONS"},
	}
	all := api.LimitsClass{Name: "all but lan", Rates: s.Rates}
	if s.LimitLAN {
		all.Name = "all"
	}
	for _, c := range s.Classes {
		v.names = append(v.names, c.Name)
		v.rows = append(v.rows, trafficRow(c))
		if c.Name != bandwidth.Guests && (c.Name != "lan" || s.LimitLAN) {
			all.UploadRate += c.UploadRate
			all.DownloadRate += c.DownloadRate
			all.Uploaded += c.Uploaded
			all.Downloaded += c.Downloaded
			all.Connections += c.Connections
		}
	}
	v.rows = append(v.rows, trafficRow(all))
	v.lines = append(v.lines, "")
	v.lines = append(v.lines, stateLines(u, s)...)
	b := s.Budget
	v.lines = append(v.lines, fmt.Sprintf("connections: %d of %d, at most %d per torrent; libp2p: at most %d peers; memory for requests: %s",
		s.Connections, b.Connections, b.ConnectionsPerTorrent, b.Peers, units.Bytes(b.RequestMemory)))
	return v
}

// stateLines returns output lines for any pause, schedule or manual override that currently affects the bandwidth
// limits.
func stateLines(u *ui, s api.LimitsStatus) (out []string) {
	if s.Paused {
		line := "paused by " + map[string]string{"schedule": "the schedule", "command": "dockchain limits --pause"}[s.PausedBy]
		if !s.PausedUntil.IsZero() {
			line += ", until " + formatTime(s.PausedUntil)
		}
		out = append(out, line)
	}
	var schedule []string
	if s.Window != "" {
		schedule = append(schedule, s.Window+" applies")
	}
	if !s.Next.IsZero() {
		schedule = append(schedule, "next change "+formatTime(s.Next))
	}
	if len(schedule) > 0 {
		out = append(out, "schedule: "+strings.Join(schedule, ", "))
	}
	if s.Changed {
		out = append(out, "set by dockchain limits; --reset goes back to the configuration")
	}
	return out
}

func formatTime(t time.Time) string { return t.Format("2006-01-02 15:04 MST") }

// trafficRow returns the table row with the bandwidth limits and traffic of one class of peers, such as those on the
// LAN.
func trafficRow(c api.LimitsClass) []string {
	limit := func(n int64) string {
		if n == 0 {
			return "none"
		}
		return units.Bytes(n) + "/s"
	}
	now := func(rate float64) string { return units.Bytes(int64(rate)) + "/s" }
	return []string{
		c.Name, limit(c.Upload), now(c.UploadRate), units.Bytes(c.Uploaded),
		limit(c.Download), now(c.DownloadRate), units.Bytes(c.Downloaded), strconv.Itoa(c.Connections),
	}
}
