//go:build e2e && kubernetes

package chart

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
)

const (
	accountDir = "/var/run/secrets/kubernetes.io/serviceaccount"
	hostsDir   = "/host/etc/containerd/certs.d"
	hostsFile  = hostsDir + "/_default/hosts.toml"
)

// TestSidecar runs the real sidecar and node as the installed chart describes them, with the pod's own token.
func TestSidecar(t *testing.T) {
	program, sidecar := build(t, "./cmd/dockchain"), build(t, "./cmd/dockchain/internal/sidecar")
	if !enterCluster(t) {
		return
	}
	all, token := installOnTaintedMachines(t)
	writeFile(t, accountDir+"/token", token)
	writeFile(t, accountDir+"/ca.crt", readFile(t, serverCA))
	const original = "[host.\"https://mirror.example\"]\n"
	writeFile(t, hostsFile, original)
	writeFile(t, "/host/etc/containerd/config.toml", `version = 2
[plugins."io.containerd.grpc.v1.cri".registry]
config_path = "/etc/containerd/certs.d"
`)
	taints := func(t *testing.T) string { return field(t, "node/"+machine, ".spec.taints[*].key") }

	t.Run("new machine", func(t *testing.T) {
		startSidecar(t, sidecar, all)
		wantText(t, taints(t), "dockchain/not-ready") // the node does not run yet
		dockchain := startNode(t, program, all)
		await(t, "the taint's removal", func() bool { return !strings.Contains(taints(t), "dockchain") })
		wantText(t, taints(t), "gpu")
		wantText(t, dockchain.run(t, "status", "--site", "-o", "json"), "west-1a")
	})
	wantText(t, readFile(t, hostsFile), "127.0.0.1:5001") // strict mode outlasts the pod

	t.Run("uninstall", func(t *testing.T) {
		startSidecar(t, sidecar, all)
		helm.run(t, "uninstall", "dockchain")
	})
	if got := readFile(t, hostsFile); got != original {
		t.Errorf("after uninstalling, hosts.toml is:\n%s", got)
	}
	if files := (command{"find"}).run(t, hostsDir, "-type", "f"); files != hostsFile+"\n" {
		t.Errorf("after uninstalling, these files exist:\n%s", files)
	}
}

func TestTaintPolicy(t *testing.T) {
	if !enterCluster(t) {
		return
	}
	_, token := installOnTaintedMachines(t)
	pod := command{"kubectl", "--token=" + token}
	await(t, "the policy", func() bool {
		_, err := pod.try(t, "label", "node", machine, "a=b", "--dry-run=server")
		return err != nil
	})
	for line, want := range map[string]string{
		"taint node other dockchain/not-ready-":   "only its own machine",
		"taint node " + machine + " gpu-":         "only remove its start-up taint",
		"taint node " + machine + " a:NoSchedule": "only remove its start-up taint",
		"label node " + machine + " a=b":          "only remove its start-up taint",
		"annotate node " + machine + " a=b":       "only remove its start-up taint",
	} {
		_, err := pod.try(t, strings.Fields(line)...)
		wantText(t, fmt.Sprint(err), want)
	}
	// The start-up taint may also be the last one.
	kubectl.run(t, "taint", "node", machine, "gpu-", "node.kubernetes.io/not-ready-")
	pod.run(t, "taint", "node", machine, "dockchain/not-ready-")
}

// installOnTaintedMachines installs the chart with all features. It returns the installed objects, and the token of a
// pod on the first of two machines.
func installOnTaintedMachines(t *testing.T) (all objects, token string) {
	t.Helper()
	for _, name := range []string{machine, "other"} {
		kubectl.run(t, "create", "-f", tempFile(t, `apiVersion: v1
kind: Node
metadata: {name: `+name+`, labels: {topology.kubernetes.io/zone: west-1a}}
spec:
  taints: [{key: gpu, effect: NoSchedule}, {key: dockchain/not-ready, effect: NoSchedule}]
`))
	}
	install.run(t, allValues)
	createPod(t)
	token = kubectl.run(t, "create", "token", "dockchain", "--bound-object-kind=Pod", "--bound-object-name=pod")
	return parse(t, helm.run(t, "get", "manifest", "dockchain")), strings.TrimSpace(token)
}

// startSidecar returns once the sidecar has exported its zone. It gets SIGTERM when the test ends.
func startSidecar(t *testing.T, program string, all objects) {
	t.Helper()
	check(t, os.RemoveAll("/run/machine"))
	start, args := prepare(t, program, all, all.pod().Containers[1])
	cmd := exec.Command(start[0], slices.Concat(start[1:], args)...)
	cmd.Env = []string{"KUBERNETES_SERVICE_HOST=127.0.0.1", "KUBERNETES_SERVICE_PORT=6443"}
	sandbox.StartDaemon(t, cmd, func(context.Context) error {
		_, err := os.Stat("/run/machine/zone")
		return err
	})
}
