//go:build e2e

package swarm

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// ownNetwork runs the test once more in a network namespace with nothing in it but
// loopback, which takes multicast there and has an address that packets can come
// from, 10.77.0.1. It says whether this is that run.
func ownNetwork(t *testing.T) bool {
	t.Helper()
	const mark = "DOCKCHAIN_OWN_NETWORK"
	if os.Getenv(mark) != "" {
		return true
	}
	testenv.Root(t)
	testenv.Program(t, "ip")
	const script = `ip link set lo up multicast on; ip addr add 10.77.0.1/24 dev lo; ip route add 224.0.0.0/4 dev lo
		exec "$0" "$@"`
	cmd := exec.CommandContext(t.Context(), testenv.Program(t, "unshare"), "--net", "sh", "-ec", script,
		os.Args[0], "-test.run", "^"+t.Name()+"$", "-test.count", "1", "-test.timeout", "2m")
	cmd.Env = append(os.Environ(), mark+"=1")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("in a network of its own: %v\n%s", err, out)
	}
	return false
}

// Two nodes of a network that know nothing of each other meet.
func TestLocalDiscovery(t *testing.T) {
	t.Parallel()
	if !ownNetwork(t) {
		return
	}
	tn := newTown(t)
	local := func(c *Config) { c.Listen, c.LSD = "10.77.0.1:0", true }
	al := newAlbum(t, 600)
	alice, bob := tn.node("alice", local), tn.node("bob", local)
	if err := alice.Seed(t.Context(), al.info, al.files); err != nil {
		t.Fatal(err)
	}
	await(t, "alice to have told of it, which bob does not heed", func() bool {
		return alice.lsd.isAnnounced(al.ih)
	})
	job := swarmdefs.Job{Infohash: al.ih, Name: al.name, Public: true, Partial: filepath.Join(t.TempDir(), "partial")}
	if _, err := bob.Fetch(within(t, patience), job); err != nil {
		t.Fatal(err)
	}
}
