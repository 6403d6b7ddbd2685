//go:build e2e && linux

package cluster_test

import (
	"fmt"
	"os"
	"regexp"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

// TestEarlyStart follows an image from its early start to the removal of the snapshotter.
func TestEarlyStart(t *testing.T) {
	t.Parallel()
	l := newEarlyLab(t, cluster.OpenHost, cluster.MachineConfig{})
	m := l.taker
	root := l.startEarly("app", "")
	// A pod that has not asked for an early start gets no unverified layer.
	wantText(t, fmt.Sprint(m.TryWorkload(cluster.Workload{Name: "plain", Image: l.image.Ref})), "error unpacking image")
	m.StopWorkload("plain")
	l.finish()
	check(t, l.read(root, 0, earlyFiles))
	l.wantDirect(l.image, false)

	m.StopWorkload("app")
	manual, err := os.ReadFile(testenv.ModulePath("docs/clusters.md"))
	check(t, err)
	m.Run("sh", "-ec", regexp.MustCompile("snapshots=[^`]+").FindString(string(manual)))
	m.StopSnapshotter()
	m.Run("find", cluster.MountsDir, "-mindepth", "1", "-delete")
	m.StartWorkload("plain", l.image.Ref)
	check(t, l.read(rootOf(m, "plain"), 0, earlyFiles))

	m.StartSnapshotter(l.manifest)
	check(t, m.TryWorkload(earlyPod("again", l.image)))
	check(t, l.read(rootOf(m, "again"), 0, earlyFiles))
}

// Only pods with the RuntimeClass depend on the snapshotter, and that does not depend on the node.
func TestEarlyIsOptional(t *testing.T) {
	t.Parallel()
	l, manifest := newLab(t), render(t, "early.enabled=true")
	m, image := l.AddMachine(cluster.MachineConfig{}), l.push(cluster.OpenHost)
	m.StartWorkload("old", image.Ref)
	wantText(t, fmt.Sprint(m.TryWorkload(earlyPod("unconfigured", image))), `no runtime for "dockchain" is configured`)

	m.ConfigureEarly()
	m.KillContainerd()
	m.StartContainerd()
	m.StartSnapshotter(manifest)
	check(t, m.TryWorkload(earlyPod("present", image)))
	check(t, m.TryWorkload(earlyPod("pulled", l.push(cluster.OpenHost))))
	check(t, m.TryWorkload(cluster.Workload{Name: "class", Image: l.push(cluster.OpenHost).Ref, Class: true}))

	m.KillContainer("mounts")
	wantText(t, fmt.Sprint(m.TryWorkload(earlyPod("refused", image))), "snapshotter.sock")
	m.StartWorkload("plain", l.push(cluster.OpenHost).Ref)
	m.KillContainerd()
	m.StartContainerd()
	m.StartWorkload("restarted", l.push(cluster.OpenHost).Ref)
	for _, container := range []string{"old", "present", "pulled", "class"} {
		m.Run("sha256sum", rootOf(m, container)+"/file1")
	}

	m.StopSnapshotter()
	m.StartSnapshotter(manifest)
	check(t, m.TryWorkload(earlyPod("recovered", image)))
}

func TestEarlyUserNamespace(t *testing.T) {
	t.Parallel()
	l := newEarlyLab(t, cluster.OpenHost, cluster.MachineConfig{Prepare: (*cluster.Machine).AllowUserNamespaces})
	started := l.startMapped("app")
	l.speedUp()
	check(t, <-started)
	l.wantMappedFiles("app")
}

// wantMappedFiles checks the files of a container with a user namespace.
func (l earlyLab) wantMappedFiles(container string) {
	t, m := l.t, l.taker
	t.Helper()
	root := rootOf(m, container)
	got := m.Run("nsenter", "--user", fmt.Sprint("--target=", m.PID(container)), "--wd="+root,
		"sh", "-ec", "touch data/new; stat --printf '%u:%g ' pause top data/0 data/new")
	if want := "0:0 0:0 1000:2000 0:0 "; got != want {
		t.Errorf("the container sees the owners %q, want %q", got, want)
	}
	check(t, l.read(root, 0, earlyFiles))
}

// containerd's garbage collection waits for running calls of the snapshotter, and new calls wait for the collection.
func TestEarlyWaitBlocksNoOtherPod(t *testing.T) {
	t.Parallel()
	l := newEarlyLab(t, cluster.OpenHost, cluster.MachineConfig{Prepare: (*cluster.Machine).AllowUserNamespaces})
	small := l.Registry.Push(cluster.OpenHost+"/team/small:1", cluster.Layer(t, "small", nil))
	check(t, l.taker.TryWorkload(earlyPod("before", small)))
	started := l.startMapped("app")

	l.taker.StopWorkload("before")
	l.taker.RemoveImage(small.Ref)
	check(t, l.taker.TryWorkload(earlyPod("during", small)))
	l.wantIncomplete()
	l.speedUp()
	check(t, <-started)
}

func TestEarlyLogin(t *testing.T) {
	t.Parallel()
	for host, config := range map[string]cluster.MachineConfig{
		cluster.BasicHost:  {LocalPull: true},
		cluster.BearerHost: {},
	} {
		t.Run(host, func(t *testing.T) {
			t.Parallel()
			l := newEarlyLab(t, host, config)
			for login, reason := range map[string]string{"": unresolved, "puller:wrong": unauthorized} {
				pod := earlyPod("refused", l.image)
				pod.Login = login
				wantText(t, fmt.Sprint(l.taker.TryWorkload(pod)), reason)
				l.taker.StopWorkload(pod.Name)
			}
			if l.hasMounts() {
				t.Fatal("layers are mounted without an accepted login")
			}
			root := l.startEarly("app", cluster.Login)
			l.wantRefused(l.image, "puller:wrong", unauthorized, l.taker)
			l.finish()
			check(t, l.read(root, 0, earlyFiles))
			wantNoCredentials(t, l.taker)
		})
	}
}

func TestEarlyCrashes(t *testing.T) {
	t.Parallel()
	l := newEarlyLab(t, cluster.OpenHost, cluster.MachineConfig{})
	m := l.taker
	root := l.startEarly("app", "")

	reading := l.startRead(root, 56, 58)
	m.KillContainerd()
	check(t, <-reading)
	m.StartContainerd()

	reading = l.startRead(root, 48, 50)
	m.KillContainer("mounts")
	if err := <-reading; err != nil {
		wantText(t, err.Error(), "Input/output error")
	}
	m.StopSnapshotter()
	m.StartSnapshotter(l.manifest)
	check(t, l.read(root, 48, 50))
	second := l.startEarly("second", "")

	reading = l.startRead(root, 40, 42)
	m.KillContainer("node")
	m.StopPod()
	m.StartPod(l.manifest)
	check(t, <-reading)

	// The snapshotter must find containerd's new socket to store the blobs.
	m.KillContainerd()
	m.StartContainerd()
	l.finish()
	check(t, l.read(root, 0, earlyFiles))
	check(t, l.read(second, 0, earlyFiles))
}
