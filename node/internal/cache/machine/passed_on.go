package machine

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/dockchains/dockchain/internal/hoststoml"
)

// PassedOn lists the directories in which "dockchain setup" leaves the clients' registry settings for a node outside
// of a container. See [hoststoml.PassedOnDir].
type PassedOn []string

// DefaultPassedOn returns the directories of the system's clients, and of this user's rootless ones.
func DefaultPassedOn() PassedOn {
	dirs := PassedOn{hoststoml.PassedOnDir("/etc")}
	if config, err := os.UserConfigDir(); err == nil {
		dirs = append(dirs, hoststoml.PassedOnDir(config))
	}
	return dirs
}

// Hosts is like [Dir.Hosts]. The files decide whom the node trusts, so it ignores those that anybody but root and the
// node's user can change.
func (p PassedOn) Hosts(registry string) ([]Host, error) {
	if filepath.Base(registry) != registry {
		return nil, nil
	}
	dirs := p.clientDirs()
	for _, name := range []string{registry, "_default"} {
		for _, dir := range dirs {
			if file := filepath.Join(dir, name+".toml"); isProtected(file) {
				return loadPassedOn(file)
			}
		}
	}
	return nil, nil
}

func (p PassedOn) clientDirs() (dirs []string) {
	for _, parent := range p {
		entries, _ := os.ReadDir(parent) // it is usually missing
		for _, e := range entries {
			if dir := filepath.Join(parent, e.Name()); isProtected(parent) && isProtected(dir) {
				dirs = append(dirs, dir)
			}
		}
	}
	return dirs
}

func loadPassedOn(file string) ([]Host, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("reading the client's settings: %w", err)
	}
	hosts, err := parseHosts(text, filepath.Dir(file))
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w; repeat dockchain setup", file, err)
	}
	for i := range hosts {
		hosts[i].TLS.CAs = slices.DeleteFunc(hosts[i].TLS.CAs, func(ca string) bool { return !isProtected(ca) })
	}
	return hosts, nil
}
