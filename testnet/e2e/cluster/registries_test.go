//go:build e2e && linux

package cluster_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

func TestExceptions(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	m := l.AddMachine(cluster.MachineConfig{})
	before := containerdFiles(m)
	m.StartPod(render(t, "except={"+cluster.OpenHost+","+cluster.DockerHub+"}"))
	for _, host := range []string{cluster.OpenHost, cluster.DockerHub, cluster.PublicHost} {
		image := l.push(host)
		l.pull(image, "", m)
		l.wantDirect(image, host != cluster.PublicHost)
	}
	l.stopAndCompare(m, before)
}

func TestEarlierMirror(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	var before string
	m := l.site(2, cluster.MachineConfig{Prepare: func(m *cluster.Machine) {
		m.WriteFile(cluster.HostsDir+"/"+cluster.PublicHost+"/hosts.toml",
			`[host."https://`+cluster.MirrorHost+`"]`+"\n"+`capabilities = ["pull", "resolve"]`+"\n")
		before = containerdFiles(m)
	}}, cluster.Manifest(t))

	image := l.push(cluster.PublicHost)
	l.pull(image, "", m...)
	l.wantDirect(image, false)
	l.wantShared(image, len(m))
	for _, r := range l.Registry.LayerRequests(image) {
		if r.Host != cluster.MirrorHost {
			t.Errorf("a request bypassed the mirror: %s", r)
		}
	}
	l.stopAndCompare(m[0], before)
}

// In the other tests, the registries' CA is in the system's trust store. Here only containerd's files have it.
func TestContainerdCA(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	m := l.AddMachine(cluster.MachineConfig{Prepare: func(m *cluster.Machine) {
		m.WriteFile(cluster.SystemCAs, "")
		m.WriteFile("/etc/containerd/team.pem", l.Registry.CA())
		m.WriteFile(cluster.HostsDir+"/_default/hosts.toml", `ca = "/etc/containerd/team.pem"`)
		m.WriteFile(cluster.HostsDir+"/"+cluster.BearerHost+"/ca.crt", l.Registry.CA()) // Docker's layout
	}})
	before := containerdFiles(m)
	m.StartPod(cluster.Manifest(t))
	for _, host := range []string{cluster.OpenHost, cluster.PublicHost, cluster.BearerHost} {
		image := l.push(host)
		l.pull(image, cluster.Login, m)
		l.wantDirect(image, false)
	}
	l.stopAndCompare(m, before)
}

func TestNoClusterDNS(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	old := l.site(1, cluster.MachineConfig{}, cluster.Manifest(t))[0]
	l.ClusterDNS.SetSilent(true)
	fresh := l.AddMachine(cluster.MachineConfig{})
	fresh.StartPod(cluster.Manifest(t))
	for _, host := range []string{cluster.PublicHost, cluster.BearerHost} {
		image := l.push(host)
		l.pull(image, cluster.Login, fresh)
		l.wantDirect(image, false)
	}
	l.ClusterDNS.SetSilent(false)
	l.AwaitSite(old, fresh)
}

func TestStrict(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	strict := render(t, "strict=true", "trust.keys.ci[0]="+publicKey(t),
		"trust.rules[0].images="+cluster.OpenHost+"/*", "trust.rules[0].signatures=1", "trust.rules[0].of={ci}")
	m := l.AddMachine(cluster.MachineConfig{})
	before, unsigned := containerdFiles(m), l.push(cluster.OpenHost)
	for range 2 {
		m.StartPod(strict)
		l.wantRefused(unsigned, "", "403 Forbidden", m)
		for _, host := range []string{cluster.PublicHost, cluster.BasicHost, cluster.BearerHost} {
			l.pull(l.push(host), cluster.Login, m)
		}
		m.StopPod() // no API server says that the DaemonSet is gone, so this counts as an update
		l.wantRefused(unsigned, "", "connection refused", m)
	}

	m.StartPod(cluster.Manifest(t))
	l.pull(unsigned, "", m)
	l.wantDirect(unsigned, false)
	l.stopAndCompare(m, before)
}

func publicKey(t *testing.T) string {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check(t, err)
	der, err := x509.MarshalPKIXPublicKey(key.Public())
	check(t, err)
	return string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))
}
