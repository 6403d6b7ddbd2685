//go:build e2e && linux

package cluster_test

import (
	"strconv"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

// eachPuller runs a test with both of containerd's implementations of a pull.
func eachPuller(t *testing.T, test func(*testing.T, cluster.MachineConfig)) {
	for name, local := range map[string]bool{"transfer": false, "local": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, cluster.MachineConfig{LocalPull: local})
		})
	}
}

// stallPull starts pulls, and returns while they all wait in the middle of the first layer. The first machine gets
// that layer from the registry. The returned function waits for their success.
func (l lab) stallPull(image cluster.Image, login string, machines ...*cluster.Machine) (*cluster.Stall, func()) {
	l.t.Helper()
	stall := l.Registry.Stall(image.Layers[0], layerSize/2)
	var waits []func()
	for _, m := range machines {
		waits = append(waits, l.pullPart(image, login, m, layerSize+layerSize/4))
	}
	machines[0].Await("the middle of the layer", stall.Reached)
	return stall, func() {
		l.t.Helper()
		for _, wait := range waits {
			wait()
		}
	}
}

// pullPart is startPull, but returns only once the machine has received the given number of bytes.
func (l lab) pullPart(image cluster.Image, login string, m *cluster.Machine, bytes int) (wait func()) {
	l.t.Helper()
	received := func() int {
		n, err := strconv.Atoi(strings.TrimSpace(m.ReadFile("/sys/class/net/eth0/statistics/rx_bytes")))
		check(l.t, err)
		return n
	}
	before := received()
	wait = l.startPull(image, login, m)
	m.Await("a part of "+image.Ref, func() bool { return received()-before > bytes })
	return wait
}

func TestOutage(t *testing.T) {
	t.Parallel()
	states := map[string]cluster.State{"down": cluster.Down, "503": cluster.Unavailable, "silent": cluster.Silent}
	for name, state := range states {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t)
			m := l.site(2, cluster.MachineConfig{}, cluster.Manifest(t))
			public, private := l.push(cluster.PublicHost), l.push(cluster.BasicHost)
			l.pull(public, "", m[0])
			l.pull(private, cluster.Login, m[0])

			l.Registry.SetState(state)
			m[1].StartWorkload("app", public.Ref)
			l.pull(private, cluster.Login, m[0])
			if state != cluster.Silent { // each refusal would wait for containerd's timeout
				l.wantRefused(private, "", unresolved, m...)
				l.wantRefused(private, "puller:wrong", unresolved, m...)
			}

			l.Registry.SetState(cluster.Up)
			l.pull(private, cluster.Login, m[1])
			l.pull(l.push(cluster.PublicHost), "", m...)
		})
	}
}

func TestNodeKilled(t *testing.T) {
	t.Parallel()
	eachPuller(t, func(t *testing.T, config cluster.MachineConfig) {
		l, manifest := newLab(t), cluster.Manifest(t)
		m := l.site(2, config, manifest)
		for _, host := range []string{cluster.OpenHost, cluster.BearerHost} {
			image := l.push(host)
			stall, wait := l.stallPull(image, cluster.Login, m...)
			signal(m[0], "node", "KILL")
			awaitLog(m[0], "the node does not answer")
			stall.Resume()
			wait()
			l.wantDirect(image, true)

			m[0].StopPod()
			m[0].StartPod(manifest)
			l.AwaitSite(m...)
		}
	})
}

func TestNodeHangs(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	m := l.site(2, cluster.MachineConfig{}, cluster.Manifest(t))
	image := l.push(cluster.OpenHost)
	l.pull(image, "", m[0])
	signal(m[0], "node", "STOP")
	l.pull(image, "", m[1])
	awaitLog(m[0], "the node does not answer")
	l.pull(l.push(cluster.OpenHost), "", m...)

	signal(m[0], "node", "CONT")
	awaitLog(m[0], "containerd asks the node")
	image = l.push(cluster.OpenHost)
	l.pull(image, "", m[0])
	l.wantDirect(image, false)
}

// A killed sidecar leaves its lines in hosts.toml. Pulls still work, and the next pod takes the lines over.
func TestPodKilled(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	m := l.AddMachine(cluster.MachineConfig{})
	before := containerdFiles(m)
	m.StartPod(cluster.Manifest(t))
	signal(m, "containerd", "KILL")
	signal(m, "node", "KILL")
	l.pull(l.push(cluster.BearerHost), cluster.Login, m)
	l.pull(l.push(cluster.DockerHub), "", m)
	m.StopPod()
	m.StartPod(cluster.Manifest(t))
	l.stopAndCompare(m, before)
}

