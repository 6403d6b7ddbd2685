// Command sidecar is /dockchain-sidecar in the image: the second container of dockchain's pod in Kubernetes. It runs
// as root without capabilities, and does what the unprivileged node cannot:
//
//   - It copies the machine's resolv.conf, CAs and mirrors to a directory that the node reads.
//   - It lists the node in containerd's hosts.toml files while the node answers, and restores them at SIGTERM.
//   - It checks that containerd pulls through the node, and reports the result; see package podcheck.
//   - It gets the machine's zone from the API server, and removes its start-up taint.
//
// With --job, the program serves the chart's other pods:
//
//   - The guard takes over containerd's files on a strict machine while no sidecar runs there.
//   - The job "configure" is privileged, and prepares containerd for early starts. "configured" is its probe.
//   - The job "secret" creates the site's secret, and "test" is the chart's test.
//
// In strict mode, containerd pulls only through the node, so its files must be restored when dockchain is removed. An
// uninstall may delete the service account or role first, and the machine's last pod then gets only refusals from
// Kubernetes. It restores the files after ten seconds of them, because brief refusals also occur while a tool replaces
// the role (successor.go).
//
// Machines take turns at restarting containerd, through a lock for the whole cluster. A machine that dies during its
// turn would block all others, so the next one goes ahead after five minutes (lease.go).
//
// It is a separate program because it runs on every machine, and dockchain's libraries need several times its memory.
// Its flags belong to the Helm chart, and may change with it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/cmd/internal/probe"
	"github.com/dockchains/dockchain/node/api/podcheck"
)

func main() {
	runtime.GOMAXPROCS(1)  // each processor has its own caches of memory
	debug.SetGCPercent(25) // lowers the minimum heap from 4 MiB to 1

	var o options
	o.addFlags(flag.CommandLine)
	flag.Parse()
	if err := o.validate(flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "dockchain-sidecar:", err)
		os.Exit(2)
	}
	api := apiServer{
		address: net.JoinHostPort(os.Getenv("KUBERNETES_SERVICE_HOST"), os.Getenv("KUBERNETES_SERVICE_PORT")),
		account: "/var/run/secrets/kubernetes.io/serviceaccount",
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := jobs[o.job](ctx, o, api, slog.New(slog.NewTextHandler(os.Stderr, nil))); err != nil {
		fmt.Fprintln(os.Stderr, "dockchain-sidecar:", err)
		os.Exit(1)
	}
}

var jobs = map[string]func(context.Context, options, apiServer, *slog.Logger) error{
	"sidecar":    run,
	"guard":      runGuard,
	"secret":     runSecret,
	"test":       runTest,
	"configure":  runConfigure,
	"configured": runConfigured,
}

type options struct {
	job              string
	socket, locks    string
	secret           string
	logins           bool
	hosts            setup.HostsDir
	ca, export       string
	nodeName, taint  string
	zone             bool
	daemonSet, image string
	pod, mountsDir   string
}

func (o *options) addFlags(f *flag.FlagSet) {
	f.StringVar(&o.job, "job", "sidecar", "`name` of the job: sidecar, guard, configure, configured, secret or test")
	f.StringVar(&o.socket, "socket", "/containerd/run/containerd.sock", "`path` of containerd's socket")
	f.StringVar(&o.locks, "locks", "", "`directory` that a machine's sidecars and guards share")
	f.StringVar(&o.secret, "secret", "", "`NAMESPACE/NAME` of the Secret to create")
	f.BoolVar(&o.logins, "logins", false, "export the logins in containerd's configuration")
	f.StringVar(&o.hosts.Root, "root", "/host", "`directory` below which the machine's files are mounted")
	f.StringVar(&o.hosts.ConfigDir, "config-dir", "/etc/containerd", "machine's `directory` of config.toml")
	f.StringVar(&o.hosts.Dir, "hosts-dir", "/etc/containerd/certs.d", "machine's `directory` of HOST/hosts.toml")
	f.StringVar(&o.hosts.Registry, "registry", "127.0.0.1:5000", "`address` of the node's registry")
	f.StringVar(&o.ca, "ca", "/run/node/ca.crt", "`file` with the node's certificate; it may appear later")
	f.StringVar(&o.export, "export", "/run/machine", "`directory` from which the node reads the machine's settings")
	f.Func("except", "`registry` that bypasses the node; repeatable", func(host string) error {
		o.hosts.Except = append(o.hosts.Except, host)
		return nil
	})
	f.BoolVar(&o.hosts.Strict, "strict", false, "make the node the only source, also while it is down")
	f.StringVar(&o.daemonSet, "daemonset", "", "`NAMESPACE/NAME` of the DaemonSet whose deletion restores the files")
	f.StringVar(&o.image, "image", "", "this pod's `image`; if the DaemonSet gets another, "+
		"its registry is excepted from strict mode until the next pod starts")
	f.StringVar(&o.nodeName, "node-name", "", "machine's `name` in Kubernetes")
	f.StringVar(&o.taint, "remove-taint", "", "`key` of a taint to remove once containerd asks the node")
	f.StringVar(&o.pod, "pod", "", "`NAME/UID` of this pod")
	f.StringVar(&o.mountsDir, "mounts-dir", "", "machine's `directory` of the snapshotter")
	f.BoolVar(&o.zone, "zone", false, "export the machine's zone")
}

