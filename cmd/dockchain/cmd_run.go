package main

import (
	"errors"
	"log/slog"
	"strconv"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dockchains/dockchain/ledger/quota"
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

// addFlags registers the flags of all of the node's settings.
func (o *runOptions) addFlags(cmd *cobra.Command) {
	o.addSettings(cmd.Flags(), func(setting) bool { return true })
}

// addSettings registers the flags of the settings that are wanted.
func (o *runOptions) addSettings(flags *pflag.FlagSet, isWanted func(setting) bool) {
	q := &o.node.Quota
	*q = q.WithDefaults()
	q.Now = nil
	for _, group := range o.settings() {
		for _, s := range group.settings {
			if isWanted(s) {
				s.addTo(flags)
			}
		}
	}
	q.Total = quota.Total{} // help has its default by now, and the node must see whether the user sets it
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
