package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/dockchains/dockchain/node/transport"
)

// pathTransports are the kinds of source and target that name a file or a
// directory.
func pathTransports() []string { return []string{"oci", "docker-archive", "oci-archive"} }

// stdinPath is the path that - stands for, and stdoutPath in what is written.
const (
	stdinPath  = "/dev/stdin"
	stdoutPath = "/dev/stdout"
)

// splitPath takes "oci:DIR[:REF]" apart, and a path that stands alone; ok is
// false for what names no path.
func splitPath(source string) (kind, path, ref string, ok bool) {
	source = strings.TrimSpace(source)
	if source == "-" {
		return "docker-archive", source, "", true
	}
	for _, t := range pathTransports() {
		if len(source) <= len(t) || source[len(t)] != ':' || !strings.EqualFold(source[:len(t)], t) {
			continue
		}
		rest := strings.TrimSpace(source[len(t)+1:])
		if after, found := strings.CutPrefix(rest, "//"); found { // as in docker://HOST
			if path, ref := transport.SplitPath(after); pathExists(path) || !pathExists("/"+path) {
				return t, path, ref, true
			}
		}
		path, ref := transport.SplitPath(expandTilde(rest))
		return t, path, ref, true
	}
	return detectBarePath(source)
}

// detectBarePath knows a layout or an archive without its kind before it. A name that
// could as well be of a Docker image must be one on the disk.
func detectBarePath(source string) (kind, path, ref string, ok bool) {
	if strings.HasPrefix(source, "me/") {
		return "", "", "", false
	}
	path, ref = transport.SplitPath(expandTilde(source))
	plain := filepath.IsAbs(path) || strings.HasPrefix(source, "./") || strings.HasPrefix(source, "../")
	packed := withoutExtension(path) != path
	switch st, err := os.Stat(path); {
	case err == nil && st.IsDir():
		return "oci", path, ref, plain || pathExists(filepath.Join(path, "oci-layout"))
	case err == nil || packed:
		return "docker-archive", path, ref, plain || packed
	}
	return "oci", path, ref, plain
}

// withFileHint tells of a file whose name was taken for that of an image, which is none or cannot be had.
func withFileHint(source string) string {
	if _, _, _, isPath := splitPath(source); isPath || !pathExists(source) {
		return ""
	}
	return fmt.Sprintf("; did you mean the file ./%s?", source)
}

func pathExists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// expandTilde reads the ~ that a shell leaves alone after a colon.
func expandTilde(path string) string {
	if rest, ok := strings.CutPrefix(path, "~/"); ok {
		if home, err := os.UserHomeDir(); err == nil {
			return home + "/" + rest
		}
	}
	return path
}

// withoutExtension takes off what says how an image was packed.
func withoutExtension(path string) string {
	for {
		ext := filepath.Ext(path)
		switch strings.ToLower(ext) {
		case ".tar", ".oci", ".gz", ".tgz", ".zst", ".tzst", ".xz", ".txz", ".bz2", ".tbz", ".tbz2":
			path = strings.TrimSuffix(path, ext)
		default:
			return path
		}
	}
}

// absoluteSource makes a path absolute, because it is told to the node, which runs elsewhere.
func absoluteSource(source string) (string, error) {
	kind, path, ref, ok := splitPath(source)
	if !ok {
		return normalizeImageName(strings.TrimSpace(source))
	}
	if path == "" {
		return "", &usageError{err: fmt.Errorf("%s has no path", source)}
	}
	if path == "-" {
		path = stdinPath
	}
	path, err := filepath.Abs(path)
	if err != nil {
		return "", fmt.Errorf("resolving %s: %w", source, err)
	}
	if ref != "" {
		ref = ":" + ref
	}
	return kind + ":" + path + ref, nil
}

// checkStream refuses to wait for an archive that somebody would have to type.
func checkStream(source string) error {
	_, path, _, ok := splitPath(source)
	if ok && (path == "-" || path == stdinPath) && isTerminal(os.Stdin) {
		return &usageError{err: fmt.Errorf("%s would read from the terminal; to read an image from a pipe: docker save NAME | dockchain … -", source)}
	}
	return nil
}

// normalizeImageName reads the name of an image as it is copied out of a browser.
func normalizeImageName(source string) (string, error) {
	source = strings.TrimRight(source, "/")
	for _, scheme := range []string{"https://", "http://"} {
		if name, ok := strings.CutPrefix(strings.TrimPrefix(source, "docker://"), scheme); ok {
			return "", &usageError{err: fmt.Errorf("%s: want docker://%s, without another scheme", source, name)}
		}
	}
	return source, nil
}

// refFromSource derives the reference to publish as from a source: the registry's
// host and library/ go, a file gives its base name. "" where nothing fits.
func refFromSource(source string) string {
	source = strings.TrimSpace(source)
	kind, path, ref, isPath := splitPath(source)
	if strings.HasPrefix(ref, "@") || strings.HasPrefix(ref, "sha256:") { // a place or a digest is no name
		ref = ""
	}
	switch {
	case isPath && (strings.ContainsAny(ref, "/:") || kind == "docker-archive" && ref != ""):
		source = ref
	case isPath && isStream(path):
		return "" // it has a number at most
	case isPath:
		return ownRef(withoutExtension(filepath.Base(path)), ref)
	case strings.HasPrefix(source, "blobs:"):
		return ""
	}
	source = strings.TrimPrefix(strings.TrimPrefix(source, "docker-daemon:"), "docker://")
	source, _, _ = strings.Cut(source, "@")
	repo, tag := source, ""
	if i := strings.LastIndexByte(source, ':'); i > strings.LastIndexByte(source, '/') {
		repo, tag = source[:i], source[i+1:]
	}
	if host, rest, ok := strings.Cut(repo, "/"); ok && (strings.ContainsAny(host, ".:") || host == "localhost") {
		repo = rest
	}
	repo = strings.TrimPrefix(strings.TrimPrefix(repo, "library/"), "me/")
	return ownRef(repo, tag)
}

// ownRef writes me/repo:tag with a repo that the grammar takes.
func ownRef(repo, tag string) string {
	var parts []string
	for _, part := range strings.Split(strings.ToLower(repo), "/") {
		part = strings.Map(func(r rune) rune {
			if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' || strings.ContainsRune("._-", r) {
				return r
			}
			return '-'
		}, part)
		if part = strings.Trim(part, "._-"); part != "" {
			parts = append(parts, part)
		}
	}
	if len(parts) == 0 {
		return ""
	}
	if tag == "" {
		tag = "latest"
	}
	return "me/" + strings.Join(parts, "/") + ":" + tag
}
