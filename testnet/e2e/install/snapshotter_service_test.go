//go:build e2e

package install

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

const (
	aliceCommand = "dockchain --home /root/alice "
	aliceImage   = "localhost:5000/alice/app:1"
	earlyDoctor  = "dockchain doctor | grep -A2 early"
	// onlyTarsMounted succeeds if there are complete layers, and no others are mounted.
	onlyTarsMounted = "ls " + tars + " && [ $(grep -c ' erofs ' /proc/mounts) = $(ls " + tars + " | wc -l) ]"
	tars            = "/var/lib/dockchain-mounts/containerd/snapshots/*/layer.tar"
)

// TestSnapshotterService sets up early starts for current Docker, containerd and podman under systemd, and undoes them.
func TestSnapshotterService(t *testing.T) {
	t.Parallel()
	if !sandbox.Enter(t, sandbox.Sid) {
		return
	}
	files := testenv.ModulePath("cmd/release/files")
	s := newSystemdSandbox(t)
	s.run("cp " + fixture.Program(t) + " /usr/bin/dockchain; cd " + files + `; cp *.service /usr/lib/systemd/system
		mkdir -p /etc/dockchain /etc/docker; echo 'early_holders = 1' >/etc/dockchain/config.toml; sh postinstall.sh configure`)
	s.startNode("alice")
	s.run(aliceCommand + "publish oci:" + earlyImage(t, "one").Lay(t).Dir + " --as me/app:1")
	s.run("dockchain alias add alice $(" + aliceCommand + "author show -o name)")

	s.fails("dockchain setup docker --early --yes", "classic image store")
	s.run(`echo '{"features": {"containerd-snapshotter": true}, "exec-opts": ["native.cgroupdriver=cgroupfs"],
		"bridge": "none", "ip-forward": false}' >/etc/docker/daemon.json; cp -a /etc/docker /etc/containerd /root
		systemctl reset-failed; systemctl restart docker
		tar c /etc/hosts | docker import - old; docker create --name older old /none`)
	s.run("dockchain setup docker --strict")
	s.fails("dockchain setup docker --early --yes", "exclude each other")
	s.run("dockchain setup docker --undo; dockchain setup podman --early")
	s.fails("dockchain setup docker --early", "hides them", "COPY --link", "--yes")
	s.run("dockchain setup docker --early --yes", "its own code", "dockchain-mounts is running")
	s.fails("dockchain setup docker --strict", "exclude each other")
	s.run("dockchain setup podman --undo")
	s.dockerReads(3)
	s.run(earlyDoctor, "docker ran a test container", "docker starts images early")
	s.fails("dockchain setup docker --undo", "still downloading")

	name, content := earlyFile(20)
	s.run("echo "+name+" | docker run --rm -i -q --network host "+aliceImage+" >/root/read & "+
		"until docker ps | grep -q Up; do sleep 0.1; done; systemctl restart dockchain-mounts; wait; cat /root/read",
		fmt.Sprintf("%x", sha256.Sum256(content)))
	s.fails("dockchain setup docker --undo", "still downloading") // so the restart has not waited for the image
	s.run("grep 127.0.0.1:5000 /etc/docker/certs.d/_default/hosts.toml")
	s.run("systemctl kill -s KILL dockchain-mounts")
	s.run("until [ $(systemctl show -P NRestarts dockchain-mounts) = 1 ]; do sleep 0.1; done")
	s.dockerReads(30)
	s.cutPower()
	s.boot()
	s.fails("journalctl | grep 'ordering cycle'")
	s.dockerReads(3)

	// Docker has no layers to export yet, and nobody can supply them.
	s.run("systemctl stop dockchain")
	s.fails("dockchain save "+aliceImage+" /root/app.tar", "layers")
	s.startNode("bob")
	s.fails("dockchain --home /root/bob publish docker-daemon:"+aliceImage+" --as me/copy:1", "layers")
	s.run("test ! -e /root/app.tar; systemctl stop bob; systemctl start dockchain")
	s.startNode("alice")
	s.run(aliceCommand + "limits --upload 0; until " + onlyTarsMounted + "; do sleep 0.2; done")
	s.run("dockchain save " + aliceImage + " /root/app.tar; systemctl stop dockchain dockchain-mounts")
	s.dockerReads(40) // the socket starts the service
	const build = `printf 'FROM ` + aliceImage + `\nWORKDIR /a\nWORKDIR /%s' $RANDOM | docker build -q -`
	s.run("systemctl start dockchain; " + build)

	s.run("docker create --name newer " + aliceImage)
	s.fails("sh "+files+"/preremove.sh remove", "cannot remove the package", "Docker's containers")
	s.run("docker rm newer; dockchain setup docker --undo; test ! -e /var/lib/dockchain-mounts; docker ps -a", "older")
	s.fails("grep erofs /proc/mounts")
	s.dockerReads(3)

	s.run("dockchain setup containerd --early --yes; dockchain setup docker --early --yes; dockchain setup podman --early")
	s.dockerReads(3)
	s.run(onlyTarsMounted)

	// Earlier releases did not select the differ. Adding it restarts only containerd.
	const dockerPID, containerdPID = "$(systemctl show -P MainPID docker)", "$(systemctl show -P MainPID containerd)"
	s.run("sed -i '/differ: begin/,/differ: end/d' /etc/containerd/config.toml; "+earlyDoctor, "docker unpacks layers")
	s.run("d=" + dockerPID + " c=" + containerdPID + "; " + build + "; dockchain setup docker --early; " +
		"test $d = " + dockerPID + " -a $c != " + containerdPID)
	s.run("until docker images; do sleep 0.2; done; dockchain setup docker --undo")
	s.fails("ctr -n moby snapshots --snapshotter dockchain ls | grep sha256")
	s.run(earlyDoctor, "containerd ran a test container")
	s.run("ctr images import /root/app.tar; ctr images import --snapshotter dockchain /root/app.tar")
	s.run(onlyTarsMounted)
	s.run("test $(ctr plugins ls | grep -cE 'cri.* ok') = 3")
	s.run("dockchain setup containerd --undo; systemctl is-active dockchain-mounts; sh " + files + "/preremove.sh remove")
	s.fails("grep erofs /proc/mounts")
	s.run("diff -r /{etc,root}/docker; diff -r /{etc,root}/containerd; ! find /etc /var/lib -name 'dockchain-mounts*' | grep .")
}

func (s *systemdSandbox) startNode(name string) {
	s.t.Helper()
	s.run(fmt.Sprintf("systemd-run --unit %s --service-type notify dockchain --home /root/%[1]s run --upload-limit %d", name, trickle/2) +
		" --registry 127.0.0.1:0 --api 127.0.0.1:0 --bittorrent 127.0.0.1:0 --peer /ip4/127.0.0.1/tcp/0 --bootstrap /ip4/127.0.0.1/tcp/4747")
}

func (s *systemdSandbox) dockerReads(file int) {
	s.t.Helper()
	name, content := earlyFile(file)
	s.run("echo "+name+" | docker run --rm -i -q --network host "+aliceImage, fmt.Sprintf("%x", sha256.Sum256(content)))
}
