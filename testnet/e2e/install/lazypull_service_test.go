//go:build e2e

package install

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"github.com/dockchains/dockchain/node/early/mounts"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// TestEarlyService follows docs/early.md on a fresh Debian with systemd, podman and the package. The machine loses
// power during a download.
func TestEarlyService(t *testing.T) {
	t.Parallel()
	if err := mounts.Check(t.TempDir()); err != nil {
		t.Fatal(err)
	}
	m := newMachine(t, "podman crun", "--device", "/dev/fuse", "--device", "/dev/loop-control", "--device-cgroup-rule", "b 7:* rmw", "--security-opt", "seccomp=unconfined", "--volume", "/var/lib")
	m.copyIn(debPackage(t, "v1.0.0", fixture.Program(t)), "/root/dockchain.deb")
	m.copyIn(earlyImage(t, "one").Lay(t).Dir, "/root/image")
	m.as("root", `dpkg -i dockchain.deb && sed -i '1i early_holders = 1' /etc/dockchain/config.toml && systemctl restart dockchain`)
	const alice = "dockchain --home /root/alice "
	startAlice := func() {
		m.as("root", "systemd-run --unit alice --service-type notify "+alice+fmt.Sprint("run --upload-limit ", trickle)+
			" --registry 127.0.0.1:0 --api 127.0.0.1:0 --bittorrent 127.0.0.1:0 --peer /ip4/127.0.0.1/tcp/0 --bootstrap /ip4/127.0.0.1/tcp/4747")
	}
	startAlice()
	m.as("root", alice+"publish oci:image --as me/app:1 && dockchain alias add alice $("+alice+"author show -o name)")
	reads := func(i int) {
		t.Helper()
		name, content := earlyFile(i)
		m.says("root", "echo "+name+" | podman run --rm -i -q --network host --cgroups disabled --ulimit nofile=1024 --ulimit nproc=1024 localhost:5000/alice/app:1", fmt.Sprintf("%x", sha256.Sum256(content)))
	}

	m.says("root", "dockchain setup podman --early", "dockchain-mounts is running")
	reads(3)
	m.says("root", "dockchain fetches; dockchain doctor; true", "a container reads it already", "podman starts images early")
	m.as("root", "systemctl kill -s KILL dockchain-mounts; until [ $(systemctl show -P NRestarts dockchain-mounts) = 1 ] && systemctl is-active dockchain-mounts; do sleep 0.1; done")
	reads(30)

	m.docker.Must("restart", "-t", "0", m.name)
	m.awaitBoot()
	reads(3)
	startAlice()
	m.as("root", alice+"limits --upload 0; until dockchain doctor | grep -q 'still being fetched: 0'; do sleep 0.2; done; systemctl stop dockchain alice")
	reads(40)

	m.says("root", "dockchain setup podman --undo || echo refused", "localhost:5000/alice/app:1", "refused")
	m.as("root", "podman rmi -a && dockchain setup podman --undo")
	m.says("root", "systemctl is-active dockchain-mounts; ls /var/lib/dockchain-mounts 2>&1; podman images", "inactive", "No such file")
}
