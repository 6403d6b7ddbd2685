package world

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/serve/guests"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// A Site is a group of members on one local network. Slice it to let only some of them act.
type Site []*Member

// A Setting changes a node's configuration.
type Setting func(cfg *node.Config)

// Quota sets the storage quota.
func Quota(bytes int64) Setting { return func(cfg *node.Config) { cfg.Storage.Quota = bytes } }

// Zone sets the availability zone.
func Zone(name string) Setting { return func(cfg *node.Config) { cfg.Site.Zone = name } }

// Login gives the node a user's login at the given registries, or else at all.
func Login(user string, at ...*Registry) Setting {
	return func(cfg *node.Config) {
		cfg.Upstream.Credentials = func(host string) (string, string) {
			if len(at) > 0 && !slices.ContainsFunc(at, func(r *Registry) bool { return r.Name == host }) {
				return "", ""
			}
			return user, password
		}
	}
}

// ClientLogins lets clients pull with their own logins, over TLS.
func ClientLogins(cfg *node.Config) { cfg.RegistryCA = cfg.Home + ".crt" }

// Serve lets all machines in 10.0.0.0/8 pull through the node. It also starts the mirror's listener.
func Serve(cfg *node.Config) { cfg.Serve = []string{"10.0.0.0/8"} }

// Guests shows guests the node's releases, and what it has cached of these registries.
func Guests(show ...*Registry) Setting {
	return func(cfg *node.Config) {
		cfg.Guests = guests.Config{Name: guestAddress, Listen: guestAddress, Contact: "abuse@example.com"}
		cfg.Guests.Pulls = -1
		for _, r := range show {
			cfg.Guests.Show = append(cfg.Guests.Show, r.Name+"/*")
		}
	}
}

// NoSecret makes the node a mere neighbour on the site's local network.
func NoSecret(cfg *node.Config) { cfg.Site.Name, cfg.Site.SecretFile = "", "" }

// Site starts n members with a new secret on a new local network, and waits until they have met.
func (w *World) Site(n int, settings ...Setting) Site {
	w.t.Helper()
	w.lans++
	secret := fmt.Appendf(nil, "the secret of the simulated site %d", w.lans)
	w.must(os.WriteFile(w.secretFile(w.lans), secret, 0o600))
	var s Site
	for range n {
		s = append(s, w.addMember(w.lans, settings))
	}
	s.AwaitMembers()
	return s
}

func (w *World) secretFile(lan int) string { return filepath.Join(w.dir, fmt.Sprint("secret", lan)) }

// Add starts one more member, and waits until it has met the others. It does not inherit their settings.
func (s *Site) Add(settings ...Setting) *Member {
	first := (*s)[0]
	first.w.t.Helper()
	m := first.w.addMember(first.lan, settings)
	*s = append(slices.Clip(*s), m)
	s.AwaitMembers()
	return m
}

// AwaitMembers waits until all running members are connected, and those with the secret have proved it.
func (s Site) AwaitMembers() {
	running := slices.DeleteFunc(slices.Clone(s), func(m *Member) bool { return m.Node == nil || m.Config.Site.Off })
	withSecret := slices.DeleteFunc(slices.Clone(running), func(m *Member) bool { return m.Config.Site.Name == "" })
	for _, m := range running {
		m.w.t.Helper()
		testnet.Await(m.w.t, m.name+" to meet its site", func() bool {
			status := m.Node.Primary().Site.Status()
			return status.Neighbours >= len(running)-1 && (m.Config.Site.Name == "" || status.Members >= len(withSecret)-1)
		})
	}
}

// StartPull is [Member.StartPull] on all members.
func (s Site) StartPull(name string) (all Pulls) {
	for _, m := range s {
		all = append(all, m.StartPull(name))
	}
	return all
}

// Pull is [Member.Pull] on all members at the same moment.
func (s Site) Pull(name string) Pulls {
	all := s.StartPull(name)
	for _, p := range all {
		p.Wait()
	}
	return all
}
