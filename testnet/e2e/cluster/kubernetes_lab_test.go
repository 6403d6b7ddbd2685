//go:build e2e && linux && kubernetes

package cluster_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

// Paths are relative to the module, where the administrator's commands start.
const (
	chartDir     = "./cmd/release/chart"
	testdata     = "testnet/e2e/cluster/testdata/"
	startupTaint = "dockchain/not-ready"
)

// allApps are the values of the label app in the pods of the chart and the manual.
var allApps = []string{
	"dockchain", "dockchain-configure", "dockchain-guard", "dockchain-mounts",
	"dockchain-rescue",
}

var buildKubernetes sync.Once

// A kubeLab is the Kubernetes cluster of one test. Since it is slow to start, the test's steps share it.
type kubeLab struct {
	lab
	kube     *cluster.Kubernetes
	reporter *stepReporter
	machines []*cluster.Machine
	before   map[string]string // containerd's files without dockchain, by machine
}

// A stepReporter fails the current step, but keeps resources until the whole test ends.
type stepReporter struct {
	testing.TB
	test *testing.T
}

func (r *stepReporter) Cleanup(f func())         { r.test.Cleanup(f) }
func (r *stepReporter) Context() context.Context { return r.test.Context() }
func (r *stepReporter) TempDir() string          { return r.test.TempDir() }

// newKubeLab makes the test parallel, and starts a cluster without machines.
func newKubeLab(t *testing.T) *kubeLab {
	t.Helper()
	testenv.Root(t)
	if *prebuilt == "" {
		buildKubernetes.Do(func() { cluster.BuildKubernetes(t, programs) }) // before any sandbox mounts the directory
	}
	t.Parallel()
	reporter := &stepReporter{t, t}
	kube := cluster.NewKubernetes(newCluster(reporter))
	l := &kubeLab{lab: lab{kube.Cluster, t}, kube: kube, reporter: reporter, before: map[string]string{}}
	l.kubectl("create", "-f", testdata+"monitoring.yaml")
	return l
}

// step runs a subtest. Later steps build on it, so the test ends if this one stops halfway.
func (l *kubeLab) step(name string, run func(*kubeLab)) {
	test, stopped := l.t, false
	test.Run(name, func(t *testing.T) {
		l.t, l.reporter.TB, stopped = t, t, true
		defer func() {
			if t.Failed() {
				t.Log(l.kube.Control.Try("sh", "-c",
					"kubectl get nodes,ds,pods -A -o wide; kubectl events -A --types=Warning | grep -v probe | tail"))
			}
		}()
		run(l)
		stopped = false
	})
	l.t, l.reporter.TB = test, test
	if stopped {
		test.FailNow()
	}
}

// join adds a machine that has a hosts.toml of its own, which dockchain must restore.
func (l *kubeLab) join(config cluster.MachineConfig, kubeletFlags ...string) *cluster.Machine {
	l.t.Helper()
	hosts := fmt.Sprintf("[host.'https://%s']\n", cluster.MirrorHost)
	config.Prepare = func(m *cluster.Machine) {
		m.WriteFile(cluster.HostsDir+"/other.example/hosts.toml", hosts)
		l.before[m.Name] = containerdFiles(m)
	}
	m := l.kube.AddMachine(config, kubeletFlags...)
	l.machines = append(l.machines, m)
	return m
}

func (l *kubeLab) shell(line string) string {
	l.t.Helper()
	return l.kube.Control.Run("bash", "-eo", "pipefail", "-c", line)
}

func (l *kubeLab) kubectl(args ...string) string {
	l.t.Helper()
	return l.kube.Control.Run(append([]string{"kubectl", "--namespace=dockchain"}, args...)...)
}

func (l *kubeLab) helm(args ...string) string {
	l.t.Helper()
	return l.kube.Control.Run(append([]string{"helm", "--namespace=dockchain"}, args...)...)
}

// install installs or upgrades the chart, without the values of earlier calls. It does not wait for the pods.
func (l *kubeLab) install(args ...string) string {
	l.t.Helper()
	return l.helm(append([]string{
		"upgrade", "--install", "dockchain", chartDir, "--create-namespace", "--set=image=" + cluster.NodeImage,
	}, args...)...)
}

