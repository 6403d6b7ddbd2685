//go:build e2e && kubernetes

package chart

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
)

func TestInstall(t *testing.T) {
	if !enterCluster(t) {
		return
	}
	install.run(t)
	kubectl.run(t, "create", "serviceaccount", "default")
	createPod(t) // Pod Security admits it
	wantText(t, field(t, "pod/pod", ".spec.priority"), "2000001000")
	secret := field(t, "secret/dockchain-site", ".data.secret")
	spec := field(t, "ds/dockchain", ".spec")

	for _, step := range []struct{ arg, rights string }{
		{"--set=quota=1GB", ""},
		{"--set=zones=true", "nodes [] [] [get]"},
		{"--set=startupTaint=new", "nodes [] [] [get patch]"},
		{"--set=zones=false", ""},
		{allValues, "daemonsets.apps [] [dockchain] [get]; nodes [] [] [get patch]"},
		{"--set=strict=true", "daemonsets.apps [] [dockchain] [get]"},
		{"--set=strict=false", ""},
	} {
		install.run(t, step.arg)
		await(t, fmt.Sprintf("the rights %q after %s", step.rights, step.arg), func() bool {
			return podRights(t) == step.rights
		})
		holder := field(t, "ds/dockchain", `.spec.template.spec.containers[0].volumeMounts[*].name`)
		if strings.Contains(holder, "token") {
			t.Errorf("%s gives the node a token", step.arg)
		}
		if field(t, "secret/dockchain-site", ".data.secret") != secret {
			t.Errorf("%s changed the site's secret", step.arg)
		}
	}
	if got := field(t, "ds/dockchain", ".spec"); got != spec {
		t.Errorf("with the defaults again, the DaemonSet is\n%s\nwant\n%s", got, spec)
	}

	install.run(t, allValues, "--set=strict=false")
	helm.run(t, "uninstall", "dockchain")
	const kinds = "ds,svc,cm,secret,sa,clusterrole,clusterrolebinding,validatingadmissionpolicy,servicemonitor"
	if left := kubectl.run(t, "get", kinds, "-o=name", "-l=app.kubernetes.io/managed-by=Helm"); left != "" {
		t.Errorf("uninstalling left:\n%s", left)
	}

	install.run(t)
	wantText(t, field(t, "ns/dockchain", ".metadata.labels"), `enforce":"privileged"`)
	if field(t, "secret/dockchain-site", ".data.secret") == secret {
		t.Error("a new installation has the old secret")
	}

	kubectl.run(t, "create", "namespace", "shared")
	install.run(t, "--namespace=shared")
	if labels := field(t, "ns/shared", ".metadata.labels"); strings.Contains(labels, "privileged") {
		t.Errorf("somebody else's namespace got the labels %s", labels)
	}
}

func TestInstallEarly(t *testing.T) {
	if !enterCluster(t) {
		return
	}
	notes := install.run(t, "--set=early.enabled=true,early.nodeSelector.pool=gpu,paths.mounts=/srv/mounts")
	wantText(t, notes, `root = "/srv/mounts/containerd"`, "restart containerd", "can put its own code")
	kubectl.run(t, "create", "serviceaccount", "default")
	kubectl.run(t, "run", "app", "--image=app", `--overrides={"spec": {"runtimeClassName": "dockchain"}}`)
	wantText(t, field(t, "pod/app", ".spec.nodeSelector"),
		"gpu", field(t, "ds/dockchain-mounts", ".spec.template.spec.nodeSelector"))

	install.run(t, "--set=early.enabled=false")
	if left := kubectl.run(t, "get", "ds,runtimeclass", "-o=name"); left != "daemonset.apps/dockchain\n" {
		t.Errorf("turning early starts off left:\n%s", left)
	}
}

// podRights lists what the pod's service account may do beyond every other account.
func podRights(t *testing.T) string {
	t.Helper()
	list := func(account string) (rights []string) {
		out := kubectl.run(t, "auth", "can-i", "--list", "--as=system:serviceaccount:dockchain:"+account)
		for line := range strings.Lines(out) {
			rights = append(rights, strings.Join(strings.Fields(line), " "))
		}
		slices.Sort(rights)
		return rights
	}
	own, common := list(field(t, "ds/dockchain", ".spec.template.spec.serviceAccountName")), list("other")
	return strings.Join(slices.DeleteFunc(own, func(r string) bool { return slices.Contains(common, r) }), "; ")
}

// Applying cluster.yaml over the released one gives the same pods as applying it to an empty cluster.
func TestApplyOverReleased(t *testing.T) {
	if !enterCluster(t) {
		return
	}
	kubectl.run(t, "apply", "-f", testdata+"released.yaml")
	kubectl.run(t, "apply", "-f", "cmd/release/cluster.yaml")
	updated := field(t, "ds/dockchain", ".spec")
	kubectl.run(t, "delete", "ds/dockchain")
	kubectl.run(t, "apply", "-f", "cmd/release/cluster.yaml")
	if fresh := field(t, "ds/dockchain", ".spec"); updated != fresh {
		t.Errorf("the updated DaemonSet is\n%s\nwant\n%s", updated, fresh)
	}
}

// TestTypedCommands types the manual's helm and kubectl commands in order, except those that need running pods.
func TestTypedCommands(t *testing.T) {
	if !enterCluster(t) {
		return
	}
	kubectl.run(t, "create", "serviceaccount", "default", "--namespace=default")
	page := strings.ReplaceAll(readFile(t, testenv.ModulePath("docs/clusters.md")), "\\\n", "")
	dir := t.TempDir()
	check(t, os.Symlink(testenv.ModulePath("cmd"), dir+"/cmd"))
	for _, block := range regexp.MustCompile("(?s)```yaml\n# (\\S+)\n(.*?)```").FindAllStringSubmatch(page, -1) {
		writeFile(t, dir+"/"+block[1], block[2])
	}
	writeFile(t, dir+"/cosign.pub", "a key")
	shell := command{"env", "--chdir=" + dir, "bash", "-o", "pipefail", "-c"}
	needsPods := regexp.MustCompile(` (exec|logs|rollout status) `)
	typed := 0
	for _, line := range regexp.MustCompile(`(?m)^\$ (.*\b(helm|kubectl) .*)$`).FindAllStringSubmatch(page, -1) {
		if !needsPods.MatchString(line[1]) {
			shell.run(t, line[1])
			typed++
		}
	}
	if typed < 8 {
		t.Errorf("typed only %d commands", typed)
	}
}
