package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
)

type runOptions struct {
	node      node.Config
	proxy     proxyOptions
	readyFile string
	relay     bool
	preheat   bool
	loader    bool
	logLevel  slog.LevelVar
	logFormat string
	detach    bool
}

func newRunCommand(g *global) *cobra.Command {
	o := &runOptions{node: node.DefaultConfig()}
	cmd := &cobra.Command{
		Use:   "run",
		Short: "Run a node on this machine",
		Long: `Run a node until you press Ctrl-C. It needs no configuration and no other service.

On a terminal it says when it is ready; dockchain status --all lists its addresses. In a pipe, a
file or a service it prints the addresses. Port 0 takes any free port, and an empty address turns a
listener off. Registry, mirror and API are for this machine. Before they listen on an address
that others can reach, they need a certificate, and registry and mirror a file of users;
otherwise the node does not start.

With --serve, other machines and the containers of this one can pull public images through the
node, without a login and in plain HTTP. They cannot push, and do not see images that need a login
or were only pushed here. On those machines, run dockchain setup docker --node ADDRESS.

Inside a container, 127.0.0.1 is the container itself. With --only-this-machine the node also
answers the machine that the container runs on, and rejects other containers:

  docker run -p 127.0.0.1:5000:5000 IMAGE run --only-this-machine

Publish the port on 127.0.0.1 as shown. A port that is published to the world, as by -p 5000:5000,
may let others in, because some engines forward all traffic from the machine's own address.

The node reaches peers by the cheapest route that works: TCP on the local network, TCP, QUIC, a
hole punched through NAT, and at last a relay, which is slow. Any node that others can connect to
(--reach public) is a relay. dockchain peers shows the routes.

Each flag can also be set in the environment or the configuration file: dockchain help
environment. To limit the traffic with peers while the node runs, use dockchain limits. For the
--limit flags, see dockchain help quotas.`,
		Example: `  dockchain run
  dockchain run --detach
  dockchain run --bootstrap seed.example:4747
  dockchain run --home ./second --registry 127.0.0.1:0 --api 127.0.0.1:0 --bittorrent 127.0.0.1:0 \
    --peer /ip4/127.0.0.1/tcp/0 --ready-file ready.json
  dockchain run --registry 0.0.0.0:5000 --registry-cert cert.pem --registry-key key.pem \
    --registry-htpasswd users
  dockchain run --serve 10.0.0.0/8`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if o.detach {
				return runDetached(cmd.Context(), g, o)
			}
			return runRun(cmd.Context(), g, o)
		},
	}
	o.addFlags(cmd)
	return cmd
}

