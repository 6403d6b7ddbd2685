//go:build e2e && linux && kubernetes

package cluster_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

const (
	// firstChart is the commit of the first release with a chart.
	firstChart    = "76728a5"
	releasedImage = cluster.OpenHost + "/dockchain:" + firstChart

	strictMode    = "--set=strict=true"
	wrongTag      = cluster.NodeImage + "-typo"
	wrongRegistry = "typo." + cluster.NodeImage
)

// TestKubernetesUpgrades changes and removes installations, also by mistake. Each step ends without an installation.
func TestKubernetesUpgrades(t *testing.T) {
	testenv.Root(t)
	if *prebuilt == "" {
		cluster.BuildRelease(t, filepath.Join(programs, firstChart), firstChart)
	}
	l := newKubeLab(t)
	for range 2 {
		l.join(cluster.MachineConfig{})
	}
	l.upload(filepath.Join(programs, firstChart), releasedImage)
	l.step("from the release", upgradeDuringPulls)
	l.step("from the strict release", upgradeStrictRelease)
	l.step("mistyped image", correctMistypedImage)
	l.step("uninstall without a healthy pod", uninstallBrokenPods)
	l.step("namespace deleted", deleteNamespace)
	l.step("template applied twice", applyTemplateTwice)
}

// upload pushes the image of dockchain that was built in dir.
func (l *kubeLab) upload(dir, ref string) {
	l.t.Helper()
	l.kube.Control.Run("skopeo", "copy", "--all", "oci:"+dir+"/image", "docker://"+ref)
}

func (l *kubeLab) installRelease(args ...string) {
	l.t.Helper()
	chart := filepath.Join(programs, firstChart, chartDir)
	l.helm(append([]string{
		"install", "dockchain", chart, "--create-namespace", "--set=image=" + releasedImage,
	}, args...)...)
	l.awaitRollout()
}

func (l *kubeLab) uninstall() {
	l.t.Helper()
	l.helm("uninstall", "dockchain")
	l.wantRestored(l.machines...)
}

func upgradeDuringPulls(l *kubeLab) {
	l.installRelease("--set=quota=5GB")
	secret, image := l.secret(), l.push(cluster.BearerHost)
	stall, wait := l.stallPull(image, cluster.Login, l.machines...)
	l.install("--reset-then-reuse-values")
	l.awaitRollout()
	stall.Resume()
	wait()
	l.wantSecret(secret)
	wantText(l.t, l.field("cm/config", ".data"), "5GB")
	l.wantPullsShared(cluster.OpenHost)

	l.helm("rollback", "dockchain")
	l.awaitRollout()
	l.wantSecret(secret)
	l.wantPullsShared(cluster.OpenHost)
	l.uninstall()
}

func upgradeStrictRelease(l *kubeLab) {
	const next = cluster.OpenHost + "/dockchain:next"
	l.upload(programs, next)
	l.installRelease(strictMode)
	l.install("--reuse-values", "--set=image="+next)
	l.awaitRollout()
	l.wantPullsShared(cluster.OpenHost)

	l.mistype(wrongRegistry)
	l.helm("rollback", "dockchain")
	l.awaitRollout()
	l.uninstall()
}

// mistype upgrades a strict installation to an image that does not exist, and waits until no machine has a node.
func (l *kubeLab) mistype(image string) {
	l.t.Helper()
	l.install(strictMode, "--set=image="+image, "--set=updateStrategy.rollingUpdate.maxUnavailable=100%")
	for _, m := range l.machines {
		m.Await("the pull of "+image+" to fail", func() bool {
			return slices.ContainsFunc(l.podOn(m).Containers(), func(c cluster.ContainerStatus) bool {
				return c.Image == image && strings.Contains(c.State.Waiting.Reason, "ImagePull")
			})
		})
	}
	l.wantRefused(l.push(cluster.PublicHost), "", "connection refused", l.machines...) // strict mode outlasts the pod
}

func correctMistypedImage(l *kubeLab) {
	const corrected = cluster.OpenHost + "/dockchain:corrected" // no machine has this name yet
	l.upload(programs, corrected)
	l.install(strictMode)
	l.awaitRollout()

	l.mistype(wrongTag)
	l.helm("rollback", "dockchain")
	l.awaitRollout()

	l.mistype(wrongRegistry)
	l.install(strictMode, "--set=image="+corrected)
	l.awaitRollout()
	l.wantPullsShared(cluster.OpenHost) // its exception has ended
	l.uninstall()
}

func uninstallBrokenPods(l *kubeLab) {
	l.install(strictMode)
	l.awaitRollout()
	l.mistype(wrongTag)
	l.mistype(wrongRegistry)
	l.uninstall()
}

func deleteNamespace(l *kubeLab) {
	l.install(strictMode)
	l.awaitRollout()
	l.kubectl("delete", "namespace", "dockchain")
	l.wantRestored(l.machines...)
}

// Argo CD renders the chart like this, without looking at the cluster.
func applyTemplateTwice(l *kubeLab) {
	template := fmt.Sprintf("helm template dockchain %s -n dockchain --set image=%s", chartDir, cluster.NodeImage)
	l.shell(template + " | kubectl apply -f -")
	l.awaitRollout()
	secret := l.secret()

	l.shell(template + " | kubectl apply -f -")
	l.kubectl("delete", "jobs", "--all")
	l.shell(template + " | kubectl apply -f -")
	l.kubectl("wait", "jobs", "--all", "--for=condition=Complete", "--timeout=3m")
	l.kubectl("delete", "pod", l.podOn(l.machines[0]).Metadata.Name)
	l.awaitRollout()
	l.wantSecret(secret)
	l.wantPullsShared(cluster.OpenHost)

	l.shell(template + " | kubectl delete -f -")
	l.wantRestored(l.machines...)
}

// TestKubernetesPruning deletes the rendered objects of a strict chart, as a GitOps tool does.
func TestKubernetesPruning(t *testing.T) {
	l := newKubeLab(t)
	l.join(cluster.MachineConfig{})
	l.step("account first", func(l *kubeLab) { l.prune("sa/dockchain", "dockchain-guard", "dockchain") })
	l.step("role first", func(l *kubeLab) { l.prune("role/dockchain", "dockchain", "dockchain-guard") })
}

// prune applies a strict chart. It deletes an object that the pods' rights depend on, and then both DaemonSets.
func (l *kubeLab) prune(rights, first, last string) {
	l.t.Helper()
	l.shell(fmt.Sprintf("helm template dockchain %s -n dockchain --set image=%s %s | kubectl apply -f -",
		chartDir, cluster.NodeImage, strictMode))
	l.awaitRollout()
	l.kubectl("delete", rights)
	l.kubectl("delete", "ds/"+first, "--cascade=foreground")
	for _, m := range l.machines {
		if containerdFiles(m) == l.before[m.Name] {
			l.t.Errorf("a refusal has ended strict mode on %s, although %s still runs", m.Name, last)
		}
	}
	l.kubectl("delete", "ds/"+last)
	l.wantRestored(l.machines...)
}
