package main

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

const dockerHostsDir = "/etc/docker/certs.d"

// parallelRanges makes containerd download eight parts at once. It takes the size of a part.
const parallelRanges = `[plugins.'io.containerd.transfer.v1.local']
max_concurrent_downloads = 8
concurrent_layer_fetch_buffer = %d
`

// startContainerd starts a machine with today's containerd and these additional settings.
func (l *downloadLab) startContainerd(config string) *cluster.Machine {
	m := cluster.NewStandalone(l.t, l.t.TempDir(), l.place)
	m.WriteFile("/etc/resolv.conf", l.resolvConf())
	m.WriteFile(cluster.SystemCAs, l.authority())
	m.WriteFile(cluster.ConfigFile, "version = 3\n"+config)
	m.StartDaemon("containerd", "--log-level", "warn")
	awaitSuccess(m, "ctr", "version")
	l.r.logf("%s", strings.TrimSpace(m.Run("containerd", "--version")))
	return m
}

// compareWithMirror lets the machine pull one image directly, and another with a cold node as its mirror.
func (l *downloadLab) compareWithMirror(m *cluster.Machine, hostsDir string, pull func(name string, img *cloudImage)) {
	n, direct, mirrored := l.startSite(1)[0], l.push(1, largeLayer), l.push(1, largeLayer)
	l.check(l.r.warm.settle())
	pull(baseline, direct)
	m.WriteFile(hostsDir+"/"+cloudHost+"/hosts.toml",
		fmt.Sprintf("[host.'http://%s']\ncapabilities = ['pull', 'resolve']\n", n.addresses.Registry))
	l.check(l.r.warm.settle())
	pull(ours, mirrored)
	if bypassed := mirrored.toClients.Load(); bypassed > 0 {
		l.check(n.failure(fmt.Errorf("the client got %d bytes without the node", bypassed)))
	}
}

// startDocker starts a machine with today's Docker and its containerd store.
func (l *downloadLab) startDocker() *cluster.Machine {
	m := l.startContainerd("")
	m.StartDaemon("dockerd", "--containerd", containerdSocket, "--bridge", "none", "--iptables=false",
		"--ip6tables=false", "--ip-forward=false", "--feature", "containerd-snapshotter=true")
	awaitSuccess(m, "docker", "version")
	l.r.logf("%s", strings.TrimSpace(m.Run("dockerd", "--version")))
	return m
}

// docker times a pull until Docker prints "Download complete" for the layer, and until its end.
func (l *downloadLab) docker() {
	m := l.startDocker()
	const script = `docker pull "$0" | { grep -q "$1: .* complete" && date +%s%N && cat >/dev/null; }`
	l.compareWithMirror(m, dockerHostsDir, func(name string, img *cloudImage) {
		began := time.Now()
		out := m.Run("bash", "-o", "pipefail", "-c", script, img.name(), img.layer().Digest.Encoded()[:12])
		l.record("unpacked/"+name, time.Since(began).Seconds())
		downloaded, err := strconv.ParseInt(strings.TrimSpace(out), 10, 64)
		l.check(err)
		l.record(name, time.Unix(0, downloaded).Sub(began).Seconds())
	})
}

func (l *downloadLab) containerd() {
	m := l.startContainerd(fmt.Sprintf(parallelRanges, l.r.scaled(8<<20)))
	l.compareWithMirror(m, cluster.HostsDir, func(name string, img *cloudImage) {
		l.time(name, func() error {
			_, err := m.Try("ctr", "images", "pull", "--hosts-dir", cluster.HostsDir, img.name())
			return err
		})
	})
}
