package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/cmd/dockchain/doctor"
	"github.com/dockchains/dockchain/cmd/dockchain/internal/endpoint"
	"github.com/dockchains/dockchain/cmd/dockchain/internal/runtimes"
	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/transport/engine"
	"github.com/dockchains/dockchain/node/upstream"
)

// errChecksFailed means that at least one doctor check failed.
var errChecksFailed = errors.New("problems found")

func newDoctorCommand(g *global) command {
	o := &runOptions{node: node.DefaultConfig()}
	samples := 32
	cmd := &cobra.Command{
		Use:        "doctor",
		SuggestFor: []string{"check", "diagnose"},
		Short:      "Diagnose problems and suggest fixes",
		Long: `Diagnose problems of the node and its surroundings: configuration, data, disk, records, image
files, keys, your author's log, witnesses, ports, registry, proxy, peers, clock, Docker, and clients
that use a node or bypass your trust rules. Nothing is changed. If Docker or containerd starts images
early, the command runs a tiny container there, and removes it.

The command connects to the node as each client would, with that client's scheme and certificates.
It names the registries of your pins and logins that a client reaches without the node.
With sudo it can read all clients' files, and still examines your own node.

Each line says ok, warn or fail. The lines below it explain the cause and suggest a fix. If a
check fails, the exit code is 1. Without a running node, the command opens the data itself.`,
		Example: `  dockchain doctor
  dockchain doctor --blobs 100000
  dockchain doctor -o json`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := g.useSudoUser(cmd); err != nil {
				return err
			}
			g.readServiceConfig(cmd)
			return runDoctor(cmd.Context(), g, o, samples)
		},
	}
	f, c := cmd.Flags(), &o.node
	f.StringVar(&c.Registry, "registry", c.Registry, "`address`: the registry")
	f.StringVar(&c.Mirror, "mirror", c.Mirror, "`address`: the mirror of docker.io")
	f.StringVar(&c.API, "api", c.API, "`address`: the API")
	f.StringVar(&c.BitTorrent, "bittorrent", c.BitTorrent, "`address`: the BitTorrent listener")
	f.StringVar(&c.Policy, "witness-policy", "", "`file`: witness policy")
	f.IntVar(&samples, "blobs", samples, "`number`: image files to hash")
	bindSettings(f, "registry", "mirror", "api", "bittorrent", "witness-policy")
	return declare(cmd, onWholeNode, signsNothing, traits{acceptsAnyNode: true, allowsBadConfig: true, spinner: true})
}

