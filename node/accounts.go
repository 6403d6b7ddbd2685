package node

import (
	"cmp"
	"net/http"
	"os"
	"strings"

	"github.com/dockchains/dockchain/node/serve/accounts"
	"github.com/dockchains/dockchain/node/serve/listeners"
	"github.com/dockchains/dockchain/node/transport/engine"
	"github.com/dockchains/dockchain/node/upstream"
)

// openAccounts makes the registry and the mirror tell this machine's accounts apart. They do not if passwords decide,
// or if the clients' sockets are out of sight: behind a container's published ports, or in a simulation.
func (n *Node) openAccounts() {
	c := n.cfg
	listed, _ := accounts.ParseList(c.LocalUsers) // Validate has checked it
	listener := cmp.Or(n.registryListener, n.mirrorListener)
	hasPasswords := c.RegistryHtpasswd != "" || c.RegistryReaders != ""
	seesClients := c.Sockets == nil && !(c.OnlyThisMachine && listeners.InContainer())
	if listener == nil || hasPasswords || listed.HasAll() || !seesClients {
		return
	}
	guard, err := accounts.NewGuard(accounts.Policy{
		Owner:         uint32(os.Geteuid()),
		Listed:        listed,
		GroupSocket:   c.GroupSocket,
		DockerSockets: dockerSockets(c),
		SubUIDFile:    "/etc/subuid",
		Identify:      accounts.Identify,
	}, listener.Addr())
	if err != nil {
		n.log.Warn("every account of this machine can use the registry as you do, unless it has registry users", "err", err)
		return
	}
	n.accounts = guard
	n.onClose(guard.Close)
}

// dockerSockets returns the paths of Docker's default socket, and of the one that the user has chosen.
func dockerSockets(c Config) []string {
	paths := []string{"/var/run/docker.sock"}
	find := c.FindDocker
	if find == nil {
		find = engine.Find
	}
	place, _ := find() // the loader and doctor report the error
	if path, ok := strings.CutPrefix(place.Host, "unix://"); ok {
		paths = append(paths, path)
	}
	return paths
}

// byAccount passes the requests of admitted accounts to h, and gives the others only what is public. mirrored is the
// registry that h mirrors, or "".
func (n *Node) byAccount(h http.Handler, mirrored string) http.Handler {
	if n.accounts == nil {
		return h
	}
	admitted := http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		// Another account can ask this node, or a second one, for an image of this registry. That node then connects
		// as the owner, and must not take the response for public.
		w.Header().Set(upstream.PrivateHeader, "true")
		h.ServeHTTP(w, req)
	})
	return n.accounts.Route(admitted, n.primary.Registry.OtherAccounts(mirrored, n.accounts.Refuse))
}