func (o *runOptions) addFlags(cmd *cobra.Command) {
	f, c := cmd.Flags(), &o.node
	f.StringArrayVar(&c.Bootstrap, "bootstrap", c.Bootstrap, "`multiaddr`: node to join the network through, or HOST:PORT; repeatable")
	f.StringVar(&c.Network, "network", "", "`name`: open network to join (default: the data directory's, else public)")
	f.StringVar(&c.Invitation, "invitation", "", "`file`: invitation to a private network (dockchain network --help)")
	f.StringVar(&c.Site.Name, "site", "", "`name`: site whose members share images pulled from registries, or off (default: the local network)")
	f.StringVar(&c.Site.SecretFile, "site-secret", "", "`file`: secret shared by the members of --site")
	f.StringVar(&c.Site.Zone, "site-zone", "", "`zone` of this member, or the absolute path of a file with it")
	f.Var((*durationOrNever)(&c.Site.LoginValid), "login-valid",
		"`time`: how long site members share a private image while its registry is down; 0 for never (default 24h)")
	f.IntVar(&c.Early.Holders, "early-holders", 2, "`number`: nodes that must have an image before it starts early")
	f.BoolVar(&c.Early.Site, "early-site", false, "start images of other registries early, trusting each member of the site")
	f.BoolVar(&o.loader, "loader", true, "load followed images into Docker; false leaves that to dockchain loader")
	f.BoolVar(&o.preheat, "accept-preheat", true, "fetch images that members of the site ask for with dockchain preheat")
	f.StringVar(&c.Registry, "registry", c.Registry, "`address`: registry for docker push and pull")
	f.StringVar(&c.Mirror, "mirror", "", "`address`: mirror of docker.io for docker, such as 127.0.0.1:5005")
	f.StringVar(&c.API, "api", c.API, "`address`: JSON API and metrics")
	f.StringVar(&c.Metrics, "metrics", "", "`address`: metrics-only listener, readable by anyone who reaches it, such as 0.0.0.0:4781")
	f.StringVar(&c.GroupSocket, "group-socket", "", "`file`: socket for commands of other users in the directory's group, who then sign as you")
	f.BoolVar(&c.OnlyThisMachine, "only-this-machine", false,
		"restrict registry, mirror and API to this machine, for containers whose ports are published on 127.0.0.1 only")
	f.StringArrayVar(&c.Peer, "peer", c.Peer, "`multiaddr`: listener for other nodes; repeatable")
	f.StringVar(&c.BitTorrent, "bittorrent", c.BitTorrent, "`address`: listener for ordinary BitTorrent clients")

	f.StringVar(&c.Reach, "reach", "auto", "`auto|public|private`: whether others can connect to this node")
	f.BoolVar(&o.relay, "relay", true, "relay limited traffic for nodes behind NAT")
	f.BoolVar(&c.PortMapping, "port-mapping", c.PortMapping, "open the ports of --peer and --bittorrent on the router, by UPnP or NAT-PMP")
	f.BoolVar(&c.MDNS, "mdns", c.MDNS, "find nodes on the local network")
	f.Var(findPeersValue{c}, "find-peers", "find nodes through BitTorrent's DHT when there are no peers; "+
		"this reveals that your address runs a node (default: in open networks)")
	f.Lookup("find-peers").NoOptDefVal = "true"
	f.Var((*negatedBool)(&c.NoRemoteSearch), "remote-search", "let searches ask index nodes about logs that this node left out")
	f.Lookup("remote-search").NoOptDefVal = "true"
	f.BoolVar(&c.EncryptLAN, "encrypt-lan", false, "also encrypt traffic on the local network, at two thirds of the speed")

	f.Var(mainlineValue{c}, "mainline-dht", "announce images in BitTorrent's DHT (default: in new data directories of the public network)")
	f.Lookup("mainline-dht").NoOptDefVal = "true"
	f.StringVar(&c.MainlineListen, "mainline-listen", "", "`address`: UDP listener for BitTorrent's DHT (default: any port)")
	f.StringArrayVar(&c.MainlineBootstrap, "mainline-bootstrap", nil, "`address`: bootstrap node for BitTorrent's DHT, instead of the defaults; repeatable")
	f.StringArrayVar(&c.Trackers, "tracker", c.Trackers, "`URL`: BitTorrent tracker to announce images to; repeatable")
	f.BoolVar(&c.LocalDiscovery, "local-discovery", false, "find BitTorrent clients on the local network, by multicast")
	f.StringArrayVar(&c.WebSeeds, "web-seed", nil, "`URL`: web server with copies of this node's images, added to magnet links; repeatable")
	f.BoolVar(&c.LocalLinks, "local-links", false, "allow local and private addresses for trackers and web seeds in links, for BitTorrent clients, and for hosts that authors claim")

	f.StringArrayVar(&c.Serve, "serve", nil, "`range`: machines without a node that may pull public images, such as 10.0.0.0/8, or private; repeatable")
	f.BoolVar(&c.ServePublic, "serve-public", false, "allow public addresses in --serve")
	f.StringVar(&c.RegistryCert, "registry-cert", "", "`file`: certificate of registry and mirror, PEM")
	f.StringVar(&c.RegistryKey, "registry-key", "", "`file`: private key for --registry-cert, PEM")
	f.StringVar(&c.RegistryHtpasswd, "registry-htpasswd", "", "`file`: users of registry and mirror, written by htpasswd -B")
	f.StringVar(&c.RegistryReaders, "registry-readers", "", "`file`: users who may only pull, written by htpasswd -B")
	f.StringVar(&c.RegistryCA, "registry-ca", "", "`file`: where to write a certificate with which containerd "+
		"can use TLS, and pull private images with its own logins")
	f.StringVar(&c.LoginsFor, "logins-for", "", "`all|none|USER,…`: "+
		"clients that may pull private images with your logins at other registries (default none if clients log in "+
		"here, else all)")
	f.StringArrayVar(&c.RegistryHosts, "registry-host", nil, "`name`: additional host name of the registry; repeatable")
	f.StringVar(&c.APICert, "api-cert", "", "`file`: certificate of the API, PEM")
	f.StringVar(&c.APIKey, "api-key", "", "`file`: private key for --api-cert, PEM")

	f.StringVar(&c.Events, "events", "", "`address`: listener for registry notifications, at /events (dockchain help notifications)")
	f.StringVar(&c.EventsCert, "events-cert", "", "`file`: certificate of --events, PEM")
	f.StringVar(&c.EventsKey, "events-key", "", "`file`: private key for --events-cert, PEM")
	f.StringVar(&c.EventsTokenFile, "events-token-file", "", "`file`: bearer token that registries send to --events (default: the API token)")

	f.BoolVar(&c.WatchDocker, "watch-docker", false, "record in the journal what Docker or podman does with "+
		"containers and images, without labels, environment or arguments")

	o.proxy.addFlags(f)
	o.addWitnessFlags(cmd)
	f.IntVar(&c.WorkBits, "work", 0, "`bits`: proof of work when your author is created (default 18)")
	addRateFlags(cmd, c)
	addGuestFlags(cmd, &c.Guests)
	addDateFlags(cmd, &c.Dates)
	addQuotaFlags(cmd, c)
	addStorageFlags(cmd, &c.Storage)
	f.Var((*durationValue)(&c.Journal.Keep), "journal-keep", "`time`: how long journal entries are kept (default 400 days)")
	f.StringSliceVar(&c.JournalTrustees, "journal-trustees", nil,
		"`people`: seal the copies of the journal, so that only these people together can disclose them")
	f.IntVar(&c.JournalNeed, "journal-need", 0, "`number`: trustees needed to disclose the journal (default: more than half)")
	f.StringArrayVar(&c.JournalCopy, "journal-copy", nil, "`peer`: node that keeps a copy of this machine's journal, by peer id or multiaddr; repeatable")
	f.StringArrayVar(&c.JournalCopiesOf, "journal-copies-of", nil,
		"`author`: author whose journal is accepted here, besides people you trust or gave a short name; repeatable")
	f.Var((*byteCount)(&c.Journal.Size), "journal-size", "`size`: maximum disk space for the journal (default 1GB)")
	f.Var((*offlineTags)(&c.Pull.TrustPeople), "offline-tags",
		"`known|trusted`: source of another registry's tags while it is offline: "+
			"this node and its site, or also people you trust (default known)")
	f.StringVar(&o.readyFile, "ready-file", "", "`file`: written when the node is ready, with its addresses as JSON")
	f.BoolVarP(&o.detach, "detach", "d", false, "run in the background, and return when the node is ready; stop it with dockchain stop")
	f.TextVar(&o.logLevel, "log-level", &o.logLevel, "`debug|info|warn|error`: lowest level that is logged")
	f.Lookup("log-level").DefValue = "info"
	f.StringVar(&o.logFormat, "log-format", "text", "`text|json`: format of the log")
	bindAllSettings(f)
}

