//go:build e2e

package network

import (
	"archive/tar"
	"bytes"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/tool"
	"github.com/dockchains/dockchain/testnet/netns"
)

// inner has a job pull with a Docker Engine that runs in a container, as in GitLab's docker:dind: it knows the
// node by --registry-mirror alone.
func (l *serveLab) inner(t *testing.T, p *netns.Place, digest string) {
	outer := tool.StartEngine(t, p.WithinNet(), "none", "{}")
	var empty bytes.Buffer
	w := tar.NewWriter(&empty)
	for _, dir := range []string{"etc/", "usr/", "tmp/", "run/", "var/lib/docker/"} {
		if err := w.WriteHeader(&tar.Header{Name: dir, Typeflag: tar.TypeDir, Mode: 0o777}); err != nil {
			t.Fatal(err)
		}
	}
	for _, link := range []string{"bin", "sbin", "lib", "lib64"} {
		if err := w.WriteHeader(&tar.Header{Name: link, Typeflag: tar.TypeSymlink, Linkname: "usr/" + link}); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	outer.Must("import", l.file("empty.tar", empty.String()), "dind")
	node := "http://" + l.at.Inside.String() + ":5005"
	job := `echo {} > /tmp/daemon.json
dockerd --config-file=/tmp/daemon.json --registry-mirror=` + node + ` --storage-driver=vfs --bridge=none --iptables=false --ip6tables=false >/tmp/log 2>&1 &
for i in $(seq 100); do docker version >/dev/null 2>&1 && break; sleep 0.2; done
docker pull library/app:1 || { cat /tmp/log; exit 1; }`
	out := outer.Must("run", "--rm", "--cap-add", "SYS_ADMIN", "--cap-add", "NET_ADMIN", "--security-opt", "seccomp=unconfined", "--security-opt", "systempaths=unconfined", "--network", "host", "--tmpfs", "/var/lib/docker", "-v", "/usr:/usr:ro", "-v", "/etc:/etc:ro",
		"-e", "PATH=/usr/bin:/usr/sbin", "-e", "DOCKER_HOST=unix:///var/run/docker.sock", "dind", "/bin/sh", "-c", job)
	if !strings.Contains(out, digest) {
		t.Errorf("docker in docker says %s", out)
	}
}
