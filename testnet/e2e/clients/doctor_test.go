//go:build e2e

package clients

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/cmd/dockchain/doctor"
	"github.com/dockchains/dockchain/internal/testenv/testcert"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// doctorLab is a machine with the node of the user ann. Clients can get docker.io's images only from that node.
type doctorLab struct {
	t     *testing.T
	shell tool.Client
}

func (l doctorLab) sudo(line string) string {
	l.t.Helper()
	return l.shell.Must("export SUDO_USER=ann; " + strings.ReplaceAll(line, "sudo ", ""))
}

func (l doctorLab) asAnn(line string) string {
	l.t.Helper()
	return l.shell.Must(`cd /home/ann; setpriv --reuid ann --regid ann --clear-groups env -i HOME=$PWD PATH=$PATH sh -ec "$0"`, line)
}

// verdict returns the doctor's line about a client, after checking it against a real pull.
func (l doctorLab) verdict(client string) doctor.Line {
	l.t.Helper()
	var lines []doctor.Line
	if err := json.Unmarshal([]byte(l.sudo("dockchain doctor -o json 2>/dev/null || true")), &lines); err != nil {
		l.t.Fatal(err)
	}
	lines = slices.DeleteFunc(lines, func(line doctor.Line) bool {
		return line.Check != "setup" && line.Check != "mirror" || !strings.HasPrefix(line.Text, client)
	})
	out, err := l.shell.Try(map[string]string{
		"docker":     "docker pull",
		"containerd": "ctr content fetch --hosts-dir /etc/containerd/certs.d",
		"podman":     "podman --storage-driver vfs --cgroup-manager cgroupfs --events-backend none pull",
	}[client] + " docker.io/org/app:1")
	if len(lines) != 1 || (lines[0].State == doctor.OK) != (err == nil) {
		l.t.Fatalf("doctor says %+v, but %s says %v: %s", lines, client, err, out)
	}
	l.t.Logf("%+v", lines[0])
	return lines[0]
}

// repair checks that a client fails for the given cause, and that the printed fix helps.
func (l doctorLab) repair(client, cause string) {
	l.t.Helper()
	line := l.verdict(client)
	fixture.WantWords(l.t, client, line.Cause, cause)
	command, then, _ := strings.Cut(line.Mend, "; then ")
	if out := l.sudo(command); strings.Contains(then, "reload") && strings.Contains(out, "SIGHUP to dockerd") {
		l.sudo(`mirrors() { docker info -f '{{.RegistryConfig.Mirrors}}'; }; old=$(mirrors)
			kill -HUP $(cat /run/docker.pid); while [ "$(mirrors)" = "$old" ]; do sleep 0.1; done`)
	}
	l.wantOK(client)
}

func (l doctorLab) wantOK(clients ...string) {
	l.t.Helper()
	for _, client := range clients {
		if line := l.verdict(client); line.State != doctor.OK {
			l.t.Fatalf("%+v", line)
		}
	}
}

// "sudo dockchain doctor" examines the user's node, agrees with real clients, and prints fixes that work.
func TestDoctorAgreesWithClients(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	hub, ctr := fixture.NewOrigin(t), tool.StartContainerd(t, nil)
	hub.Push(fixture.UnpackableImage(t), "1")
	l := doctorLab{t, tool.New(t, "sh", "-ec")}
	l.shell.Env = []string{"PATH=/home/ann:" + os.Getenv("PATH"), "CONTAINERD_ADDRESS=" + ctr.Args[len(ctr.Args)-1]}
	l.sudo("useradd -m ann; install -o ann " + fixture.Program(t) + " /home/ann/dockchain")
	l.asAnn(fmt.Sprintf(`mkdir -p .config/dockchain
		echo 'upstream.instead = { "docker.io" = %q }' > .config/dockchain/config.toml
		dockchain run --detach --work=-1 --find-peers=false --mdns=off --mirror 127.0.0.1:5005`, hub.Host))
	tool.Docker(t)
	l.repair("docker", "registry-mirrors")
	l.sudo("dockchain setup containerd; dockchain setup podman")
	l.wantOK("containerd", "podman")

	cert, key := testcert.Write(t, "/home", "localhost", -1, 90)
	l.asAnn("dockchain config set registry_cert=" + cert + " registry_key=" + key + "; dockchain restart")
	l.repair("docker", "speaks TLS")
	l.repair("containerd", "speaks TLS")
	l.wantOK("podman")
	l.sudo("sed -i /insecure/d /etc/containers/registries.conf.d/50-dockchain.conf")
	l.repair("podman", "unknown authority")

	testcert.Write(t, "/home", "localhost", -90, -1)
	fixture.WantWords(t, "restart", l.asAnn("dockchain restart"), "registry_cert has expired")
	fixture.WantWords(t, "containerd", l.verdict("containerd").Cause, "expired")
	l.verdict("docker") // the classic image store verifies nothing on loopback

	l.asAnn("dockchain config unset registry_cert registry_key; dockchain restart")
	for _, client := range []string{"docker", "containerd", "podman"} {
		l.repair(client, "speaks plain HTTP")
	}

	l.asAnn("dockchain stop; dockchain config set storage.quota=50 api_cert=" + cert + " api_key=" + key)
	fixture.WantWords(t, "doctor", l.asAnn("! dockchain doctor"), "api_cert has expired", "quota is too small")
	asRoot := l.sudo("! dockchain doctor")
	fixture.WantWords(t, "sudo doctor", asRoot, "api_cert has expired")
	if strings.Contains(asRoot, "cannot check the database") {
		t.Errorf("root does not open the database as its owner: %s", asRoot)
	}
	fixture.WantWords(t, "run", l.asAnn("dockchain run -d --find-peers=false --mdns=off; dockchain stop"), "has expired")
	if files := l.sudo("find /home/ann ! -user ann; test ! -e ~/.local/share/dockchain"); files != "" {
		t.Errorf("root left %s", files)
	}
}
