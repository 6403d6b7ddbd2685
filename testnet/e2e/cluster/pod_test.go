//go:build e2e && linux

package cluster_test

import (
	"encoding/base64"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

// Parts of containerd's errors.
const (
	unauthorized = "401 Unauthorized"
	unresolved   = "failed to resolve"
)

// TestPod follows the pod of cluster.yaml from its first start to its removal, on three machines.
func TestPod(t *testing.T) {
	t.Parallel()
	l, manifest := newLab(t), cluster.Manifest(t)
	var before string // the same on all machines
	config := cluster.MachineConfig{Prepare: func(m *cluster.Machine) { before = containerdFiles(m) }}
	machines := l.site(3, config, manifest)
	first := machines[0]
	wantConfined(t, first, "node", 65534)
	wantConfined(t, first, "containerd", 0)

	l.pullFromAllRegistries(machines)
	typeManual(t, first)
	wantAccountsSeparated(t, first)

	// The second pod finds a data directory that belongs to the node's user, and serves what the first one pulled.
	image := l.push(cluster.OpenHost)
	first.StartWorkload("app", image.Ref)
	l.stopAndCompare(first, before)
	first.StartPod(manifest)
	l.AwaitSite(machines...)
	machines[1].StartWorkload("app", image.Ref)
	l.wantShared(image, 2)
	typeManual(t, first)

	for _, m := range machines {
		wantNoCredentials(t, m)
		l.stopAndCompare(m, before)
	}
	l.pull(l.push(cluster.OpenHost), "", first)
}

// pullFromAllRegistries checks that the machines share public and private images, and that private ones need a login.
func (l lab) pullFromAllRegistries(machines []*cluster.Machine) {
	l.t.Helper()
	last := len(machines) - 1
	for _, host := range []string{cluster.OpenHost, cluster.PublicHost, cluster.DockerHub} {
		image := l.push(host)
		l.pull(image, "", machines...)
		l.wantDirect(image, false)
		l.wantShared(image, len(machines))
	}
	for _, host := range []string{cluster.BasicHost, cluster.BearerHost} {
		image := l.push(host)
		l.pull(image, cluster.Login, machines[:last]...)
		l.wantRefused(image, "", unresolved, machines[last-1:]...)
		l.wantRefused(image, "puller:wrong", unauthorized, machines[last-1:]...)
		l.pull(image, cluster.Login, machines[last])
		l.wantDirect(image, false)
		l.wantShared(image, len(machines))
	}
}

// wantConfined checks that the kernel applies the manifest's restrictions to a container.
func wantConfined(t *testing.T, m *cluster.Machine, container string, uid int) {
	t.Helper()
	proc := fmt.Sprint("/proc/", m.PID(container))
	wantText(t, m.ReadFile(proc+"/status"),
		fmt.Sprintf("Uid:\t%d\t", uid), "CapBnd:\t0000000000000000", "NoNewPrivs:\t1", "Seccomp:\t2")
	wantText(t, m.ReadFile(proc+"/mounts"), " / overlay ro,")
}

// wantAccountsSeparated checks that a pod with the host's network gets no more than any account by sharing the node's
// user id, and that probes still work.
func wantAccountsSeparated(t *testing.T, m *cluster.Machine) {
	t.Helper()
	get := func(user, path string) string {
		return m.Run("setpriv", "--reuid", user, "bash", "-c",
			`exec 3<>/dev/tcp/127.0.0.1/5000 && printf 'GET %s HTTP/1.0\r\nHost: localhost\r\n\r\n' "$0" >&3 && cat <&3`, path)
	}
	wantText(t, get("0", "/v2/_catalog"), "200 OK")
	wantText(t, get("65534", "/v2/_catalog"), "403 Forbidden", "user 65534")
	wantText(t, get("65534", "/dockchain/ready"), "200 OK")
}

// typeManual runs every command that the manual runs in the pod.
func typeManual(t *testing.T, m *cluster.Machine) {
	t.Helper()
	manual, err := os.ReadFile(testenv.ModulePath("docs/clusters.md"))
	check(t, err)
	commands := regexp.MustCompile(`kubectl .* exec .* -- /dockchain ([^#\n]+)`)
	var output strings.Builder
	for _, match := range commands.FindAllStringSubmatch(string(manual), -1) {
		fmt.Fprintf(&output, "$ %s\n%s", match[1], m.Dockchain(strings.Fields(match[1])...))
	}
	wantText(t, output.String(), "m2", "m3", cluster.OpenHost, cluster.BearerHost)
}

// wantNoCredentials searches the pod's logs and files for the login and for tokens.
func wantNoCredentials(t *testing.T, m *cluster.Machine) {
	t.Helper()
	_, password, _ := strings.Cut(cluster.Login, ":")
	found := m.Run("sh", "-c", `grep -rlF "$@" || [ $? = 1 ]`, "sh",
		"-e", password, "-e", base64.RawStdEncoding.EncodeToString([]byte(cluster.Login)), "-e", cluster.TokenPrefix,
		"/var/log/pods", "/var/lib/kubelet/pods", cluster.DataDir)
	if found != "" {
		t.Errorf("%s has credentials in:\n%s", m.Name, found)
	}
}
