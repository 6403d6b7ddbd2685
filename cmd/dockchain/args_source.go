package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/transport"
	"github.com/dockchains/dockchain/node/upstream"
)

// pathTransports returns the transport prefixes that are followed by a file or directory path.
func pathTransports() []string { return []string{"oci", "docker-archive", "oci-archive"} }

// The paths that "-" stands for as a source and as a destination.
const (
	stdinPath  = "/dev/stdin"
	stdoutPath = "/dev/stdout"
)

// splitPath splits an image source such as "oci:DIR[:REF]", or a bare path. kind is the transport, such as "oci", and
// ref selects an image at path. ok is false if source does not name a file or directory.
func splitPath(source string) (kind, path, ref string, ok bool) {
	source = strings.TrimSpace(source)
	if source == "-" {
		return "docker-archive", source, "", true
	}
	if withDockerScheme(source) != source {
		return "", "", "", false
	}
	for _, t := range pathTransports() {
		if len(source) <= len(t) || source[len(t)] != ':' || !strings.EqualFold(source[:len(t)], t) {
			continue
		}
		rest := strings.TrimSpace(source[len(t)+1:])
		if after, found := strings.CutPrefix(rest, "//"); found { // tolerate oci://DIR, by analogy with docker://HOST
			if path, ref := transport.SplitPath(after); pathExists(path) || !pathExists("/"+path) {
				return t, path, ref, true
			}
		}
		path, ref := transport.SplitPath(expandTilde(rest))
		return t, path, ref, true
	}
	return detectBarePath(source)
}

// withDockerScheme returns docker://HOST/… for oci://HOST/…, as Helm and Flux write it, unless that path exists. It
// returns any other source unchanged.
func withDockerScheme(source string) string {
	scheme, name, _ := strings.Cut(strings.TrimSpace(source), "://")
	host, _, hasSlash := strings.Cut(name, "/")
	if _, err := upstream.ParseRef(host + "/repo"); err != nil || !hasSlash || !strings.EqualFold(scheme, "oci") {
		return source
	}
	if path, _ := transport.SplitPath(name); pathExists(path) || pathExists("/"+path) {
		return source
	}
	return "docker://" + name
}

// detectBarePath recognizes an OCI layout or an archive given without a transport prefix. A source that could also be
// a Docker image name counts only if it has an archive extension or is a layout on disk. kind is "oci" or
// "docker-archive", and ref selects an image at path.
func detectBarePath(source string) (kind, path, ref string, ok bool) {
	if strings.HasPrefix(source, "me/") {
		return "", "", "", false
	}
	path, ref = transport.SplitPath(expandTilde(source))
	plain := filepath.IsAbs(path) || strings.HasPrefix(source, "./") || strings.HasPrefix(source, "../")
	packed := withoutExtension(path) != path
	switch st, err := os.Stat(path); {
	case err == nil && st.IsDir():
		return "oci", path, ref, plain || isLayoutDir(path)
	case err == nil || packed:
		return "docker-archive", path, ref, plain || packed || hasDownloadExtension(path)
	}
	return "oci", path, ref, plain
}

// isLayoutDir reports whether dir looks like an OCI layout. hauler 2 writes no file oci-layout, and many other folders
// have an index.json.
func isLayoutDir(dir string) bool {
	has := func(name string) bool { return pathExists(filepath.Join(dir, name)) }
	return has("oci-layout") || (has("index.json") && has("blobs"))
}

// hasDownloadExtension reports whether path is named like a download that users mistake for an image archive.
func hasDownloadExtension(path string) bool {
	return slices.Contains([]string{".zip", ".html", ".htm"}, strings.ToLower(filepath.Ext(path)))
}

// withFileHint returns a "did you mean the file" suffix for an error message if source was treated as an image name
// but a file of that name exists. Otherwise it returns "".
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