// validate checks the flags. args are the arguments that follow them.
func (o options) validate(args []string) error {
	namespace, name, _ := strings.Cut(o.daemonSet, "/")
	switch {
	case len(args) > 0:
		return fmt.Errorf("%q is not a flag; --help lists them", args[0])
	case jobs[o.job] == nil:
		return fmt.Errorf("unknown job %q", o.job)
	case o.job == "guard" && (o.locks == "" || o.image == ""):
		return errors.New("the guard needs --locks and --image")
	case o.job == "configure" && (o.pod == "" || o.mountsDir == "" || o.nodeName == "" || o.daemonSet == ""):
		return errors.New("configuring needs --pod, --mounts-dir, --node-name and --daemonset")
	case o.job == "secret" && !strings.Contains(o.secret, "/"):
		return errors.New("--secret: want NAMESPACE/NAME")
	case o.ca == "" || o.export == "":
		return errors.New("--ca and --export must not be empty")
	case o.nodeName == "" && (o.zone || o.taint != ""):
		return errors.New("--zone and --remove-taint need --node-name")
	case (o.daemonSet != "" || o.image != "") && (namespace == "" || name == ""):
		return errors.New("--daemonset: want NAMESPACE/NAME")
	}
	return o.hosts.Validate()
}

// run does the sidecar's work until ctx ends. Trouble with the API server never delays mirroring.
func run(ctx context.Context, o options, api apiServer, log *slog.Logger) error {
	var tasks sync.WaitGroup
	defer tasks.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	var lock *os.File
	if o.locks != "" {
		var err error
		lock, err = lockFile(filepath.Join(o.locks, sidecarsLock), unix.LOCK_SH)
		if err != nil {
			return err
		}
		defer unlock(lock)
	}
	machine := &exporter{hosts: o.hosts, dir: o.export}
	if o.zone {
		tasks.Go(func() {
			untilDone(ctx, log.With("task", "export the zone"), func() error {
				zone, err := api.zone(ctx, o.nodeName)
				if err != nil {
					return err
				}
				return machine.write("zone", []byte(zone+"\n"))
			})
		})
	}
	check := &checker{containerd: criClient(o.socket)}
	tasks.Go(func() { check.run(ctx) })
	reports := &reporter{
		strict:    o.hosts.Strict,
		useLogins: o.logins,
		inspect:   o.hosts.Inspect,
		write:     machine.write,
		log:       log,
	}
	if o.taint != "" {
		t := taintRemover{
			await:  func(ctx context.Context) error { return api.awaitTaint(ctx, o.nodeName, o.taint) },
			remove: func(ctx context.Context) error { return api.removeTaint(ctx, o.nodeName, o.taint) },
			ready:  reports.ready.Load,
			joined: o.joined,
			log:    log.With("task", "remove the taint"),
		}
		tasks.Go(func() { t.run(ctx) })
	}
	w := watcher{
		hosts:  o.hosts,
		strict: o.hosts.Strict,
		probe:  o.probe,
		export: machine.export,
		check:  check,
		report: reports.publish,
	}
	if err := w.run(ctx); err != nil {
		return err
	}
	return shutDown(context.WithoutCancel(ctx), o, api, lock, log)
}

// probe returns the node's certificate, if there is one yet, and an error unless the node answers with it.
func (o options) probe(ctx context.Context) (ca []byte, err error) {
	if ca, err = probe.ReadCA(o.ca); err != nil {
		return nil, err
	}
	return ca, probe.Registry(ctx, "https://"+o.hosts.Registry, ca)
}

// joined reports whether the node is connected to a member of its site.
func (o options) joined(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, upTimeout)
	defer cancel()
	ca, err := probe.ReadCA(o.ca)
	return err == nil && probe.Get(ctx, "https://"+o.hosts.Registry+podcheck.JoinedPath, ca) == nil
}
