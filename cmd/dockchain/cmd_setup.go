package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/node/transport/engine"
	"github.com/dockchains/dockchain/node/upstream/hoststoml"
)

type setupOptions struct {
	setup.Options
	print, undo, watch, early bool
	remote                    string // --node: address of a node on another machine
}

func newSetupCommand(g *global) command {
	o := &setupOptions{Options: setup.Options{Registry: "127.0.0.1:5000", Mirror: "127.0.0.1:5005", Hosts: hoststoml.PublicRegistries()}}
	cmd := &cobra.Command{
		Use:   "setup docker|containerd|podman|buildkit",
		Short: "Configure docker, podman and others to use the node",
		Long: `Configure docker, containerd, podman or BuildKit to pull through the node. The node's registry becomes a
mirror in their configuration. They ask it first, and use the original registry if the node does
not answer. podman's configuration also applies to skopeo and buildah. The addresses come from the
running node.

  docker      /etc/docker/certs.d/*/hosts.toml, if Docker uses the containerd image store, the
              default in new installations since Docker 29; with the classic store
              /etc/docker/daemon.json, for docker.io only
  containerd  /etc/containerd/certs.d/*/hosts.toml, and config_path in config.toml
  podman      /etc/containers/registries.conf.d/50-dockchain.conf
  buildkit    /etc/buildkit/buildkitd.toml, for buildkitd and docker buildx create

containerd, and Docker with the containerd image store, ask the node for all registries. podman and
BuildKit need each registry's name, and get the defaults of --host. With --host, the setup covers
only the registries that you name. dockchain doctor lists the registries of your pins and logins
that bypass the node.

The node gets the CAs, aliases and insecure registries of Docker and containerd, but no keys or
headers. A registry that needs those bypasses the node, except with --host or --strict.

Docker's classic store needs the node's mirror. If that is off, the command saves the setting mirror
and restarts the node. --undo leaves it on.

On a machine or in a CI job without a node, --node names one on another machine, which runs with
--serve. If it does not answer, nothing is written. If it fails later, clients use the registries
themselves.

The command finds the files that the client reads: registries.yaml for k3s and rke2, a file in
/etc/k0s/containerd.d for k0s, folders below /var/snap for microk8s and Docker from snap, and
files in ~/.config for rootless Docker, containerd and podman; run it without sudo for those. If
Docker runs on another machine or in a virtual machine, as with Docker Desktop, the command
explains what to do there and writes nothing.

Existing content of these files is kept, byte for byte, and existing settings of a registry stay
in force. Nothing is written if a file cannot be parsed or if the client would not start with the
change; dockerd and containerd check the files where they can. The last line says how to reload
the client's configuration.

If you have rules for images (dockchain trust), a client can still get images from the registry
that the node rejects. With --strict it asks only the node, and gets nothing while the node is
down. This applies to all registries for containerd and docker, and to those named with --host for
podman. Docker needs the containerd image store for that. With the classic store, docker pull
localhost:5000/docker.io/library/debian follows your rules. Pushes of containerd and docker need a
running node too, which redirects them to the registry. If a registry has TLS settings in certs.d or
is in insecure-registries, the node must also run during the setup. With --node, pushes to registries
with TLS fail.

With --ca, containerd reaches the node over TLS, and pulls private images through it with its own
logins. Name the file that the node writes with --registry-ca. --host _default stands for all
registries that have no folder in certs.d.

With --watch the command keeps running, and containerd asks the node only while it answers. On its
own, containerd skips a node that is down, but waits for one that hangs. At the end the hosts.toml
files are restored, except with --strict.

With --early, large images start before their layers are downloaded. This installs the service
dockchain-mounts, needs Linux 6.4 or later with EROFS, and excludes --strict. Root's podman gets an
additional image store. containerd 2.1 or later gets a snapshotter and a runtime handler, both named
dockchain. Docker 28 or later, with the containerd image store, switches to that snapshotter, which
hides its existing containers until --undo. The command asks first, and restarts containerd and Docker.

Mounted files have inode numbers above 2^63. npm pack after cp -al, and cpio -H odc, can then archive
wrong contents. In 64-bit images, 32-bit programs need large file support. 32-bit images are unpacked.

Images of other registries start early only if the node runs with --early-site. Until a layer is
complete, any member of your site can put its own code into your containers.

--undo removes exactly what was written, whatever else has changed since. If nothing was written,
it says so. Copies of the original files are kept below /etc/dockchain/setup or
~/.config/dockchain/setup.`,
		Example: `  dockchain setup docker --print
  dockchain setup containerd
  dockchain setup containerd --watch
  dockchain setup podman --host quay.io --host ghcr.io
  dockchain setup podman --strict
  dockchain setup docker --early
  dockchain setup docker --node 10.0.3.7
  dockchain setup docker --undo`,
		Args:      cobra.MatchAll(cobra.ExactArgs(1), cobra.OnlyValidArgs),
		ValidArgs: setup.Clients(),
		RunE: func(cmd *cobra.Command, args []string) error {
			if o.early && (args[0] == "buildkit" || o.watch || o.remote != "") {
				return &usageError{err: errors.New("--early is for docker, containerd and podman, with a node on this machine"), command: "dockchain setup"}
			}
			if o.early && o.Strict && !o.undo && args[0] != "podman" { // podman starts only signed layers early
				return &usageError{err: setup.ErrEarlyAndStrict, command: "dockchain setup"}
			}
			if o.CA != "" && o.remote != "" {
				return &usageError{err: errors.New("--ca is for a node on this machine"), command: "dockchain setup"}
			}
			if err := o.checkSetupNode(cmd.Context(), g); err != nil {
				return err
			}
			o.AllHosts = !cmd.Flags().Changed("host")
			o.OpenPushListener = func() ([]byte, error) { return o.openPushListener(cmd.Context(), g) }
			var notes []string
			if o.remote == "" {
				notes = o.queryNode(cmd.Context(), g, cmd.Flags().Changed)
			} else if err := o.useRemote(cmd.Context(), args[0], cmd.Flags().Changed); err != nil {
				return err
			}
			if o.watch {
				return watchSetup(cmd.Context(), g, args[0], o)
			}
			return runSetup(cmd.Context(), g, args[0], o, notes)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.remote, "node", "", "`HOST[:PORT]`: node on another machine, which runs with --serve")
	f.StringVar(&o.Registry, "registry", o.Registry, "`address`: the node's registry; detected if the node is running")
	f.StringVar(&o.Mirror, "mirror", o.Mirror, "`address`: the node's mirror of docker.io; detected if the node is running")
	f.StringArrayVar(&o.Hosts, "host", o.Hosts,
		"`registry`: registry to pull through the node, instead of all; repeatable")
	f.StringVar(&o.CA, "ca", "", "`file`: the node's CA or --registry-ca, to reach it over TLS (containerd, docker)")
	f.BoolVar(&o.Strict, "strict", false, "make the node the only source, so that images it rejects cannot be pulled elsewhere")
	f.BoolVar(&o.early, "early", false, "start images before their layers are downloaded")
	f.Bool("yes", false, "do not ask before --early restarts containerd and Docker")
	f.BoolVar(&o.print, "print", false, "only print what would change")
	f.BoolVar(&o.undo, "undo", false, "undo the setup")
	f.BoolVar(&o.watch, "watch", false, "keep running, and bypass the node while it does not answer (containerd)")
	f.StringVar(&o.Root, "root", "/", "`directory`: root of the client's file system")
	bindSettings(f, "registry", "mirror")
	return declare(cmd, onWholeNode, signsNothing, traits{args: []nameKind{notAName}}).with(newSetupDataCommand(g))
}

// watchSetup implements --watch: it adds and removes the node as containerd's mirror as the node goes up and down.
func watchSetup(ctx context.Context, g *global, client string, o *setupOptions) error {
	if client != "containerd" || o.print || o.undo {
		return &usageError{err: errors.New("--watch is for containerd, without --print and --undo"), command: "dockchain setup"}
	}
	var err error
	if o.Root, err = filepath.Abs(o.Root); err != nil {
		return err
	}
	o.Look = exec.LookPath
	chosen, err := g.setupEnvironment().Choose(client, o.Options)
	if err != nil {
		return err
	}
	log, err := newLogger(g.ui.err, "text", slog.LevelInfo)
	if err != nil {
		return err
	}
	w := setup.Watcher{Options: chosen, Log: log, Every: time.Second, Patience: 5 * time.Second, Prompt: time.Second}
	return w.Run(ctx)
}

func runSetup(ctx context.Context, g *global, client string, o *setupOptions, notes []string) error {
	root, err := filepath.Abs(o.Root)
	if err != nil {
		return err
	}
	o.Root, o.Look = root, exec.LookPath
	if o.early && !o.undo {
		return setupEarly(ctx, g, client, o, notes)
	}
	var early setup.Plan
	if o.undo && (o.early || os.Geteuid() == 0) {
		if early, err = undoEarly(ctx, client, o); err != nil {
			return err
		}
	}
	p, err := setup.Plan{}, setup.ErrNothing
	if !o.early {
		p, err = planSetup(g.setupEnvironment(), client, o)
	}
	if len(early.Files) > 0 && errors.Is(err, setup.ErrNothing) {
		return g.ui.print(setupView(early, o.print))
	}
	if o.undo && errors.Is(err, setup.ErrNothing) { // --undo is idempotent
		p = setup.Plan{Client: client, Files: []setup.File{}, Next: "nothing to undo: " + client + " was not set up here"}
		return g.ui.print(view{value: p, list: []any{}, lines: []string{p.Next}})
	}
	if err != nil {
		return err
	}
	if !o.undo {
		p.Notes = append(notes, p.Notes...)
	}
	if !o.print {
		if err := p.Apply(); err != nil {
			return err
		}
	}
	o.provideMirror(ctx, g, &p)
	if len(early.Files) > 0 {
		next := p.Next
		p = setup.Steps{early, p}.Summary(client)
		if p.Next = next; client != "podman" && !o.hasSystemd() {
			p.Next = early.Next
		}
	}
	return g.ui.print(setupView(p, o.print))
}

func planSetup(s setup.Surroundings, client string, o *setupOptions) (p setup.Plan, err error) {
	if !o.undo {
		chosen, err := s.Choose(client, o.Options)
		if err != nil {
			return p, err
		}
		return setup.For(client, chosen)
	}
	// Try both the system and the rootless location: the user may have switched since setup.
	for _, place := range s.Both(o.Options) {
		if p, err = setup.UndoAt(client, place); !errors.Is(err, setup.ErrNothing) {
			break
		}
	}
	return p, err
}

// setupEnvironment collects the user id, directories and Docker endpoint that determine which configuration files a
// container runtime reads.
func (g *global) setupEnvironment() setup.Surroundings {
	get := func(name string) string {
		value, _ := g.env(name)
		return value
	}
	s := setup.Surroundings{UID: os.Geteuid(), Runtime: get("XDG_RUNTIME_DIR")}
	s.Home, s.Config = get("HOME"), get("XDG_CONFIG_HOME")
	if !filepath.IsAbs(s.Config) {
		s.Config = filepath.Join(s.Home, ".config")
	}
	place, err := engine.Find()
	if err != nil {
		return s // leave reporting a broken context to docker
	}
	socket, sudo := strings.TrimPrefix(place.Host, "unix://"), "/run/user/"+get("SUDO_UID")+"/docker.sock"
	switch {
	case place.Context != "":
		s.Docker, s.DockerSays = place.Host, "docker context "+place.Context
	case place.Chosen:
		s.Docker, s.DockerSays = place.Host, "DOCKER_HOST"
	case pathExists(socket):
		s.Docker = place.Host
	case pathExists(sudo):
		s.Docker, s.DockerSays = "unix://"+sudo, "SUDO_UID"
	}
	return s
}

// setupView lists the configuration files that "dockchain setup" changes according to p, including their contents if
// whole is true.
func setupView(p setup.Plan, whole bool) view {
	v := view{value: p, list: anyList(p.Files)}
	for _, f := range p.Files {
		v.names = append(v.names, f.Path)
		if !whole {
			v.rows = append(v.rows, []string{f.Action, f.Path})
			continue
		}
		v.lines = append(v.lines, fmt.Sprintf("# %s (%s)", f.Path, f.Action))
		for l := range strings.Lines(f.Content) {
			v.lines = append(v.lines, strings.ReplaceAll(strings.TrimRight(l, "\r\n"), "\t", "    "))
		}
		v.lines = append(v.lines, "")
	}
	for _, n := range p.Notes {
		v.lines = append(v.lines, "note: "+n)
	}
	v.lines = append(v.lines, "then: "+p.Next)
	return v
}
