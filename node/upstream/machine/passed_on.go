package machine

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/upstream/hoststoml"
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
				if hosts, err := loadPassedOn(file); !errors.Is(err, fs.ErrNotExist) {
					return hosts, err
				}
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
	name := strings.TrimSuffix(filepath.Base(file), ".toml")
	if source := commentAfter(string(text), hoststoml.SourcePrefix); source != "" {
		if err := checkAliases(source, name, hosts); err != nil {
			return nil, err
		}
	}
	hosts = sourceOf(filepath.Dir(file), name, string(text)).limit(hosts)
	for i := range hosts {
		hosts[i].TLS.CAs = slices.DeleteFunc(hosts[i].TLS.CAs, func(ca string) bool { return !isProtected(ca) })
	}
	return hosts, nil
}

// ErrOutdated means that a client no longer has an alias that was passed on.
var ErrOutdated = errors.New("an alias has changed; repeat dockchain setup")

// checkAliases fails if source, the client's hosts.toml for registry, is gone, or has replaced one of hosts. It accepts
// a file that it cannot read, or that has only lost mirrors.
func checkAliases(source, registry string, hosts []Host) error {
	if _, err := os.Stat(source); errors.Is(err, fs.ErrNotExist) {
		return err
	}
	current, ok := ownHosts(filepath.Dir(source))
	lacks := func(all, some []Host) bool {
		return slices.ContainsFunc(some, func(h Host) bool {
			return !h.isRegistry(registry) && sameEndpoints(all, h, registry) == nil
		})
	}
	server := hosts[len(hosts)-1:]
	if ok && (lacks(current, server) || (lacks(current, hosts) && lacks(hosts, current))) {
		return fmt.Errorf("%s: %w", source, ErrOutdated)
	}
	return nil
}

// commentAfter returns the rest of the line of text that has prefix, or "".
func commentAfter(text, prefix string) string {
	_, rest, _ := strings.Cut(text, prefix)
	rest, _, _ = strings.Cut(rest, "\n")
	return rest
}
