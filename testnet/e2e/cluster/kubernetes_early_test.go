//go:build e2e && linux && kubernetes

package cluster_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

const (
	earlyMode  = "--set=early.enabled=true,early.configureContainerd=true"
	earlyLabel = "dockchain/early"
	dropIn     = "/etc/containerd/conf.d/dockchain-early.toml"
)

// TestKubernetesEarly turns early starts on and off with Helm alone.
func TestKubernetesEarly(t *testing.T) {
	l := newKubeLab(t)
	l.join(cluster.MachineConfig{}).InstallSystemctl()
	l.joinWithVersion2().InstallSystemctl()
	l.kubectl("label", "namespace", "default", earlyLabel+"=true")
	l.step("one machine at a time, and one fails", configureInTurn)
	l.step("rights", checkLabelPolicy)
	l.step("replaced pods", replaceConfigurers)
	l.step("rollback during an early start", rollBackEarly)
	l.step("uninstall during an early start", uninstallEarly)
}

// joinWithVersion2 adds a machine whose config.toml has version 2, and imports another folder.
func (l *kubeLab) joinWithVersion2() *cluster.Machine {
	l.t.Helper()
	m := l.join(cluster.MachineConfig{})
	config := l.shell("cd " + testdata + "; sed '/^discard/d; s|:/etc/docker/certs.d||' containerd.toml eks.toml")
	m.WriteFile(cluster.ConfigFile, "imports = ['/etc/containerd/config.d/*.toml']\n"+config)
	m.KillContainerd()
	m.StartContainerd()
	l.before[m.Name] = containerdFiles(m)
	return m
}

func restarts(m *cluster.Machine) int { return strings.Count(m.ReadFile(cluster.RestartLog), "\n") }

func (l *kubeLab) wantRestarts(m *cluster.Machine, want int) {
	l.t.Helper()
	if got := restarts(m); got != want {
		l.t.Errorf("%s has restarted containerd %d times, want %d", m.Name, got, want)
	}
}

func (l *kubeLab) hasEarlyLabel(m *cluster.Machine) bool {
	l.t.Helper()
	var node cluster.Object
	check(l.t, l.kube.Get("/api/v1/nodes/"+m.Name, &node))
	return node.Metadata.Labels[earlyLabel] == "true"
}

func awaitConfigurer(m *cluster.Machine, text string) {
	m.Await("the configurer to log "+text, func() bool {
		log, _ := m.Try("cri", "logs", "configure") // fails until it runs
		return strings.Contains(log, text)
	})
}

// configureInTurn leaves the machine that has failed first in l.machines.
func configureInTurn(l *kubeLab) {
	l.install()
	l.awaitRollout()
	for _, m := range l.machines {
		m.WriteFile(cluster.StartHook, "until [ -e /run/continue ]; do sleep 0.1; done; [ ! -e "+dropIn+" ]")
	}
	l.install(earlyMode)
	l.kube.Control.Await("a restart", func() bool {
		slices.Reverse(l.machines)
		return restarts(l.machines[0]) > 0
	})
	failing, next := l.machines[0], l.machines[1]
	awaitConfigurer(next, "is restarting its containerd")
	l.kube.Control.Await("the lease to be renewed", func() bool {
		return l.kubectl("get", "lease", "dockchain-restart", "--output=jsonpath={.spec.renewTime}") != ""
	})
	l.wantRestarts(next, 0)

	next.WriteFile(cluster.StartHook, "")
	failing.WriteFile("/run/continue", "")
	awaitConfigurer(failing, "cannot configure containerd")
	next.Await("the label", func() bool { return l.hasEarlyLabel(next) })
	if l.hasEarlyLabel(failing) || failing.Exists(dropIn) || l.appOn("dockchain-configure", failing).Is("Ready") {
		l.t.Error("the machine that has failed looks configured")
	}
	l.runPod("bystander", failing, l.push(cluster.OpenHost), "", "--labels="+earlyLabel+"=false")
	l.wantRestarts(failing, 2)
	l.kube.Control.Await("an event with the reason", func() bool {
		return strings.Contains(l.kubectl("events", "--types=Warning"), "systemctl restart containerd")
	})
}

func checkLabelPolicy(l *kubeLab) {
	const app = "dockchain-configure"
	m := l.machines[0]
	l.wantNodeProtected(app, l.machines[1], m, "only its own machine", "label "+earlyLabel+"=true")
	l.wantNodeProtected(app, m, m, "only change its own label",
		"label a=b", "label kubernetes.io/os-", "taint a:NoSchedule", "annotate a=b")
}

func replaceConfigurers(l *kubeLab) {
	failed, configured := l.machines[0], l.machines[1]
	bystander := failed.PID("bystander")
	failed.WriteFile(cluster.StartHook, "")
	l.kubectl("delete", "pods", "--selector=app=dockchain-configure")
	failed.Await("the label", func() bool { return l.hasEarlyLabel(failed) })
	l.awaitRollout()
	l.wantRestarts(failed, 3)
	l.wantRestarts(configured, 1)
	if failed.PID("bystander") != bystander {
		l.t.Error("a container has restarted with containerd")
	}
}