// The connection breaks too, so that the rest of the layer needs a new token.
func TestTokenExpires(t *testing.T) {
	t.Parallel()
	eachPuller(t, func(t *testing.T, config cluster.MachineConfig) {
		l := newLab(t)
		m := l.site(2, config, cluster.Manifest(t))
		for _, host := range []string{cluster.BearerHost, cluster.PublicHost} {
			stall, wait := l.stallPull(l.push(host), cluster.Login, m...)
			l.Registry.ExpireTokens()
			stall.Cut()
			wait()
		}
	})
}

func TestLoginWithdrawn(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	m := l.site(2, cluster.MachineConfig{}, cluster.Manifest(t))
	images := []cluster.Image{l.push(cluster.BasicHost), l.push(cluster.BearerHost)}
	for _, image := range images {
		l.pull(image, cluster.Login, m[0])
		l.wantDirect(image, false)
	}
	l.Registry.WithdrawLogin()
	for _, image := range images {
		l.wantRefused(image, cluster.Login, unauthorized, m...)
	}
	l.Registry.SetState(cluster.Down) // an outage must not bring the login back
	for _, image := range images {
		l.wantRefused(image, cluster.Login, unresolved, m...)
	}
}

// Each pod is replaced while all machines are in the middle of a layer.
func TestRollingUpdate(t *testing.T) {
	t.Parallel()
	l, next := newLab(t), render(t, "quota=10GB")
	m := l.site(3, cluster.MachineConfig{}, cluster.Manifest(t))
	for i, host := range []string{cluster.OpenHost, cluster.BasicHost, cluster.BearerHost} {
		stall, wait := l.stallPull(l.push(host), cluster.Login, m...)
		m[i].StopPod()
		waitBetween := l.startPull(l.push(host), cluster.Login, m...)
		m[i].StartPod(next)
		stall.Resume()
		wait()
		waitBetween()
	}
	l.AwaitSite(m...)
	image := l.push(cluster.OpenHost)
	l.pull(image, "", m...)
	l.wantShared(image, len(m))
}

// containerd deletes the only copy of a layer while the node sends it to a member.
func TestCollected(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	m := l.site(2, cluster.MachineConfig{}, render(t, dropSoon))
	image, unsent := l.push(cluster.OpenHost), l.push(cluster.OpenHost)
	for _, image := range []cluster.Image{image, unsent} {
		l.pull(image, "", m[0])
		l.awaitNoLayers(image, m[0], cluster.DataDir)
	}

	m[0].Run("tc", "qdisc", "add", "dev", "eth0", "root", "tbf", "rate", "4mbit", "burst", "64k", "latency", "100ms")
	wait := l.pullPart(image, "", m[1], 256<<10)
	l.remove(image, m[0])
	m[0].Run("tc", "qdisc", "delete", "dev", "eth0", "root")
	wait()
	l.wantDirect(image, false)

	l.remove(unsent, m[0])
	l.pull(unsent, "", m...)
	l.wantDirect(unsent, false)
}

// Only the node's disk is full. With containerd's, a pull would also fail without the node.
func TestFullDisk(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	m := l.site(2, cluster.MachineConfig{Prepare: func(m *cluster.Machine) {
		m.Run("mount", "--mkdir", "-t", "tmpfs", "-o", "size=8g,mode=755", "tmpfs", cluster.DataDir)
	}}, cluster.Manifest(t))

	stall, wait := l.stallPull(l.push(cluster.OpenHost), "", m...)
	m[0].Await("the disk to shrink to its content", func() bool {
		const shrink = `mount -o "remount,size=$(($(df --output=used "$0" | tail -1)))k" "$0"`
		_, err := m[0].Try("sh", "-c", shrink, cluster.DataDir)
		return err == nil
	})
	stall.Resume()
	wait()
	l.pull(l.push(cluster.OpenHost), "", m...)
	l.pull(l.push(cluster.BearerHost), cluster.Login, m...)

	m[0].Run("mount", "-o", "remount,size=8g", cluster.DataDir)
	m[0].Await("the node to cache again", func() bool {
		image := l.push(cluster.OpenHost)
		l.pull(image, "", m[0])
		return layersIn(image, m[0], cluster.DataDir) > 0
	})
}
