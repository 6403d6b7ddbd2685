//go:build e2e && linux && kubernetes

package cluster_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

// A private image outlives both the machine that pulled it and its registry.
func TestKubernetesOutage(t *testing.T) {
	l := newKubeLab(t)
	first, second := l.join(cluster.MachineConfig{}), l.join(cluster.MachineConfig{})
	l.install("--set=copies=2", "--set=openInOutage={"+cluster.BearerHost+"/team/*}")
	l.awaitRollout()
	l.kubectl("create", "secret", "generic", "login", "--namespace=default", "--type=kubernetes.io/dockerconfigjson",
		"--from-literal=.dockerconfigjson="+dockerConfig(cluster.BearerHost))
	private := l.push(cluster.BearerHost)
	l.runPod("before", first, private, pullSecret)
	second.Await("the image to be safe", func() bool {
		out, _ := second.Try("cri", "exec", "node", "/dockchain", "status", "--outage", "-o", "json") // "" until it is
		var forecast api.Forecast
		return json.Unmarshal([]byte(out), &forecast) == nil && slices.Contains(forecast.Safe, private.Ref)
	})
	l.wantRefused(private, "", unresolved, second)

	first.Run("ip", "link", "set", "group", "default", "down")
	l.kubectl("delete", "node", first.Name)
	third := l.join(cluster.MachineConfig{}) // its pod's image comes from the same server
	third.Await("containerd to ask the node", func() bool {
		log, _ := third.Try("cri", "logs", "containerd") // "" until it has started
		return strings.Contains(log, "containerd asks the node")
	})
	l.Registry.SetState(cluster.Down)
	l.runPod("after", third, private, pullSecret)

	l.Registry.SetState(cluster.Up)
	l.wantRefused(private, "", unresolved, second)
}