// runEarlyPod starts the pod "early" on the second machine, with neither class nor annotation. Its image, from the
// registry host, is still arriving.
func (l *kubeLab) runEarlyPod(host, spec string) earlyLab {
	l.t.Helper()
	early := earlyLab{lab: l.lab, holder: l.machines[0], taker: l.machines[1]}
	early.fillHolder(host)
	early.slowDown()
	l.runPod("early", early.taker, early.image, spec)
	check(l.t, early.read(rootOf(early.taker, "early"), earlyFiles-1, earlyFiles))
	early.wantIncomplete()
	wantText(l.t, l.kubectl("describe", "pod", "early", "--namespace=default"), "events --types=Warning")
	return early
}

// wantImageUsable checks that an ordinary pod can read the image of an early start.
func (l *kubeLab) wantImageUsable(early earlyLab, spec string) {
	l.t.Helper()
	l.runPod("plain", early.taker, early.image, spec)
	check(l.t, early.read(rootOf(early.taker, "plain"), 0, earlyFiles))
	l.kubectl("delete", "pod", "plain", "--namespace=default")
}

func rollBackEarly(l *kubeLab) {
	early := l.runEarlyPod(cluster.OpenHost, "")
	l.helm("rollback", "dockchain")
	l.awaitRollout()
	early.speedUp()
	l.kube.Control.Await("the pods to end", func() bool {
		return len(l.pods("dockchain-mounts", "dockchain-configure")) == 0
	})
	if early.taker.Exists(dropIn) {
		l.t.Error("the drop-in has stayed")
	}
	l.wantImageUsable(early, "")
	l.kubectl("delete", "pod", "early", "--namespace=default")
}

func uninstallEarly(l *kubeLab) {
	slices.Reverse(l.machines) // so that each has had an early start
	l.install(earlyMode)
	for _, m := range l.machines {
		awaitConfigurer(m, "containerd is configured")
	}
	l.awaitRollout()
	early := l.runEarlyPod(cluster.PublicHost, "")
	l.helm("uninstall", "dockchain")
	l.kube.Control.Await("the nodes to end", func() bool { return len(l.pods("dockchain")) == 0 })
	early.wantIncomplete()
	early.speedUp()
	l.wantRestored(l.machines...)
	l.wantImageUsable(early, "")

	// containerd loses the runtime while a pod still has it.
	early.taker.Run("systemctl", "restart", "containerd")
	l.wantImageUsable(early, "")
	l.kubectl("delete", "pod", "early", "--namespace=default")
}

// checkEarlyPolicy checks which pods get the class, its machines, and the annotation.
func checkEarlyPolicy(l *kubeLab) {
	l.install(earlyMode, "--set=early.nodeSelector.pool=gpu")
	l.kubectl("label", "namespace", "default", "dockchain", earlyLabel+"=true")
	l.shell(`echo '{"apiVersion": "node.k8s.io/v1", "kind": "RuntimeClass",
		"metadata": {"name": "vm"}, "handler": "vm"}' | kubectl create -f -`)
	admit := func(namespace, fields string) string {
		return l.kubectl("run", "new", "--image=app", "--dry-run=server", "--namespace="+namespace,
			"--overrides={"+fields+"}",
			"--output=jsonpath={.spec.runtimeClassName}{.spec.nodeSelector.dockchain/early}"+
				`{.metadata.annotations.io\.containerd\.cri\.runtime-handler}{.metadata.annotations.own}`)
	}
	const (
		selected = "dockchain" + "true" + "dockchain"
		owned    = `"metadata": {"ownerReferences": [{"apiVersion": "apps/v1", "kind": %q, "name": "a", "uid": "1"}]}`
	)
	l.kube.Control.Await("the policy", func() bool { return admit("default", "") != "" })
	for _, c := range []struct{ namespace, fields, want string }{
		{"default", "", selected},
		{"default", `"metadata": {"annotations": {"own": "kept"}}`, selected + "kept"},
		{"default", fmt.Sprintf(owned, "ReplicaSet"), selected},
		{"default", `"spec": {"runtimeClassName": "dockchain"}`, selected},
		{"default", `"spec": {"nodeSelector": {"pool": "gpu"}}`, selected},
		{"default", `"spec": {"containers": [{"name": "a", "image": "a",
			"env": [{"name": "TWICE"}, {"name": "TWICE"}]}]}`, selected},
		{"default", `"spec": {"runtimeClassName": "vm"}`, "vm"},
		{"default", `"spec": {"nodeSelector": {"pool": "cpu"}}`, ""},
		{"default", `"spec": {"os": {"name": "windows"}}`, ""},
		{"default", `"spec": {"nodeName": "m1"}`, ""},
		{"default", fmt.Sprintf(owned, "DaemonSet"), ""},
		{"kube-public", "", ""},
		{"dockchain", "", ""},
	} {
		if got := admit(c.namespace, c.fields); got != c.want {
			l.t.Errorf("a pod in %s with {%s} gets %q, want %q", c.namespace, c.fields, got, c.want)
		}
	}
}
