package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/runtimes"
	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/node/early/mountpaths"
)

const earlySiteNote = "images of other registries start early only in a site with a secret or in a private network, " +
	"with --early-site on its nodes (early_site = true below [storage] in config.toml). " +
	"Until a layer is complete, any member of your site can put its own code into your containers."

// switchWarnings say what the first setup of the snapshotter does to a client's containers.
var switchWarnings = map[string]string{
	"docker": "Docker restarts with another storage driver. That stops your existing containers, and hides them until --undo. " +
		"Images and volumes stay. From then on, no container starts without the service dockchain-mounts, " +
		"and other clients of containerd may need it to pull. " +
		"In builds, each COPY --link then copies the whole base image, which takes time and disk.",
	"containerd": "containerd restarts with a second snapshotter. Existing containers keep running. " +
		"Only containers that ask for the snapshotter need the service dockchain-mounts.",
}

// setupSnapshotter lets Docker or containerd start images early. It applies the steps in mirror first.
func setupSnapshotter(ctx context.Context, g *global, client string, o *setupOptions, e setup.Early, mirror setup.Steps) error {
	chosen, err := g.setupEnvironment().Choose(client, o.Options)
	if err != nil {
		return err
	}
	steps, err := mirror.WithSnapshotter(client, e, chosen)
	if err != nil {
		return fmt.Errorf("setting up %s: %w", client, err)
	}
	p := steps.Summary(client)
	p.Notes = append(p.Notes, earlySiteNote, inodesNote)
	p.Next = "systemctl enable --now " + setup.MountsSocket + " " + setup.MountsUnit + "; restart " + daemonsOf(client)
	if o.print {
		p.Notes = append(p.Notes, switchWarnings[client])
		return g.ui.print(setupView(p, true))
	}
	switching := !o.usesSnapshotter(ctx, client)
	if switching {
		g.ui.note("%s", switchWarnings[client])
	}
	if switching && !g.yes {
		if err := confirm("Continue?", "nothing was changed", "dockchain setup"); err != nil {
			return err
		}
	}
	hadDiffer, _ := setup.HasDiffer(o.Root, client) // the plan has read the same files
	if err := o.applyEarly(client, steps); err != nil {
		return err
	}
	if o.hasSystemd() {
		// Restarting containerd leaves containers running; restarting Docker does not.
		restart := ""
		if hasDiffer, _ := setup.HasDiffer(o.Root, client); switching {
			restart = client
		} else if client == "containerd" || hasDiffer != hadDiffer {
			restart = "containerd"
		}
		if err := startSnapshotter(ctx, restart); err != nil {
			return fmt.Errorf("%w; to go back: sudo dockchain setup %s --early --undo", err, client)
		}
		p.Next = mountsRunning
	} else if o.Root == "/" {
		p.Next = fmt.Sprintf("systemd is not running; keep this running as root, and restart %s after it: %s --containerd %s",
			daemonsOf(client), strings.Join(e.Command, " "), setup.ContainerdSocket(o.Root))
	}
	return g.ui.print(setupView(p, false))
}

// usesSnapshotter reports whether an earlier setup of client has taken effect.
func (o *setupOptions) usesSnapshotter(ctx context.Context, client string) bool {
	if client == "docker" && o.hasSystemd() {
		driver, _ := runtimes.DockerDriver(ctx) // empty on error
		return driver == mountpaths.SnapshotterName
	}
	return slices.Contains(setup.EarlyClients(o.Root), client)
}

// startSnapshotter starts the service, and then restarts client, unless that is empty.
func startSnapshotter(ctx context.Context, client string) error {
	const units = setup.MountsSocket + " " + setup.MountsUnit
	// Reads wait across a restart. But systemd does not start a socket whose service runs, as it may for podman.
	renew := "restart "
	if systemctl(ctx, "is-active "+setup.MountsSocket) != nil {
		renew = "stop "
	}
	if err := systemctl(ctx, "daemon-reload", renew+setup.MountsUnit, "enable --now "+units); err != nil || client == "" {
		return err
	}
	return restartDaemons(ctx, client)
}

// daemonsOf names the daemons that read client's snapshotter settings.
func daemonsOf(client string) string {
	if client == "docker" {
		return "containerd and Docker"
	}
	return client
}

func restartDaemons(ctx context.Context, client string) error {
	if err := systemctl(ctx, "restart containerd"); err != nil || client != "docker" {
		return err
	}
	_ = systemctl(ctx, "reset-failed docker") // it allows three starts a minute; fails if the unit is not loaded
	return systemctl(ctx, "restart docker")
}
