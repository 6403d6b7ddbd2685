// Package hoststoml lists the keys of containerd's hosts.toml that dockchain understands. Any other key may change
// which image a name stands for, so the node must not answer for a registry that has one.
package hoststoml

import (
	"slices"
	"strings"
)

// Rewrite is the key with which k3s and rke2 rename repositories for a mirror.
const Rewrite = "rewrite"

var known = []string{
	"ca", "capabilities", "client", "dial_timeout", "header", "host", "override_path", Rewrite, "server", "skip_verify",
}

// UnknownKeys returns the sorted keys of tables that dockchain does not understand. tables are the top level of a file,
// and its [host] tables. As in containerd, case does not matter.
func UnknownKeys(tables ...map[string]any) (unknown []string) {
	for _, table := range tables {
		for key := range table {
			if !slices.Contains(known, strings.ToLower(key)) {
				unknown = append(unknown, key)
			}
		}
	}
	slices.Sort(unknown)
	return slices.Compact(unknown)
}
