package machine

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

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
	if _, rest, ok := strings.Cut(string(text), hoststoml.SourcePrefix); ok {
		source, _, _ := strings.Cut(rest, "\n")
		if err := checkSource(source, hosts); err != nil {
			return nil, err
		}
	}
	for i := range hosts {
		hosts[i].TLS.CAs = slices.DeleteFunc(hosts[i].TLS.CAs, func(ca string) bool { return !isProtected(ca) })
	}
	return hosts, nil
}

// ErrOutdated means that a client no longer has an alias that was passed on.
var ErrOutdated = errors.New("an alias has changed; repeat dockchain setup")

// checkSource fails if the client's hosts.toml is gone, or lacks one of hosts. It accepts one that it cannot read.
func checkSource(source string, hosts []Host) error {
	text, err := os.ReadFile(source)
	if errors.Is(err, fs.ErrNotExist) {
		return err
	}
	current, parseErr := parseHosts(text, filepath.Dir(source))
	for _, h := range hosts {
		isSame := func(c Host) bool { return c.URL != nil && c.URL.Host == h.URL.Host && c.URL.Path == h.URL.Path }
		if err == nil && parseErr == nil && h.URL != nil && !slices.ContainsFunc(current, isSame) {
			return fmt.Errorf("%s: %w", source, ErrOutdated)
		}
	}
	return nil
}
