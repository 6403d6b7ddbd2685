package hoststoml

import "path/filepath"

// PassedOnDir returns the directory in which "dockchain setup" leaves the clients' registry settings for the node.
// config is /etc, or a user's ~/.config. CLIENT/HOST.toml and CLIENT/_default.toml in it have the format of hosts.toml,
// and their CAs lie beside them.
func PassedOnDir(config string) string { return filepath.Join(config, "dockchain", "registries") }

// SourcePrefix begins the comment in a passed-on file that has the path of the hosts.toml with its aliases.
const SourcePrefix = "# aliases from "
