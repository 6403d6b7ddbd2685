package world

import (
	"crypto/tls"
	"fmt"
	"os"
	"path/filepath"

	"github.com/dockchains/dockchain/internal/testenv/testcert"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/upstream/hoststoml"
)

// Docker Hub has one name in images, and another in DNS.
const hubName, hubHost = "docker.io", "registry-1.docker.io"

// AddHub starts Docker Hub, whose answers nodes trust more than other registries'. It needs tokens, and announces its
// pull limit. Clients reach it only through a node.
func (w *World) AddHub() *Registry {
	dir := filepath.Join(w.dir, "hub")
	w.must(os.MkdirAll(dir, 0o700))
	pair, err := tls.LoadX509KeyPair(testcert.Write(w.t, dir, hubHost, -1, 365))
	w.must(err)
	r := w.addRegistry(hubName, hubHost, "203.0.113.200", []tls.Certificate{pair})
	r.RequireTokens()
	r.AnnounceLimit()
	return r
}

// PassedOn gives the machine's Docker a mirror for a registry, and has "dockchain setup" pass that on to the node. The
// mirror is a registry of its own, so the scenario decides what it has.
func (w *World) PassedOn(of, mirror *Registry) Setting {
	return func(cfg *node.Config) {
		home := userHome(*cfg)
		dir := filepath.Join(hoststoml.PassedOnDir(filepath.Join(home, ".config")), "docker")
		w.must(os.MkdirAll(dir, 0o700))
		text := fmt.Sprintf("[host.%q]\ncapabilities = [\"pull\", \"resolve\"]\n", "https://"+mirror.Name)
		w.must(os.WriteFile(filepath.Join(dir, of.Name+".toml"), []byte(text), 0o600))
		w.must(os.MkdirAll(filepath.Join(home, ".docker"), 0o700))
		w.must(os.Symlink(of.certDir(), filepath.Join(home, ".docker", "certs.d")))
		cfg.Upstream.CertDirs = nil // only then does a node read its user's files
	}
}

// userHome returns the home directory of the user who runs the node of cfg.
func userHome(cfg node.Config) string { return cfg.Home + "-user" }

// asUser points the environment at the user of cfg's node, until undo is called. A node reads it only while it opens.
func (w *World) asUser(cfg node.Config) (undo func()) {
	home, config := os.Getenv("HOME"), os.Getenv("XDG_CONFIG_HOME")
	set := func(home, config string) {
		w.must(os.Setenv("HOME", home))
		w.must(os.Setenv("XDG_CONFIG_HOME", config))
	}
	set(userHome(cfg), filepath.Join(userHome(cfg), ".config"))
	return func() { set(home, config) }
}
