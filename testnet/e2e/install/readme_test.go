//go:build e2e

package install

import (
	"strings"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// tryReadme does what the README shows a newcomer: the package's node publishes a small image of
// Docker Hub, and finds, fetches, verifies and removes it.
func (m *machine) tryReadme() {
	m.t.Helper()
	readme := fixture.PageCommands(m.t, testenv.ModulePath("README.md"))
	if len(readme["Install"]) < 2 {
		m.t.Fatal("the README does not tell how a package is installed")
	}
	m.typed(readme["Install"][:2]...)
	defer m.standInForHub("hello-world")()
	commands := readme["Publish and fetch"]
	if len(commands) == 0 {
		m.t.Fatal("the README does not show how to publish")
	}
	for _, c := range commands {
		m.typed(strings.Replace(c, "dockchain rm ", "dockchain rm --yes ", 1)) // without a terminal nobody can be asked
	}
	if left := m.as("alice", "dockchain images -o name"); left != "" {
		m.t.Errorf("after the README's last command these images are left: %s", left)
	}
}

// standInForHub has a second node serve an image in the place of Docker Hub, which a machine
// without a network cannot reach. What it returns ends that, and has systemd forget the restarts,
// of which it allows five in ten seconds.
func (m *machine) standInForHub(name string) (end func()) {
	m.t.Helper()
	m.copyIn(fixture.CompressibleImage(m.t, 1, 1<<20).Dir, "/srv/image")
	m.as("root", `dockchain run --detach --home /srv/hub --network hub --registry 127.0.0.1:5999 --api 127.0.0.1:0 --bittorrent "" \
			--peer /ip4/127.0.0.1/tcp/0 --site=off --find-peers=false --mainline-dht=false --mdns=false --port-mapping=false
		dockchain publish --home /srv/hub oci:/srv/image --as me/library/`+name+`:latest
		cp /etc/dockchain/config.toml /srv/before.toml
		printf '\n[upstream.instead]\n"docker.io" = "http://127.0.0.1:5999/me"\n' >> /etc/dockchain/config.toml
		systemctl restart dockchain`)
	return func() {
		m.as("root", "dockchain stop --home /srv/hub; cp /srv/before.toml /etc/dockchain/config.toml; systemctl restart dockchain; systemctl reset-failed dockchain; rm -r /srv/hub /srv/image /srv/before.toml")
	}
}
