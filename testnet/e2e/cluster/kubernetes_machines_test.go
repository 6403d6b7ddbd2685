//go:build e2e && linux && kubernetes

package cluster_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api/podcheck"
	"github.com/dockchains/dockchain/node/api/podcheck/podchecktest"
	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

const (
	withMetrics = "--set=serviceMonitor.enabled=true"
	metricsPort = 4781
)

// TestKubernetesMachines changes the second of two machines below a running installation.
func TestKubernetesMachines(t *testing.T) {
	l := newKubeLab(t)
	l.join(cluster.MachineConfig{}).WriteFile("/var/lib/kubelet/config.json", dockerConfig(cluster.BearerHost))
	l.join(cluster.MachineConfig{}, "--register-with-taints=gpu:PreferNoSchedule,"+startupTaint+":NoSchedule")
	l.step("new machine like GKE", joinLikeGKE)
	l.step("taint appears again", taintAgain)
	l.step("strict and like kind", configureLikeKind)
	l.step("like EKS", configureLikeEKS)
	l.step("disk fills", fillDisk)
	l.step("machine's login", useMachineLogin)
	l.step("node hangs", hangNode)
}

// configure restarts a machine's containerd with a file of testdata, to which it appends more.
func (l *kubeLab) configure(m *cluster.Machine, file, more string) {
	l.t.Helper()
	m.WriteFile(cluster.ConfigFile, l.shell("cd "+testdata+"; cat containerd.toml "+file)+more)
	m.KillContainerd()
	m.StartContainerd()
}

func (l *kubeLab) problems(m *cluster.Machine) []podcheck.Problem {
	l.t.Helper()
	var status struct{ Pod podcheck.Report }
	check(l.t, json.Unmarshal([]byte(m.Dockchain("status", "-o", "json")), &status))
	return status.Pod.Problems
}

// awaitProblem waits until a machine has exactly one problem, and checks that every view shows it.
func (l *kubeLab) awaitProblem(m *cluster.Machine, kind string) podcheck.Problem {
	l.t.Helper()
	var all []podcheck.Problem
	m.Await("the problem "+kind, func() bool {
		all = l.problems(m)
		return len(all) == 1 && all[0].Kind == kind
	})
	p := all[0]
	exec := func(m *cluster.Machine, command string) string {
		return l.shell(fmt.Sprintf("kubectl -n dockchain exec %s -- /dockchain %s 2>&1 || echo failed",
			l.podOn(m).Metadata.Name, command))
	}
	m.Await("the other machine to name the problem", func() bool {
		out := exec(l.machines[0], "status --site")
		return strings.Contains(out, m.Name+": "+p.Text) && strings.Contains(out, p.Fix)
	})
	report := strings.Join(strings.Fields(exec(m, "doctor")), " ")
	wantText(l.t, report, m.Name, p.Text, p.Fix)
	if kind == podcheck.Ignored && !strings.HasSuffix(report, "failed") {
		l.t.Errorf("doctor passes: %s", report)
	}
	wantText(l.t, m.Log("containerd"), fmt.Sprintf("problem=%q fix=%q", p.Text, p.Fix))
	metric := fmt.Sprintf("dockchain_containerd_problem{fix=%q,kind=%q,machine=%q,problem=%q} 1",
		p.Fix, kind, m.Name, p.Text)
	m.Await(metric, func() bool { return strings.Contains(m.Get(metricsPort, "/metrics"), metric) })
	return p
}

// awaitIgnored waits until a machine's pod has found that containerd ignores the node, and returns its advice.
func (l *kubeLab) awaitIgnored(m *cluster.Machine) (fix string) {
	l.t.Helper()
	fix = l.awaitProblem(m, podcheck.Ignored).Fix
	m.Await("the pod not to be ready", func() bool { return !l.podOn(m).Is("Ready") })
	image := l.push(cluster.OpenHost)
	l.pull(image, "", m)
	l.wantDirect(image, true) // the alarm is right
	return fix
}

// applyFix follows the pod's advice, and checks that this helps.
func (l *kubeLab) applyFix(m *cluster.Machine, fix string) {
	l.t.Helper()
	l.t.Log(fix)
	podchecktest.Apply(l.t, m.Root(), fix)
	m.KillContainerd()
	m.StartContainerd()
	m.Await("the pod to be ready", func() bool { return l.podOn(m).Is("Ready") && len(l.problems(m)) == 0 })
	l.wantPullsShared(cluster.OpenHost)
}

func (l *kubeLab) awaitNoTaint(m *cluster.Machine) {
	l.t.Helper()
	m.Await("the taint's removal", func() bool { return !l.hasTaint(m, startupTaint) })
}

func joinLikeGKE(l *kubeLab) {
	m := l.machines[1]
	l.configure(m, "gke.toml", "")
	l.install(withMetrics, "--set=startupTaint="+startupTaint)
	for _, m := range l.machines {
		m.Await("the node", func() bool {
			_, err := m.Try("cri", "exec", "node", "/dockchain", "status", "--site")
			return err == nil
		})
	}
	l.AwaitSite(l.machines...)
	fix := l.awaitIgnored(m)
	checkTaintPolicy(l, m)
	if log := m.Log("containerd"); !l.hasTaint(m, startupTaint) || strings.Contains(log, "containerd asks the node") {
		l.t.Errorf("the pod reports success while containerd ignores the node:\n%s", log)
	}

	l.applyFix(m, fix)
	l.awaitNoTaint(m)
	if !l.hasTaint(m, "gpu") {
		l.t.Error("the pod has removed another taint")
	}
	l.runPod("first", m, l.push(cluster.DockerHub), "")
}

