// Package machine lets a node in a container reach registries as the machine's containerd does. It reads copies of the
// machine's settings from one directory:
//
//	resolv.conf                  name servers and search domains
//	ca.crt                       the CAs that the machine trusts
//	certs.d/HOST/hosts.toml      mirrors and TLS settings of one registry
//	certs.d/_default/hosts.toml  the same for all others
//
// Every file is optional. Files are read at each use, so they may appear late and change.
//
// The rules for certs.d are those of containerd 2.1
// (https://github.com/containerd/containerd/blob/v2.1.4/docs/hosts.md).
package machine

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// A Dir is the path of a directory with a machine's settings. The empty Dir has none.
type Dir string

// CAs returns the files with the CAs that the machine trusts for all hosts.
func (d Dir) CAs() []string {
	if file := filepath.Join(string(d), "ca.crt"); d != "" && hasContent(file) {
		return []string{file}
	}
	return nil
}

// Hosts returns the mirrors of a registry (host[:port]) in order, followed by its server. It returns nil if certs.d has
// no settings for the registry, and ErrUnknownKey if it does not understand them.
func (d Dir) Hosts(registry string) ([]Host, error) {
	if d == "" || !filepath.IsLocal(registry) {
		return nil, nil
	}
	for _, name := range []string{escapePort(registry), registry, "_default"} {
		dir := filepath.Join(string(d), "certs.d", name)
		entries, err := os.ReadDir(dir)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("reading the machine's mirrors: %w", err)
		}
		return loadHosts(dir, entries)
	}
	return nil, nil
}

// Renamed returns the names that the machine's mirrors have for a repository (HOST/REPO), or "" if none renames it.
// Two machines with different results may mean different images by the same tag.
func (d Dir) Renamed(repository string) string {
	registry, repo, _ := strings.Cut(repository, "/")
	hosts, _ := d.Hosts(registry) // requests report the error
	var names []string
	for _, h := range hosts {
		if name := h.Repository(repo); name != repo {
			names = append(names, name)
		}
	}
	return strings.Join(slices.Compact(names), " ")
}

// escapePort turns host:5000 into host_5000_.
func escapePort(registry string) string {
	if i := strings.LastIndexByte(registry, ':'); i > 0 {
		return registry[:i] + "_" + registry[i+1:] + "_"
	}
	return registry
}

// loadHosts reads the hosts.toml in dir. If it is missing, empty or invalid, the entries of dir count as in Docker:
// *.crt are CAs, and NAME.cert with NAME.key is a client certificate.
func loadHosts(dir string, entries []fs.DirEntry) ([]Host, error) {
	text, err := os.ReadFile(filepath.Join(dir, "hosts.toml"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("reading the machine's mirrors: %w", err)
	}
	if err := checkKeys(text); err != nil {
		return nil, err
	}
	if hosts, err := parseHosts(text, dir); err == nil && len(text) > 0 {
		return hosts, nil
	}
	return []Host{serverWithCertificates(dir, entries)}, nil
}

func serverWithCertificates(dir string, entries []fs.DirEntry) Host {
	server := Host{Pull: true, Resolve: true}
	for _, e := range entries {
		switch file := filepath.Join(dir, e.Name()); {
		case e.IsDir():
		case strings.HasSuffix(file, ".crt"):
			server.TLS.CAs = append(server.TLS.CAs, file)
		case strings.HasSuffix(file, ".cert"):
			pair := KeyPair{Cert: file, Key: strings.TrimSuffix(file, ".cert") + ".key"}
			if !hasContent(pair.Key) {
				pair.Key = file
			}
			server.TLS.Clients = append(server.TLS.Clients, pair)
		}
	}
	return server
}

func hasContent(file string) bool {
	info, err := os.Stat(file)
	return err == nil && info.Size() > 0
}
