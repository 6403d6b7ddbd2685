package main

import (
	"errors"
	"log/slog"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/trust/claims"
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

func newRunCommand(g *global) command {
	o := &runOptions{node: node.DefaultConfig()}
	cmd := &cobra.Command{
		Use:        "run",
		SuggestFor: []string{"start", "serve", "server", "daemon", "up", "node"},
		Short:      "Run a node on this machine",
		Long: `Run a node until you press Ctrl-C. It caches the images that you pull through it: see dockchain
setup, and dockchain pin to keep them. Flags last until the node stops; to keep a setting, save it
with dockchain config set.

The node needs no configuration and no other service. To use the cache without any setup:

  docker pull localhost:5000/docker.io/library/postgres:17

On a terminal it says when it is ready; dockchain status --all lists its addresses. In a pipe, a
file or a service it prints the addresses. Port 0 takes any free port, and an empty address turns a
listener off. Registry, mirror and API are for this machine. Before they listen on an address
that others can reach, they need a certificate, and registry and mirror a file of users;
otherwise the node does not start.

A second node needs only --home DIR. Where another node holds a port, or any program holds a
default port, it takes a free one and remembers it. Ports from flags, the environment or a file
named with --config never change.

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
is a relay. dockchain peers shows the routes.

Each flag can also be set in the environment or the configuration file: dockchain help
environment. To limit the traffic with peers while the node runs, use dockchain limits. For the
--limit flags, see dockchain help quotas.`,
		Example: `  dockchain run
  dockchain run --detach
  dockchain run --bootstrap seed.example:4747
  dockchain run --home ./second
  dockchain run --registry 0.0.0.0:5000 --registry-cert cert.pem --registry-key key.pem \
    --registry-htpasswd users
  dockchain run --serve 10.0.0.0/8`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				return errors.New(dockerRunHint(args[0]))
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, _ []string) error {
			o.node = g.withSigns(o.node)
			if o.detach {
				return runDetached(cmd.Context(), g, o)
			}
			return runRun(cmd.Context(), g, o)
		},
	}
	o.addFlags(cmd)
	addHelpAllFlag(cmd)
	return declare(cmd, onWholeNode, signsNothing, traits{
		runsNode: true,
		flagHints: map[string]string{
			"-i -t -p -P -v -e -w -u --rm --name --interactive --tty --publish --volume --mount --env --env-file " +
				"--workdir --user --entrypoint --privileged --platform --restart --gpus": dockerRunHint("IMAGE"),
			"--json -json": "for logs in JSON, use --log-format json; for the node's addresses, -o json",
		},
	})
}

// dockerRunHint returns the advice for a user who takes this command for docker run.
func dockerRunHint(image string) string {
	return "dockchain run starts the node, not an image: fetch " + image + " with --load, then start it with docker run"
}

func (o *runOptions) addFlags(cmd *cobra.Command) {
	f, c := cmd.Flags(), &o.node
	f.StringArrayVar(&c.Bootstrap, "bootstrap", c.Bootstrap, "`multiaddr`: node to join the network through, or HOST:PORT; repeatable")
	f.StringVar(&c.Network, "network", "", "`name`: open network to join (default: the data directory's, else public)")
	addKeeperSetting(f, c)
	f.StringVar(&c.Invitation, "invitation", "", "`file`: invitation to a private network (dockchain network --help)")
	f.StringVar(&c.Site.Name, "site", "",
		"`name`: site to join, with --site-secret; off stops the exchange of cached images, also with neighbours")
	f.StringVar(&c.Site.SecretFile, "site-secret", "", "`file`: secret of the members of --site")
	f.IntVar(&c.Site.Copies, "site-copies", 0,
		"`number` of members that keep each image that the site used in the last week")
	f.StringVar(&c.Site.Zone, "site-zone", "", "`zone` of this member, or the absolute path of a file with it")
	f.Var((*durationOrNever)(&c.Site.LoginValid), "login-valid",
		"`time`: how long site members pass on a private image while its registry is down; 0 for never (default 24h)")
	f.StringArrayVar(&c.OpenInOutage, "open-in-outage", nil, "`pattern`: private repositories that the clients and pods "+
		"of this node and the site's members may pull without a login while the registry is down; repeatable")
	f.IntVar(&c.Early.Holders, "early-holders", 2, "`number`: nodes that must have an image before it starts early")
	f.BoolVar(&c.Early.Site, "early-site", false, "start images of other registries early, trusting each member of the site")
	f.BoolVar(&o.loader, "loader", true, "load followed images into Docker; false leaves that to dockchain loader")
	f.BoolVar(&o.preheat, "accept-preheat", true, "fetch images that members of the site ask for with dockchain preheat")
	f.StringVar(&c.Registry, "registry", c.Registry, "`address`: registry for docker push and pull")
	f.StringVar(&c.Mirror, "mirror", "", "`address`: mirror of docker.io for docker, such as 127.0.0.1:5005")
	f.StringVar(&c.API, "api", c.API, "`address`: JSON API and metrics")
	f.StringVar(&c.Metrics, "metrics", "", "`address`: metrics-only listener, readable by anyone who reaches it, such as 0.0.0.0:4781")
	f.StringVar(&c.GroupSocket, "group-socket", "", "`file`: socket for commands of other users in the directory's group, who then sign as you")
	f.StringArrayVar(&c.LocalUsers, "local-users", nil, "`user`: further account, @group or all, that may push, and pull "+
		"private and pushed images, as root and Docker's group may; repeatable")
	f.BoolVar(&c.OnlyThisMachine, "only-this-machine", false,
		"restrict registry, mirror and API to this machine, for containers whose ports are published on 127.0.0.1 only")
	f.StringArrayVar(&c.Peer, "peer", c.Peer, "`multiaddr`: listener for other nodes; repeatable")
	f.StringVar(&c.BitTorrent, "bittorrent", c.BitTorrent, "`address`: listener for ordinary BitTorrent clients")

	f.StringVar(&c.Reach, "reach", "auto", "`auto|public|private`: whether others can connect to this node")
	f.BoolVar(&o.relay, "relay", true, "relay limited traffic for nodes behind NAT")
	f.Var((*relayBudget)(&c.RelayBudget), "relay-budget",
		"`size`: hourly traffic through relays in a private network, or unlimited (default 64MiB)")
	f.BoolVar(&c.PortMapping, "port-mapping", c.PortMapping, "open the ports of --peer and --bittorrent on the router, by UPnP or NAT-PMP")
	f.BoolVar(&c.MDNS, "mdns", c.MDNS, "find nodes on the local network")
	f.Var(findPeersValue{c}, "find-peers", "find nodes through BitTorrent's DHT if peers are few or all local; "+
		"this reveals that your address runs a node (default: in open networks)")
	f.Lookup("find-peers").NoOptDefVal = "true"
	f.Var((*negatedBool)(&c.NoRemoteSearch), "remote-search", "let searches ask index nodes about logs that this node left out")
	f.Lookup("remote-search").NoOptDefVal = "true"
	f.BoolVar(&c.EncryptLAN, "encrypt-lan", false, "also encrypt traffic on the local network, at two thirds of the speed")

	f.Var(mainlineValue{c}, "mainline-dht", "announce images in BitTorrent's DHT, and meet nodes behind routers there (default: in new data directories of the public network)")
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
	f.StringArrayVar(&c.PublishPushes, "publish-pushes", nil, "`pattern`: repositories, such as acme/*, whose pushes "+
		"are published as me/acme/…; logins then reach no other names; repeatable")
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
type checkNamesValue struct{ c *claims.Config }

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
