// Command sidecar is /dockchain-sidecar in the image: the second container of dockchain's pod in Kubernetes. It runs
// as root without capabilities, and does what the unprivileged node cannot:
//
//   - It copies the machine's resolv.conf, CAs and mirrors to a directory that the node reads.
//   - It lists the node in containerd's hosts.toml files while the node answers, and restores them at SIGTERM.
//   - It gets the machine's zone from the API server, and removes its start-up taint.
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
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"syscall"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/probe"
	"github.com/dockchains/dockchain/cmd/dockchain/setup"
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
	if err := run(ctx, o, api, slog.New(slog.NewTextHandler(os.Stderr, nil))); err != nil {
		fmt.Fprintln(os.Stderr, "dockchain-sidecar:", err)
		os.Exit(1)
	}
}

type options struct {
	hosts            setup.HostsDir
	ca, export       string
	nodeName, taint  string
	zone             bool
	daemonSet, image string
}

func (o *options) addFlags(f *flag.FlagSet) {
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
	f.StringVar(&o.daemonSet, "daemonset", "", "`NAMESPACE/NAME` of the DaemonSet whose deletion ends strict mode")
	f.StringVar(&o.image, "image", "", "this pod's `image`; if the DaemonSet gets another, "+
		"its registry is excepted from strict mode until the next pod starts")
	f.StringVar(&o.nodeName, "node-name", "", "machine's `name` in Kubernetes")
	f.StringVar(&o.taint, "remove-taint", "", "`key` of a taint to remove once containerd asks the node")
	f.BoolVar(&o.zone, "zone", false, "export the machine's zone")
}

// validate checks the flags. args are the arguments that follow them.
func (o options) validate(args []string) error {
	namespace, name, _ := strings.Cut(o.daemonSet, "/")
	switch {
	case len(args) > 0:
		return fmt.Errorf("%q is not a flag; --help lists them", args[0])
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

	if err := o.hosts.CheckConfig(); err != nil {
		log.Warn("containerd may bypass the node", "err", err)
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
	removeTaint := func() {
		untilDone(ctx, log.With("task", "remove the taint"), func() error {
			return api.removeTaint(ctx, o.nodeName, o.taint)
		})
	}
	w := watcher{
		hosts:  o.hosts,
		strict: o.hosts.Strict,
		probe:  o.probe,
		export: machine.export,
		ready: sync.OnceFunc(func() {
			if o.taint != "" {
				tasks.Go(removeTaint)
			}
		}),
		log: log,
	}
	if err := w.run(ctx); err != nil {
		return err
	}
	return shutDown(context.WithoutCancel(ctx), o, api, log)
}

// probe returns the node's certificate, if there is one yet, and an error unless the node answers with it.
func (o options) probe(ctx context.Context) (ca []byte, err error) {
	if ca, err = probe.ReadCA(o.ca); err != nil {
		return nil, err
	}
	return ca, probe.Registry(ctx, "https://"+o.hosts.Registry, ca)
}