// field returns the value at a JSON path of an object.
func (l *kubeLab) field(object, path string) string {
	l.t.Helper()
	return l.kubectl("get", object, "--output=jsonpath={"+path+"}")
}

func (l *kubeLab) secret() string {
	l.t.Helper()
	return l.field("secret/dockchain-site", ".data.secret")
}

func (l *kubeLab) wantSecret(want string) {
	l.t.Helper()
	if got := l.secret(); got != want || got == "" {
		l.t.Errorf("the site's secret is %q, want %q", got, want)
	}
}

// pods returns the pods whose label app has one of the given values.
func (l *kubeLab) pods(apps ...string) []cluster.Object {
	l.t.Helper()
	var list struct{ Items []cluster.Object }
	check(l.t, l.kube.Get("/api/v1/pods?labelSelector=app+in+("+strings.Join(apps, ",")+")", &list))
	return list.Items
}

// podOn returns the node's pod on a machine, or the zero value.
func (l *kubeLab) podOn(m *cluster.Machine) cluster.Object {
	l.t.Helper()
	return l.appOn("dockchain", m)
}

func (l *kubeLab) appOn(app string, m *cluster.Machine) cluster.Object {
	l.t.Helper()
	for _, pod := range l.pods(app) {
		if pod.Spec.NodeName == m.Name {
			return pod
		}
	}
	return cluster.Object{}
}

func (l *kubeLab) hasTaint(m *cluster.Machine, key string) bool {
	l.t.Helper()
	var node cluster.Object
	check(l.t, l.kube.Get("/api/v1/nodes/"+m.Name, &node))
	return slices.Contains(node.Spec.Taints, struct{ Key string }{key})
}

// awaitRollout waits until all machines run the current pods, and pull through nodes that have met.
func (l *kubeLab) awaitRollout() {
	l.t.Helper()
	l.kubectl("rollout", "status", "daemonsets")
	for _, m := range l.machines {
		m.Await("containerd to ask the node", func() bool {
			return strings.Contains(m.Log("containerd"), "containerd asks the node")
		})
	}
	l.AwaitSite(l.machines...)
	for _, pod := range l.pods(allApps...) {
		for _, c := range pod.Containers() {
			if c.RestartCount > 0 {
				l.t.Errorf("the container %s on %s has crashed", c.Name, pod.Spec.NodeName)
			}
		}
	}
}

// wantRestored waits for the end of the chart's pods. It checks that the machines have their earlier files, and pull.
func (l *kubeLab) wantRestored(machines ...*cluster.Machine) {
	l.t.Helper()
	l.kube.Control.Await("the pods to end", func() bool { return len(l.pods(allApps...)) == 0 })
	for _, m := range machines {
		if got := containerdFiles(m); got != l.before[m.Name] {
			l.t.Fatalf("%s has these files after the pod:\n%s\nwant:\n%s", m.Name, got, l.before[m.Name])
		}
	}
	l.pull(l.push(cluster.OpenHost), "", machines...)
}

// wantPullsShared checks that the machines pull a new image through their nodes, and share it.
func (l *kubeLab) wantPullsShared(host string) {
	l.t.Helper()
	image := l.push(host)
	for _, m := range l.machines {
		l.pull(image, "", m)
	}
	l.wantDirect(image, false)
	l.wantShared(image, len(l.machines))
}

// runPod has the scheduler start a pod on a machine, and waits for it. Its container has the same name. spec has
// further fields in JSON, each followed by a comma.
func (l *kubeLab) runPod(name string, m *cluster.Machine, image cluster.Image, spec string, flags ...string) {
	l.t.Helper()
	overrides := fmt.Sprintf(`--overrides={"spec": {%s "nodeSelector": {"kubernetes.io/hostname": %q}}}`, spec, m.Name)
	l.kubectl(append([]string{"run", name, "--namespace=default", "--image=" + image.Ref, overrides}, flags...)...)
	l.awaitPod(name)
}

func (l *kubeLab) awaitPod(name string) {
	l.t.Helper()
	l.kube.Control.Await("the pod "+name, func() bool {
		var pod cluster.Object
		check(l.t, l.kube.Get("/api/v1/namespaces/default/pods/"+name, &pod))
		return pod.Is("Ready")
	})
}