func runDoctor(ctx context.Context, g *global, o *runOptions, samples int) error {
	if g.homeErr != nil {
		return g.homeErr
	}
	c := g.withStartPorts(ctx, o.node)
	sources := g.editedSources(ctx)
	file, _ := sources.read() // the check of the configuration reports the error
	p := &doctor.Patient{
		Home: g.home, Policy: c.Policy, ConfigErr: g.configErr, Samples: samples, Room: doctor.Room, Now: time.Now, OpenEngine: openEngine,
		Routes: g.routes, Files: g.settingFiles(sources, file), Installed: doctor.Installed,
		EarlyClients: setup.EarlyClients(systemRoot),
		RunContainer: runTestContainer,
		HasDiffer:    func(client string) (bool, error) { return setup.HasDiffer(systemRoot, client) },
		InContainer:  inContainer,
		ShellProxy:   upstream.Proxy(),
		Listeners:    map[string]string{"registry": c.Registry, "mirror": c.Mirror, "api": c.API, "bittorrent": c.BitTorrent, "peer": peerPort(c.Peer)},
	}
	if !g.configSet {
		p.ConfigSkipped = g.configSkipped
	}
	if g.useService {
		p.Start, p.Closed = "sudo systemctl start dockchain", os.Geteuid() != 0 && belongsToAnother(g.home)
	}
	var lines []doctor.Line
	g.mayActAsOwner = true
	home, network := g.home, g.network
	examine := func(c *api.Client) error {
		var lost []doctor.Line
		if c != nil {
			p.Node, lines, lost = c, checkNodeVersion(ctx, c), checkLostBlobs(ctx, c, home, network)
		} else if g.actsAsOwner() {
			lost = g.checkAsOwner(ctx, p, home, network)
		}
		p.Bypasses, p.Registries = g.bypasses(ctx, c), g.usedRegistries(ctx, c)
		p.Pushes = g.setupEnvironment().Pushes(setup.Options{Root: systemRoot})
		for i, pushes := range p.Pushes { // setup must find this node, to open its push listener
			p.Pushes[i].Fix = strings.Replace(pushes.Fix, "dockchain setup", g.commandLine("setup"), 1)
		}
		lines = append(lines, withLostBlobs(doctor.Examine(ctx, p), lost)...)
		if c == nil && g.isForeignData() && !g.useService && !g.actsAsOwner() {
			lines = append(lines, doctor.Line{
				Check: "store",
				State: doctor.Warn,
				Text:  "cannot check the database while the node is stopped",
				Cause: "root would leave files in " + g.home + " that its owner cannot use",
				Mend:  "as its owner, without sudo: " + g.commandLine("doctor"),
			})
		}
		return nil
	}
	if err := withDoctorNode(ctx, g, p, examine); err != nil {
		return err
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	lines = append(lines, checkPodmanEarly(ctx, p.EarlyClients)...)
	lines = withMissingUnits(lines, sources.missingUnits(file))
	for i, l := range lines {
		lines[i].Mend = g.ui.inNetwork(g.adaptHint(ctx, l.Mend))
	}
	err := g.ui.print(doctorView(g.ui, lines))
	g.noteService()
	return errors.Join(err, doctorError(lines))
}

// checkNodeVersion returns a warning if the node is older than this program.
func checkNodeVersion(ctx context.Context, c *api.Client) []doctor.Line {
	fix := olderNodeFix(ctx, c)
	if fix == "" {
		return nil
	}
	return []doctor.Line{{
		Check: "version",
		State: doctor.Warn,
		Text:  errOlderNode.Error(),
		Cause: "a node keeps running the program that started it, so it lacks later fixes",
		Mend:  fix,
	}}
}

// routes returns how this machine's clients connect to nodes. own are the addresses of the examined node.
func (g *global) routes(own api.Addresses) []endpoint.Route {
	o := setup.Options{Root: systemRoot, Look: exec.LookPath, Registry: own.Registry, Mirror: own.Mirror}
	return g.setupEnvironment().Routes(o)
}

// bypasses returns the container runtimes on this machine that can pull an image directly from its registry even if
// the node refuses it. c may be nil.
func (g *global) bypasses(ctx context.Context, c *api.Client) []setup.Bypass {
	o := setup.Options{Root: systemRoot, Look: exec.LookPath}
	if c != nil {
		if s, err := c.Status(ctx); err == nil {
			o.Registry = s.Addresses.Registry
		}
	}
	return g.setupEnvironment().Bypasses(o)
}

// peerPort returns HOST:PORT of the first TCP multiaddr in listen, or "".
func peerPort(listen []string) string {
	for _, a := range listen {
		if part := strings.Split(a, "/"); len(part) == 5 && part[3] == "tcp" { // /ip4/0.0.0.0/tcp/4747
			return net.JoinHostPort(part[2], part[4])
		}
	}
	return ""
}

// withDoctorNode calls examine with a client of the running node. If no node runs, the client reads the data directory
// offline. If that directory cannot be opened either, the client is nil. It records in p whether the node runs, and
// any warnings or error from opening the directory.
func withDoctorNode(ctx context.Context, g *global, p *doctor.Patient, examine func(*api.Client) error) error {
	err := g.withNode(ctx, func(c *api.Client) error {
		p.Running = true
		return examine(c)
	})
	if err == nil || p.Running || ctx.Err() != nil || errors.Is(err, errNotInGroup) {
		return err
	}
	if g.isForeignData() {
		return examine(nil)
	}
	if _, err := os.Stat(filepath.Join(g.home, "db")); errors.Is(err, fs.ErrNotExist) {
		return examine(nil)
	}
	notes := &warningCollector{}
	opened := false
	err = g.offlineWith(slog.New(notes), p.Policy, "", 0, func(c *api.Client) error {
		opened, p.Notes = true, notes.all()
		return examine(c)
	})
	if opened {
		return err
	}
	p.OpenErr = err
	return examine(nil)
}

// isForeignData reports whether the data directory is another user's, so that this process must not open it.
func (g *global) isForeignData() bool {
	return (g.useService || os.Geteuid() == 0) && belongsToAnother(g.home)
}

func runTestContainer(ctx context.Context, client string) error {
	if client == "docker" {
		return runtimes.ProbeDocker(ctx)
	}
	return runtimes.ProbeContainerd(ctx, setup.ContainerdSocket(systemRoot))
}

func openEngine(ctx context.Context) (doctor.Engine, error) {
	e, err := engine.Open(ctx)
	if err != nil {
		return nil, err
	}
	return e, nil
}

func doctorError(lines []doctor.Line) error {
	failed := []string{}
	for _, l := range lines {
		if l.State == doctor.Fail && !slices.Contains(failed, l.Check) {
			failed = append(failed, l.Check)
		}
	}
	if len(failed) == 0 {
		return nil
	}
	return fmt.Errorf("%w: %s", errChecksFailed, strings.Join(failed, ", "))
}

func doctorView(u *ui, lines []doctor.Line) view {
	v := view{value: lines, list: anyList(lines), shortIDs: true}
	for _, l := range lines {
		v.names = append(v.names, l.Check+" "+l.State)
		v.rows = append(v.rows, []string{l.State, l.Check, l.Text})
		if l.Cause != "" {
			v.rows = append(v.rows, []string{"", "", "  why: " + l.Cause})
		}
		if l.Tip != "" {
			v.rows = append(v.rows, []string{"", "", l.Tip})
		}
		if l.Mend != "" {
			v.rows = append(v.rows, []string{"", "", "  fix: " + l.Mend})
		}
	}
	return v
}

// warningCollector is a slog.Handler that collects the messages of the first 16 warnings and errors.
type warningCollector struct {
	mu       sync.Mutex
	warnings []string
}

func (h *warningCollector) all() []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.warnings)
}

func (h *warningCollector) Enabled(_ context.Context, l slog.Level) bool { return l >= slog.LevelWarn }

func (h *warningCollector) Handle(_ context.Context, r slog.Record) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.warnings) < 16 {
		h.warnings = append(h.warnings, r.Message)
	}
	return nil
}

func (h *warningCollector) WithAttrs([]slog.Attr) slog.Handler { return h }
func (h *warningCollector) WithGroup(string) slog.Handler      { return h }