// mainlineValue is the pflag.Value of --mainline-dht. If the flag is unset, the default recorded in the data directory
// applies.
type mainlineValue struct{ c *node.Config }

func (v mainlineValue) Set(s string) (err error) {
	v.c.MainlineDHT, err = strconv.ParseBool(s)
	v.c.MainlineByHome = false
	return err
}

func (v mainlineValue) String() string { return "false" }
func (v mainlineValue) Type() string   { return "bool" }

// findPeersValue is the pflag.Value of --find-peers. If the flag is unset, DHT discovery is off in private networks.
type findPeersValue struct{ c *node.Config }

func (v findPeersValue) Set(s string) (err error) {
	v.c.FindPeers, err = strconv.ParseBool(s)
	v.c.FindPeersIfPrivate = v.c.FindPeers
	return err
}

func (v findPeersValue) String() string { return "false" }
func (v findPeersValue) Type() string   { return "bool" }

// checkNamesValue is the pflag.Value of --check-names, which controls whether the node verifies the domains and
// accounts that authors claim to own. If the flag is unset, it does so only in the public network.
type checkNamesValue struct{ c *node.NamesConfig }

func (v checkNamesValue) Set(s string) (err error) {
	v.c.Check, err = strconv.ParseBool(s)
	v.c.CheckIfPublic = false
	return err
}

