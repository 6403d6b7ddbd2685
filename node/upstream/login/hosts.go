package login

import (
	"maps"
	"slices"
)

// Hosts returns the sorted registries that the sources of [Reader.Lookup] have entries for, in the environment env. It
// runs no credential helper, and skips the sources that it cannot read.
func Hosts(env func(string) string) []string {
	inline, _ := decodeFile([]byte(env("DOCKER_AUTH_CONFIG")))
	files := []authFile{inline}
	for _, path := range authFilePaths(env) {
		f, _ := readFile(path)
		files = append(files, f)
	}
	hosts := map[string]bool{}
	for _, f := range files {
		for _, key := range slices.AppendSeq(slices.Collect(maps.Keys(f.Auths)), maps.Keys(f.CredHelpers)) {
			hosts[parseAuthKey(key).host] = true
		}
	}
	return slices.Sorted(maps.Keys(hosts))
}
