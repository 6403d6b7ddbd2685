package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/cmd/internal/rootfs"
	"github.com/dockchains/dockchain/internal/durable"
)

// authoritiesInterval is how often the machine's CAs are read. They are hundreds of files, and rarely change.
const authoritiesInterval = time.Minute

// An exporter copies the machine's settings to dir, which is the node's machine_dir:
//
//	resolv.conf
//	ca.crt           the authorities that containerd trusts for all hosts
//	certs.d/FOLDER/  hosts.toml, and the files that it names
//	auth.json        containerd's logins, with --logins
type exporter struct {
	hosts setup.HostsDir
	dir   string

	authoritiesWritten time.Time
}

// export updates as many of the files as it can.
func (e *exporter) export() error {
	if err := errors.Join(e.exportResolver(), e.exportAuthorities(), e.exportHosts()); err != nil {
		return fmt.Errorf("exporting the machine's settings: %w", err)
	}
	return nil
}

func (e *exporter) exportResolver() error {
	text, err := rootfs.ReadFile(e.hosts.Root, "/etc/resolv.conf")
	if err != nil {
		return err
	}
	return e.write("resolv.conf", text)
}

func (e *exporter) exportAuthorities() error {
	if time.Since(e.authoritiesWritten) < authoritiesInterval {
		return nil
	}
	bundle := authorities(e.hosts.Root)
	if len(bundle) == 0 {
		return errors.New("found no certificates in /etc/ssl/certs")
	}
	if err := e.write("ca.crt", bundle); err != nil {
		return err
	}
	e.authoritiesWritten = time.Now()
	return nil
}

// authorities returns the certificates that a Go program trusts on the machine at root, each once, as PEM. It skips
// links whose targets are not mounted: the distribution's bundle has those certificates too.
func authorities(root string) []byte {
	files := []string{"/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"}
	for _, dir := range []string{"/etc/ssl/certs", "/etc/pki/tls/certs"} {
		entries, _ := rootfs.ReadDir(root, dir)
		for _, entry := range entries {
			files = append(files, filepath.Join(dir, entry.Name()))
		}
	}
	var bundle []byte
	seen := map[[sha256.Size]byte]bool{}
	for _, file := range files {
		text, _ := rootfs.ReadFile(root, file)
		for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
			if sum := sha256.Sum256(block.Bytes); block.Type == "CERTIFICATE" && !seen[sum] {
				seen[sum] = true
				bundle = append(bundle, pem.EncodeToMemory(block)...)
			}
		}
	}
	return bundle
}

func (e *exporter) exportHosts() error {
	files, readErr := e.hosts.Export()
	wanted := map[string]bool{".": true}
	for _, name := range slices.Sorted(maps.Keys(files)) { // hosts.toml sorts after the files that it names
		if err := e.write(filepath.Join("certs.d", name), files[name]); err != nil {
			return err
		}
		wanted[name], wanted[filepath.Dir(name)] = true, true
	}
	dir := filepath.Join(e.dir, "certs.d")
	return errors.Join(readErr, fs.WalkDir(os.DirFS(dir), ".", func(name string, _ fs.DirEntry, _ error) error {
		if wanted[name] {
			return nil
		}
		return os.RemoveAll(filepath.Join(dir, name))
	}))
}

// write replaces a file if its content differs. Even keys are readable for all, because the node is another user, and
// the directory is private to the pod.
func (e *exporter) write(name string, content []byte) error {
	path := filepath.Join(e.dir, name)
	if current, err := os.ReadFile(path); err == nil && bytes.Equal(current, content) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return durable.Write(path, content, 0o644)
}
