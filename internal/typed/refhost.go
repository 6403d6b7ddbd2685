package typed

// This file finds the registry's host in an image name.

import "strings"

// CutHost splits name after its first path element, if Docker would take that for a registry's host. Otherwise rest is
// name.
func CutHost(name string) (host, rest string, ok bool) {
	host, rest, ok = strings.Cut(name, "/")
	if !ok || (!strings.ContainsAny(host, ".:") && host != "localhost") {
		return "", name, false
	}
	return host, rest, true
}