// checkTaintPolicy checks that the pods' tokens allow no other change to a machine that has the start-up taint.
func checkTaintPolicy(l *kubeLab, m *cluster.Machine) {
	l.wantNodeProtected("dockchain", l.machines[0], m, "only its own machine", "taint "+startupTaint+"-")
	l.wantNodeProtected("dockchain", m, m, "only remove its start-up taint",
		"taint gpu-", "taint a:NoSchedule", "label a=b", "annotate a=b")
}

// wantNodeProtected checks that the token of app's pod on one machine allows none of the commands on the Node of m.
func (l *kubeLab) wantNodeProtected(app string, from, m *cluster.Machine, reason string, commands ...string) {
	l.t.Helper()
	token := l.kubectl("create", "token", app,
		"--bound-object-kind=Pod", "--bound-object-name="+l.appOn(app, from).Metadata.Name)
	for _, command := range commands {
		verb, change, _ := strings.Cut(command, " ")
		_, err := l.kube.Control.Try("kubectl", "--token="+strings.TrimSpace(token), verb, "node", m.Name, change)
		wantText(l.t, fmt.Sprint(err), reason)
	}
}

// On the first machine, the start-up taint is the only one.
func taintAgain(l *kubeLab) {
	l.kubectl("taint", "nodes", "--all", startupTaint+":NoSchedule")
	for _, m := range l.machines {
		l.awaitNoTaint(m)
	}
}

func configureLikeKind(l *kubeLab) {
	m := l.machines[1]
	l.install(withMetrics, strictMode)
	l.awaitRollout()
	l.configure(m, "kind.toml", "")
	fix := l.awaitIgnored(m)
	l.applyFix(m, fix)
}

func configureLikeEKS(l *kubeLab) {
	m := l.machines[1]
	l.configure(m, "eks.toml", "")
	l.kubectl("delete", "pod", l.podOn(m).Metadata.Name)
	l.awaitRollout()
	l.wantPullsShared(cluster.OpenHost)
	if log := m.Log("containerd"); strings.Contains(log, "problem=") {
		l.t.Errorf("the pod raises a false alarm:\n%s", log)
	}
}

// The kubelet cannot reclaim the node's copies of layers that containerd has discarded. The installation is still
// strict, so the node must pass on the layers that it cannot keep.
func fillDisk(l *kubeLab) {
	m, cached := l.machines[1], l.push(cluster.OpenHost)
	l.runPod("bystander", m, cached, "")
	if layersIn(cached, m, cluster.DataDir) == 0 {
		l.t.Fatal("the node has not cached the image")
	}
	m.LeaveFree(15.5) // the kubelet evicts pods below 15 %
	l.awaitNoLayers(cached, m, cluster.DataDir)

	image := l.push(cluster.OpenHost)
	l.runPod("late", m, image, "")
	l.awaitNoLayers(image, m, cluster.DataDir)
	l.awaitPod("bystander")
	if l.hasTaint(m, "node.kubernetes.io/disk-pressure") {
		l.t.Error("the machine has disk pressure")
	}
	m.LeaveFree(19)
}

// k3s writes the logins of its registries.yaml like this.
func useMachineLogin(l *kubeLab) {
	m := l.machines[1]
	l.install(withMetrics)
	l.awaitRollout()
	user, password, _ := strings.Cut(cluster.Login, ":")
	l.configure(m, "eks.toml", fmt.Sprintf(`
[plugins."io.containerd.grpc.v1.cri".registry.configs.%q.auth]
username = %q
password = %q
`, cluster.BasicHost, user, password))
	problem := l.awaitProblem(m, podcheck.Login)
	wantText(l.t, problem.Text+problem.Fix, cluster.BasicHost, "machineLogins")
	image := l.push(cluster.BasicHost)
	l.pull(image, "", m)
	l.wantDirect(image, true)
	wantNoCredentials(l.t, m)

	l.install(withMetrics, "--set=machineLogins=true")
	l.awaitRollout()
	image = l.push(cluster.BasicHost)
	l.pull(image, "", m)
	l.wantDirect(image, false)
	l.wantRefused(image, "", unresolved, l.machines[0]) // which has no login
	if problems := l.problems(m); len(problems) > 0 {
		l.t.Errorf("the pod still reports %v", problems)
	}
}

// The kubelet's own login reaches the node, and its liveness probe replaces a node that hangs.
func hangNode(l *kubeLab) {
	m := l.machines[0]
	hung := fmt.Sprint("/proc/", m.PID("node"))
	signal(m, "node", "STOP")
	awaitLog(m, "the node does not answer")
	l.runPod("during", m, l.push(cluster.BearerHost), "")
	m.Await("the kubelet to kill the node", func() bool { return !m.Exists(hung) })
	awaitLog(m, "containerd asks the node")

	image := l.push(cluster.BearerHost)
	l.runPod("after", m, image, "")
	l.wantDirect(image, false)
}