// expandTilde expands a leading ~/, which shells do not do after a colon, as in oci:~/dir.
func expandTilde(path string) string {
	if rest, ok := strings.CutPrefix(path, "~/"); ok {
		if home, err := os.UserHomeDir(); err == nil {
			return home + "/" + rest
		}
	}
	return path
}

// withoutExtension strips all archive and compression extensions from path.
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

// absoluteSource makes the path in source absolute, because the node has a different working directory. Image names
// are only normalized.
func absoluteSource(source string) (string, error) {
	kind, path, ref, ok := splitPath(source)
	if !ok {
		return normalizeImageName(strings.TrimSpace(withDockerScheme(source)))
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

// checkStream returns a usage error if source is stdin and stdin is a terminal.
func checkStream(source string) error {
	_, path, _, ok := splitPath(source)
	if ok && (path == "-" || path == stdinPath) && isTerminal(os.Stdin) {
		return &usageError{err: fmt.Errorf("%s would read from the terminal; to read an image from a pipe: docker save NAME | dockchain … -", source)}
	}
	return nil
}

// normalizeImageName cleans up an image name copied from a browser: it trims trailing slashes, and rejects http(s)://
// with a suggestion.
func normalizeImageName(source string) (string, error) {
	source = strings.TrimRight(source, "/")
	for _, scheme := range []string{"https://", "http://"} {
		if name, ok := strings.CutPrefix(strings.TrimPrefix(source, "docker://"), scheme); ok {
			return "", &usageError{err: fmt.Errorf("%s: want docker://%s, without another scheme", source, name)}
		}
	}
	return source, nil
}

// refFromSource derives the default me/REPO:TAG to publish source as. It drops the registry host and library/, and
// uses the base name of a file. It returns "" if no name can be derived.
func refFromSource(source string) string {
	_, repo, tag := nameInSource(source)
	if first, rest, _ := strings.Cut(repo, "/"); first != "me" && strings.HasPrefix(rest, "me/") {
		return "" // NETWORK/me/NAME is private, and must not become a name in another network
	}
	repo = strings.TrimPrefix(strings.TrimPrefix(repo, "library/"), "me/")
	return ownRef(repo, tag)
}

// nameInSource returns the parts of the image's name in source. A file that is given without one stands for its base
// name. The parts that source lacks are "".
func nameInSource(source string) (host, repo, tag string) {
	source = strings.TrimSpace(withDockerScheme(source))
	kind, path, ref, isPath := splitPath(source)
	if strings.HasPrefix(ref, "@") || strings.HasPrefix(ref, "sha256:") { // an index or digest, not a name
		ref = ""
	}
	switch {
	case isPath && (strings.ContainsAny(ref, "/:") || (kind == "docker-archive" && ref != "")):
		source = ref
	case isPath && isStream(path):
		return "", "", "" // /dev/fd/N yields no useful name
	case isPath:
		return "", withoutExtension(filepath.Base(path)), ref
	case strings.HasPrefix(source, "blobs:"):
		return "", "", ""
	}
	source = strings.TrimPrefix(strings.TrimPrefix(source, "docker-daemon:"), "docker://")
	source, _, _ = strings.Cut(source, "@")
	repo, tag = splitTag(source)
	if host, rest, ok := strings.Cut(repo, "/"); ok && (strings.ContainsAny(host, ".:") || host == "localhost") {
		return host, rest, tag
	}
	return "", repo, tag
}

// splitTag splits [HOST/]REPO[:TAG] before the tag.
func splitTag(name string) (repo, tag string) {
	if i := strings.LastIndexByte(name, ':'); i > strings.LastIndexByte(name, '/') {
		return name[:i], name[i+1:]
	}
	return name, ""
}

// ownRef returns me/repo:tag, with repo sanitized into a valid repository name, or "" if nothing is left of repo.
func ownRef(repo, tag string) string {
	var parts []string
	for _, part := range strings.Split(strings.ToLower(repo), "/") {
		part = strings.Map(func(r rune) rune {
			if (r >= 'a' && r <= 'z') || (r >= '0' && r <= '9') || strings.ContainsRune("._-", r) {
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