func (v checkNamesValue) String() string { return "false" }
func (v checkNamesValue) Type() string   { return "bool" }

// negatedBool is the pflag.Value of a flag that is on by default, for a field that turns the feature off.
type negatedBool bool

func (v *negatedBool) Set(s string) error {
	on, err := strconv.ParseBool(s)
	*v = negatedBool(!on)
	return err
}

func (v *negatedBool) String() string { return strconv.FormatBool(!bool(*v)) }
func (v *negatedBool) Type() string   { return "bool" }

// addWitnessFlags registers the flags for log witnesses, for news, and for verifying the domains and accounts that
// authors claim. Commands that open the data directory without a running node also read these settings, from the
// environment and the configuration file.
func (o *runOptions) addWitnessFlags(cmd *cobra.Command) {
	f, c := cmd.Flags(), &o.node
	f.StringVar(&c.News.From, "news", c.News.From, "`all|local|off`: sources of news about your images; local does not contact other registries")
	f.Var(checkNamesValue{&c.Names}, "check-names", "verify the domains and accounts that authors claim (default: in the public network)")
	f.Lookup("check-names").NoOptDefVal = "true"
	f.StringVar(&c.Policy, "witness-policy", "", "`file`: witness policy (dockchain witness --help)")
	f.BoolVar(&c.RequireWitnesses, "require-witnesses", false, "reject images whose log lacks the policy's quorum of cosignatures")
	f.DurationVar(&c.WitnessMaxAge, "witness-max-age", 0, "`time`: maximum age of cosignatures, such as 24h (default: any age)")
}

func runRun(ctx context.Context, g *global, o *runOptions) error {
	ready, err := g.initDetached()
	if err != nil {
		return err
	}
	log, err := newLogger(logWriter{g.ui}, o.logFormat, &o.logLevel)
	if err != nil {
		return err
	}
	if g.useService && g.service.running(ctx) {
		return errServiceRunning // a new user data directory would shadow the service
	}
	if err := o.configure(g); err != nil {
		return permanentError{err}
	}
	if err := g.rejectForeignDataDir(); err != nil {
		return err
	}
	if err := removeReadyFile(o.readyFile); err != nil {
		return err
	}
	for _, n := range g.file.notes {
		g.ui.note("dockchain: reading the configuration: %s", n)
	}
	if warning := o.proxy.passwordWarning(g.args, g.file); warning != "" {
		g.ui.printMarked("dockchain: warning:", toneWarn, " "+warning)
	}
	g.ui.startSpinner("starting the node")
	n, err := g.newNode(ctx, o.node, log)
	if err != nil {
		err = fmt.Errorf("starting the node: %w", g.wrapOwnerError(err))
		if isPermanent(err) {
			err = permanentError{err}
		}
		return err
	}
	// Starting leaves garbage that an idle node would keep for minutes, such as 16 MiB from deriving the site's key.
	defer time.AfterFunc(time.Second, debug.FreeOSMemory).Stop()
	context.AfterFunc(ctx, func() { g.sdNotify("STOPPING=1") })
	err = serveAndNotify(ctx, g, n, o.readyFile, ready)
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		err = nil // cancellation is a normal shutdown
	}
	return errors.Join(err, n.Close(), removeReadyFile(o.readyFile))
}

