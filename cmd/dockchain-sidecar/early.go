package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/cmd/internal/rootfs"
)

// earlyLabel marks the Nodes that the chart's RuntimeClass selects.
const earlyLabel = "dockchain/early"

// failureFile passes the configurer's error to its probe, whose output the kubelet publishes as an event.
const failureFile = "/dev/shm/dockchain-failure"

// runConfigure changes its root to the machine's, so that links and programs work as they do there.
func runConfigure(ctx context.Context, o options, api apiServer, log *slog.Logger) error {
	failure, err := os.Create(failureFile)
	if err != nil {
		return err
	}
	defer failure.Close()
	if err := errors.Join(os.Chdir(api.account), unix.Chroot(o.hosts.Root)); err != nil {
		return fmt.Errorf("entering the machine's root: %w", err)
	}
	api.account = "." // the working directory stays outside
	namespace, _, _ := strings.Cut(o.daemonSet, "/")
	pod, uid, _ := strings.Cut(o.pod, "/")
	turn := &lease{api: api, namespace: namespace, pod: pod, uid: uid}
	alive, stop := context.WithCancel(context.WithoutCancel(ctx)) // a restart goes on after SIGTERM
	defer stop()
	go turn.keepAlive(alive)
	return configurer{
		dropIn:     setup.DropIn{Root: "/", MountsDir: o.mountsDir, Containerd: program("containerd").run},
		containerd: containerdUnit{criClient(o.socket), program("systemctl").run},
		lease:      turn,
		failure:    failure,
		label:      func(ctx context.Context, on bool) error { return api.setEarlyLabel(ctx, o.nodeName, on) },
		isWanted:   func(ctx context.Context) (bool, error) { return api.hasConfigurer(ctx, o.daemonSet) },
		log:        log,
	}.run(ctx)
}

// runConfigured is the configurer's readiness probe.
func runConfigured(ctx context.Context, o options, _ apiServer, _ *slog.Logger) error {
	socket, err := rootfs.Resolve(o.hosts.Root, o.socket)
	if err != nil {
		return err
	}
	if ok, err := criClient(socket).hasRuntime(ctx); ok || err != nil {
		return err
	}
	reason, _ := os.ReadFile(failureFile) // empty unless the configurer has given up
	return fmt.Errorf("%w: %s", errNoRuntime, cmp.Or(string(reason), "the pod's log says why"))
}

// program is the name of a program of the machine.
type program string

// run returns the program's stdout. The error includes its stderr.
func (p program) run(args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, string(p), args...)
	cmd.Dir, cmd.Stderr, cmd.WaitDelay = "/", &stderr, requestTimeout
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", cmd, err, strings.TrimSpace(stderr.String()))
	}
	return string(out), nil
}

// containerdUnit is a containerd that systemd runs.
type containerdUnit struct {
	criClient
	systemctl func(args ...string) (string, error)
}

// checkRestart returns an error unless containers, including this one, survive a restart.
func (u containerdUnit) checkRestart() error {
	out, err := u.systemctl("show", "--property=ActiveState,KillMode", "containerd")
	got := strings.Fields(out)
	if err != nil || (slices.Contains(got, "ActiveState=active") && slices.Contains(got, "KillMode=process")) {
		return err
	}
	return fmt.Errorf("containerd.service must be active, with KillMode=process, but has %s", got)
}

func (u containerdUnit) restart() error {
	_, _ = u.systemctl("reset-failed", "containerd") // lifts the limit on starts; the restart reports any trouble
	_, err := u.systemctl("restart", "containerd")
	return err
}

// setEarlyLabel adds or removes a machine's earlyLabel.
func (a apiServer) setEarlyLabel(ctx context.Context, name string, on bool) error {
	node, err := a.do(ctx, http.MethodGet, nodePath(name)+"?resourceVersion=0", nil) // from the server's cache
	if err != nil || (node.Metadata.Labels[earlyLabel] == "true") == on {
		return err
	}
	change := patchOperation{Op: "remove", Path: "/metadata/labels/" + strings.ReplaceAll(earlyLabel, "/", "~1")}
	if on {
		change.Op, change.Value = "add", "true"
	}
	return a.submit(ctx, http.MethodPatch, nodePath(name), []patchOperation{change})
}

// hasConfigurer reports whether the configurer's DaemonSet still exists. Helm removes the account together with it,
// so a refusal means no. If that is wrong, the next pod writes the drop-in again.
func (a apiServer) hasConfigurer(ctx context.Context, daemonSet string) (bool, error) {
	containers, err := a.nextContainers(ctx, daemonSet)
	if errors.Is(err, errRefused) {
		return false, nil
	}
	return len(containers) > 0, err
}
