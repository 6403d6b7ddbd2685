//go:build e2e && linux && kubernetes

package cluster_test

import (
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

// TestKubernetesEarlyUpgrade upgrades the last release without the differ.
func TestKubernetesEarlyUpgrade(t *testing.T) {
	const commit = "6e7a6d8"
	testenv.Root(t)
	dir, released := filepath.Join(programs, commit), cluster.OpenHost+"/dockchain:"+commit
	if *prebuilt == "" {
		cluster.BuildRelease(t, dir, commit)
	}
	l := newKubeLab(t)
	m := l.join(cluster.MachineConfig{})
	m.InstallSystemctl()
	l.upload(dir, released)
	l.kubectl("label", "namespace", "default", earlyLabel+"=true")
	runAfterRestart := func(n int, pod string) cluster.Image {
		m.Await("containerd to restart", func() bool { return restarts(m) == n })
		awaitConfigurer(m, "containerd is configured")
		// awaitRollout allows no retries, but containerd fails a container that is starting while it restarts.
		l.kubectl("rollout", "status", "daemonsets")
		image := l.push(cluster.OpenHost)
		l.runPod(pod, m, image, "")
		return image
	}

	l.helm("install", "dockchain", filepath.Join(dir, chartDir), "--create-namespace", "--set=image="+released, earlyMode)
	unpacked := runAfterRestart(1, "before")

	l.install("--reuse-values")
	runAfterRestart(2, "upgraded")
	if completeLayers(m) == 0 {
		t.Error("the upgraded machine has mounted no layer")
	}
	l.runPod("unpacked", m, unpacked, "")
	for _, container := range []string{"before", "upgraded", "unpacked"} {
		m.Run("sha256sum", rootOf(m, container)+"/file1")
	}
}
