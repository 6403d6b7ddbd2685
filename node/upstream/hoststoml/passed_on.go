package hoststoml

import "path/filepath"

// PassedOnDir returns the directory in which "dockchain setup" leaves the clients' registry settings for the node.
// config is /etc, or a user's ~/.config. CLIENT/HOST.toml and CLIENT/_default.toml in it have the format of hosts.toml,
// and their CAs lie beside them.
func PassedOnDir(config string) string { return filepath.Join(config, "dockchain", "registries") }

// These begin the comments in a passed-on file that say where its settings come from. A path follows.
const (
	SourcePrefix = "# aliases from "   // a hosts.toml
	FolderPrefix = "# trust from "     // a folder in certs.d
	DaemonPrefix = "# inherited from " // a daemon.json, or DaemonFlags
)

// DaemonFlags stands for dockerd's command line, which the node cannot read.
const DaemonFlags = "flags"

// PublicRegistries returns the well-known public registries.
func PublicRegistries() []string {
	return []string{"docker.io", "quay.io", "ghcr.io", "registry.k8s.io", "gcr.io", "public.ecr.aws", "mcr.microsoft.com"}
}
