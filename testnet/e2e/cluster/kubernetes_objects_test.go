//go:build e2e && linux && kubernetes

package cluster_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

const allValues = "--values=testnet/e2e/chart/testdata/all.yaml"

// TestKubernetesObjects checks what the chart leaves in the API server. It has no machines, so no pods run.
func TestKubernetesObjects(t *testing.T) {
	l := newKubeLab(t)
	l.step("rights", checkRights)
	l.step("early starts", checkEarlyObjects)
	l.step("namespace label", checkEarlyPolicy)
	l.step("uninstall", checkUninstall)
	l.step("shared namespace", checkSharedNamespace)
	l.step("new namespace", checkNewNamespace)
	l.step("apply over a release", checkApplyOverReleased)
}

func checkRights(l *kubeLab) {
	const strict = "daemonsets.apps [] [dockchain] [get]; namespaces [] [] [get]"
	l.install()
	spec := l.field("ds/dockchain", ".spec")
	for _, step := range []struct{ arg, rights string }{
		{"--set=quota=1GB", ""},
		{"--set=zones=true", "nodes [] [] [get]"},
		{"--set=startupTaint=new", "nodes [] [] [get watch patch]"},
		{"--set=zones=false", ""},
		{allValues, strict + "; nodes [] [] [get watch patch]"},
		{"--set=strict=true", strict},
		{"--set=strict=false", ""},
	} {
		l.install(step.arg)
		l.kube.Control.Await(fmt.Sprintf("the rights %q after %s", step.rights, step.arg), func() bool {
			return podRights(l) == step.rights
		})
		mounts := l.field("ds/dockchain", `.spec.template.spec.containers[?(@.name=="node")].volumeMounts[*].name`)
		if strings.Contains(mounts, "token") {
			l.t.Errorf("%s gives the node a token", step.arg)
		}
	}
	if got := l.field("ds/dockchain", ".spec"); got != spec {
		l.t.Errorf("with the defaults again, the DaemonSet is\n%s\nwant\n%s", got, spec)
	}
}

// podRights lists what the pod's service account may do beyond every other account.
func podRights(l *kubeLab) string {
	list := func(account string) (rights []string) {
		out := l.kubectl("auth", "can-i", "--list", "--as=system:serviceaccount:dockchain:"+account)
		for line := range strings.Lines(out) {
			rights = append(rights, strings.Join(strings.Fields(line), " "))
		}
		slices.Sort(rights)
		return rights
	}
	own, common := list(l.field("ds/dockchain", ".spec.template.spec.serviceAccountName")), list("other")
	return strings.Join(slices.DeleteFunc(own, func(r string) bool { return slices.Contains(common, r) }), "; ")
}

func checkEarlyObjects(l *kubeLab) {
	notes := l.install("--set=early.enabled=true,early.nodeSelector.pool=gpu,paths.mounts=/srv/mounts")
	wantText(l.t, notes, `root = "/srv/mounts/containerd"`, "restart containerd", "can put its own code")
	l.kubectl("run", "app", "--image=app", `--overrides={"spec": {"runtimeClassName": "dockchain"}}`)
	wantText(l.t, l.field("pod/app", ".spec.nodeSelector"),
		"gpu", l.field("ds/dockchain-mounts", ".spec.template.spec.nodeSelector"))

	l.install("--set=early.enabled=false")
	if left := l.kubectl("get", "ds,runtimeclass", "-o=name"); left != "daemonset.apps/dockchain\n" {
		l.t.Errorf("turning early starts off left:\n%s", left)
	}
}

func checkUninstall(l *kubeLab) {
	l.install(allValues, "--set=strict=false")
	l.helm("uninstall", "dockchain")
	const kinds = "ds,job,svc,cm,secret,sa,clusterrole,clusterrolebinding,validatingadmissionpolicy,servicemonitor"
	if left := l.kubectl("get", kinds, "-o=name", "-l=app.kubernetes.io/managed-by=Helm"); left != "" {
		l.t.Errorf("uninstalling left:\n%s", left)
	}
	l.install()
	wantText(l.t, l.field("ns/dockchain", ".metadata.labels"), `enforce":"privileged"`)
	l.helm("uninstall", "dockchain")
}

func checkSharedNamespace(l *kubeLab) {
	l.kubectl("create", "namespace", "shared")
	l.install("--namespace=shared")
	if labels := l.field("ns/shared", ".metadata.labels"); strings.Contains(labels, "privileged") {
		l.t.Errorf("somebody else's namespace got the labels %s", labels)
	}
}

// Helm sees that the namespace is new, and later that it is its own, so the user need not choose.
func checkNewNamespace(l *kubeLab) {
	for range 2 {
		l.install("--namespace=cache")
		wantText(l.t, l.helm("get", "manifest", "dockchain", "--namespace=cache"), "kind: Namespace")
		wantText(l.t, l.field("ns/cache", ".metadata.labels"), `enforce":"privileged"`)
	}
}

// Applying cluster.yaml over the released one gives the same pods as applying it to an empty cluster.
func checkApplyOverReleased(l *kubeLab) {
	l.kubectl("apply", "-f", testdata+"released.yaml")
	l.kubectl("apply", "-f", "cmd/release/cluster.yaml")
	updated := l.field("ds/dockchain", ".spec")
	l.kubectl("delete", "ds/dockchain")
	l.kubectl("apply", "-f", "cmd/release/cluster.yaml")
	if fresh := l.field("ds/dockchain", ".spec"); updated != fresh {
		l.t.Errorf("the updated DaemonSet is\n%s\nwant\n%s", updated, fresh)
	}
}
