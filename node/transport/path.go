package transport

import (
	"os"
	"path/filepath"
	"strings"
)

// SplitPath splits skopeo's "PATH[:NAME]" syntax. Both parts may contain colons, so the path is the longest prefix
// that exists on disk. If none exists, s is split at the first colon.
func SplitPath(s string) (path, name string) {
	volume := len(filepath.VolumeName(s))
	for end := len(s); end > volume; end = strings.LastIndexByte(s[:end], ':') {
		if _, err := os.Stat(s[:end]); err == nil {
			return s[:end], strings.TrimPrefix(s[end:], ":")
		}
	}
	path, name, _ = strings.Cut(s[volume:], ":")
	return s[:volume] + path, name
}
