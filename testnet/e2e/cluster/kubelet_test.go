//go:build e2e && linux && kubernetes

package cluster_test

import (
	"encoding/base64"
	"fmt"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

func TestKubeletPod(t *testing.T) {
	t.Parallel()
	testPod(t, cluster.MachineConfig{Kubelet: testenv.KubernetesTool(t, "kubelet")})
}

// The kubelet's own login reaches the node, and its liveness probe replaces a node that hangs.
func TestKubeletProbe(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	m := l.AddMachine(cluster.MachineConfig{
		Kubelet: testenv.KubernetesTool(t, "kubelet"),
		Prepare: func(m *cluster.Machine) {
			m.WriteFile("/var/lib/kubelet/config.json", fmt.Sprintf(`{"auths": {%q: {"auth": %q}}}`,
				cluster.BearerHost, base64.StdEncoding.EncodeToString([]byte(cluster.Login))))
		},
	})
	m.StartPod(cluster.Manifest(t))

	hung := fmt.Sprint("/proc/", m.PID("node"))
	signal(m, "node", "STOP")
	awaitLog(m, "the node does not answer")
	m.StartWorkload("during", l.push(cluster.BearerHost).Ref)
	m.Await("the kubelet to kill the node", func() bool { return !m.Exists(hung) })
	awaitLog(m, "containerd asks the node")

	image := l.push(cluster.BearerHost)
	m.StartWorkload("after", image.Ref)
	l.wantDirect(image, false)
}
