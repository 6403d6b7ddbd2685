// Package refhost finds the registry's host in an image name.
package refhost

import "strings"

// Cut splits name after its first path element, if Docker would take that for a registry's host. Otherwise rest is name.
func Cut(name string) (host, rest string, ok bool) {
	host, rest, ok = strings.Cut(name, "/")
	if !ok || (!strings.ContainsAny(host, ".:") && host != "localhost") {
		return "", name, false
	}
	return host, rest, true
}