// configure completes the node's configuration with the settings that have no flag, and validates it. It also
// sets the proxy for the whole process.
func (o *runOptions) configure(g *global) error {
	if err := g.useUserHome(); err != nil {
		return err
	}
	o.node.NoRelaying, o.node.Site.NoPreheat, o.node.NoLoader = !o.relay, !o.preheat, !o.loader
	o.node.Home, o.node.Version, o.node.File = g.home, version(), g.file.path
	var err error
	if o.node.Notify, err = g.file.Notifications.config(); err != nil {
		return fmt.Errorf("reading the configuration: notifications: %w", err)
	}
	if o.node.JournalEndpoints, err = g.file.Journal.endpoints(); err != nil {
		return fmt.Errorf("reading the configuration: journal: %w", err)
	}
	if o.node.News.Endpoints, err = (journalConfig{g.file.News.Endpoints}).endpoints(); err != nil {
		return fmt.Errorf("reading the configuration: news: %w", err)
	}
	if err := g.file.applyRegistry(&o.node); err != nil {
		return fmt.Errorf("reading the configuration: %w", err)
	}
	if err := g.file.Limits.apply(&o.node); err != nil {
		return fmt.Errorf("reading the configuration: limits: %w", err)
	}
	if err := o.node.Validate(); err != nil {
		return &usageError{err: err, command: "dockchain run"}
	}
	return o.proxy.export(os.Setenv)
}

// serveAndNotify runs the node n. Once its API responds, serveAndNotify announces that in readyFile, to systemd and on
// stdout. With --detach it also notifies the parent process, through the pipe passed as ready.
func serveAndNotify(parent context.Context, g *global, n *node.Node, readyFile string, ready *os.File) error {
	running, ended := context.WithCancel(parent)
	tasks, ctx := errgroup.WithContext(running)
	tasks.Go(func() error {
		defer ended() // also unblocks the readiness wait below
		return n.Run(ctx)
	})
	tasks.Go(func() error {
		if err := waitForSocket(ctx, n.Addresses().Socket); err != nil {
			return parent.Err()
		}
		if err := writeReadyFile(readyFile, n.Addresses()); err != nil {
			return err
		}
		if err := notifyReady(ready, n.Addresses()); err != nil {
			return err
		}
		g.sdNotify("READY=1")
		if err := g.ui.print(g.readyView(ctx, n.Addresses())); err != nil {
			return err
		}
		g.warnOpenNetwork()
		return g.printWebHint()
	})
	return tasks.Wait()
}

func waitForSocket(ctx context.Context, socket string) error {
	c := api.NewSocketClient(socket)
	defer c.Close()
	for {
		_, err := c.Version(ctx)
		if err == nil || ctx.Err() != nil {
			return ctx.Err()
		}
		retry.Sleep(ctx, 20*time.Millisecond)
	}
}

// newLogger returns a logger that writes to w in the format "text" or "json".
func newLogger(w io.Writer, format string, level slog.Leveler) (*slog.Logger, error) {
	o := &slog.HandlerOptions{Level: level}
	switch format {
	case "text":
		return slog.New(slog.NewTextHandler(w, o)), nil
	case "json":
		return slog.New(slog.NewJSONHandler(w, o)), nil
	}
	return nil, &usageError{err: fmt.Errorf("--log-format %s: use text or json", format), command: "dockchain run"}
}

// writeReadyFile writes the addresses to path as JSON. The write is atomic, so a poller never sees a partial file.
func writeReadyFile(path string, a api.Addresses) (err error) {
	if path == "" {
		return nil
	}
	b, err := json.MarshalIndent(a, "", "  ")
	if err != nil {
		return fmt.Errorf("writing the ready file: %w", err)
	}
	f, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+"-*")
	if err != nil {
		return fmt.Errorf("writing the ready file: %w", err)
	}
	_, err = f.Write(append(b, '\n'))
	if err = errors.Join(err, f.Close()); err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		return fmt.Errorf("writing the ready file: %w", errors.Join(err, os.Remove(f.Name())))
	}
	return nil
}

// removeReadyFile deletes the file, if any, in which the node lists its addresses once it is ready. It is called
// before startup, for stale files, and after shutdown.
func removeReadyFile(path string) error {
	if path == "" {
		return nil
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("removing the ready file: %w", err)
	}
	return nil
}

func addressesView(a api.Addresses) view {
	v := view{value: a, names: a.Peer}
	add := func(name, value string) {
		if value != "" {
			v.rows = append(v.rows, []string{name, value})
		}
	}
	add("registry", a.Registry)
	add("mirror", a.Mirror)
	add("api", a.API)
	add("metrics", a.Metrics)
	add("socket", a.Socket)
	add("group socket", a.GroupSocket)
	add("events", a.Events)
	add("bittorrent", a.BitTorrent)
	for _, p := range a.Peer {
		add("peer", p)
	}
	return v
}
