package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/early/mountpaths"
	"github.com/dockchains/dockchain/node/early/mounts"
)

const mountsRunning = "nothing: the service dockchain-mounts is running"

const inodesNote = "mounted files have inode numbers above 2^63: npm pack after cp -al, and cpio -H odc, can silently " +
	"archive wrong contents, and 32-bit programs in 64-bit images need large file support"

// setupEarly lets client start containers before the download ends (lazy pulls), and installs the mount service. It
// also makes the node the client's mirror if that is not done yet. notes are warnings about that mirror.
func setupEarly(ctx context.Context, g *global, client string, o *setupOptions, notes []string) error {
	mirror, err := planMissingMirror(g, client, o, notes)
	if err != nil {
		return err
	}
	e, err := detectEarlySupport(ctx, g, client, o)
	if err != nil {
		return err
	}
	if client == "podman" {
		return setupPodmanEarly(ctx, g, o, e, mirror)
	}
	return setupSnapshotter(ctx, g, client, o, e, mirror)
}

// planMissingMirror returns the steps that make the local node client's mirror, or none if it already is.
// The registries of an earlier setup stay.
func planMissingMirror(g *global, client string, o *setupOptions, notes []string) (setup.Steps, error) {
	for _, s := range setup.Stands(o.Options) {
		switch {
		case s.Client != client:
		case client != "podman" && (s.Strict || s.Leak != ""):
			return nil, fmt.Errorf("%w, and %s is set up with --strict", setup.ErrEarlyAndStrict, client)
		case client == "docker" && len(s.Hosts) == 0: // set up for the classic image store
		case client != "docker" && o.AllHosts && (client == "podman" || !s.Plain):
			return nil, nil
		default:
			o.Hosts, o.Strict = append(o.Hosts, s.Hosts...), o.Strict || s.Strict || s.Leak != ""
		}
	}
	if client != "podman" {
		o.keepEarlierSetup(filepath.Join(o.Root, "etc", client, "certs.d"))
	}
	o.Hosts = slices.Compact(slices.Sorted(slices.Values(o.Hosts)))
	p, err := planSetup(g.setupEnvironment(), client, o)
	p.Notes = slices.Concat(notes, p.Notes)
	return setup.Steps{p}, err
}

// keepEarlierSetup keeps the registries and the --ca of an earlier setup in the directory certs.
func (o *setupOptions) keepEarlierSetup(certs string) {
	if ca := filepath.Join(certs, "dockchain-ca.pem"); o.CA == "" && pathExists(ca) {
		o.CA = ca
	}
	entries, _ := os.ReadDir(certs) // it may be missing
	for _, e := range entries {
		text, _ := os.ReadFile(filepath.Join(certs, e.Name(), "hosts.toml"))
		isWanted := bytes.Contains(text, []byte(o.Registry))
		if e.IsDir() && isWanted && registryFolder().MatchString(e.Name()) && e.Name() != localName(o.Registry) {
			o.Hosts = append(o.Hosts, e.Name())
		}
	}
}

var registryFolder = lazyregexp.New(`^[a-z0-9_][a-z0-9_.:-]*$`)

func (o *setupOptions) applyEarly(client string, steps setup.Steps) error {
	if err := mounts.MakeStore(filepath.Join(o.Root, setup.MountsDir(o.Root, client))); err != nil {
		return err
	}
	return steps.Apply()
}

func setupPodmanEarly(ctx context.Context, g *global, o *setupOptions, e setup.Early, mirror setup.Steps) error {
	store, err := setup.ForEarly(e)
	if err != nil {
		return fmt.Errorf("setting up podman: %w", err)
	}
	steps := append(setup.Steps{store}, mirror...)
	p := steps.Summary(store.Client)
	p.Notes = append(p.Notes, inodesNote)
	if p.Next = store.Next; o.print {
		return g.ui.print(setupView(p, true))
	}
	if err := o.applyEarly("podman", steps); err != nil {
		return err
	}
	p.Notes = append(p.Notes, o.checkPodmanStore(ctx, e.Store)...)
	if o.hasSystemd() {
		if err := systemctl(ctx, "daemon-reload", "enable "+setup.MountsUnit, "restart "+setup.MountsUnit); err != nil {
			return err
		}
		p.Next = mountsRunning
	} else if o.Root == "/" {
		p.Next = "systemd is not running; start this as root at each boot, before podman: " +
			strings.Join(e.Command, " ") + " --graphroot " + e.Storage.GraphRoot
	}
	return g.ui.print(setupView(p, false))
}

// detectEarlySupport checks that this machine supports lazy pulls, and returns the parameters for setting them up.
func detectEarlySupport(ctx context.Context, g *global, client string, o *setupOptions) (e setup.Early, err error) {
	if o.Root == "/" && inContainer() {
		return e, fmt.Errorf("%w: this is a container, whose mounts %s on the machine does not see", mounts.ErrCannot, client)
	}
	dir := setup.MountsDir(o.Root, client)
	if err := mounts.Check(filepath.Join(o.Root, dir)); err != nil && !(o.print && os.Geteuid() != 0) {
		return e, err
	}
	s, ok := g.statusForSetup(ctx)
	if !ok {
		return e, fmt.Errorf("the service has to know the node's socket: %w", api.ErrNotRunning)
	}
	socket := cmp.Or(s.Addresses.GroupSocket, s.Addresses.Socket)
	if _, err := os.Stat(filepath.Join(s.Home, "blobs")); err != nil && os.Geteuid() == 0 {
		return e, fmt.Errorf("%w: the node runs in a container, and its files are not at %s here", mounts.ErrCannot, s.Home)
	}
	program, err := os.Executable()
	if err != nil {
		return e, err
	}
	if strings.Contains(program, "/go-build") {
		return e, errors.New("a service needs an installed program, and this one is a temporary file of go run")
	}
	e = setup.Early{Root: o.Root, Store: mounts.StoreDir(dir), Command: []string{program, "mounts", "--socket", socket}}
	if dir != mountpaths.DefaultDir {
		e.Command = append(e.Command, "--dir", dir)
	}
	e.Paths = []string{dir, program}
	if client != "podman" {
		return e, nil
	}
	e.Paths = append(e.Paths, s.Home) // podman reads complete layers from the node's files
	info, _ := o.queryPodman(ctx)     // on error, fall back to the files
	e.PodmanVersion, e.ReadsDropIns = o.podmanVersion(ctx), o.podmanReadsDropIns(ctx)
	e.Storage, err = setup.StorageOf(o.Root, info.Storage)
	return e, err
}

func (o *setupOptions) hasSystemd() bool { return o.Root == "/" && pathExists("/run/systemd/system") }

func systemctl(ctx context.Context, commands ...string) error {
	for _, c := range commands {
		if out, err := exec.CommandContext(ctx, "systemctl", strings.Fields(c)...).CombinedOutput(); err != nil {
			return fmt.Errorf("systemctl %s: %w: %s", c, err, bytes.TrimSpace(out))
		}
	}
	return nil
}
