package imagediff

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/distribution/reference"
)

// context returns the shell-quoted builder arguments that name the build context: a git URL, or the Dockerfile and
// directory in a local clone. In the second case it also adds the commands that make the clone to the script.
func (b *build) context() string {
	if !b.needsClone() {
		return shellQuote(b.contextURL())
	}
	steps := []string{
		`umask 022 && cd "$source" && git init -q`,
		shellJoin("git", "remote", "add", "origin", b.url),
		shellJoin("git", "fetch", "-q", "origin", b.revision),
		"git checkout -q FETCH_HEAD && git submodule -q update --init --recursive",
	}
	// A symbolic link in the repository must not give the build another directory of this machine.
	dirs := slices.AppendSeq([]string{b.dir}, maps.Values(b.contextDirs))
	for _, dir := range slices.Compact(slices.Sorted(slices.Values(dirs))) {
		if dir = path.Clean(dir); dir != "." {
			steps = append(steps, shellJoin("git", "cat-file", "-e", "HEAD:"+dir+"/"))
		}
	}
	b.commands = append(b.commands, "source=$(mktemp -d)", "("+strings.Join(steps, " && ")+")")
	return "-f " + inClone(b.dockerfilePath()) + " " + inClone(b.dir)
}

// needsClone reports whether the script must clone the source itself. Builders can fetch git URLs, but not all of them
// support ssh, and they fetch only the directory of the context.
func (b *build) needsClone() bool {
	return (!strings.HasPrefix(b.url, "https://") && !strings.HasPrefix(b.url, "git://")) ||
		!isInside(b.dockerfile) || len(b.contextDirs) > 0
}

// inClone returns the shell expression for a path in the cloned repository.
func inClone(p string) string { return `"$source"` + shellQuote(path.Join("/", p)) }

// dropUnusableContexts removes, with a warning, each named build context that is not an image, a URL or a directory in
// the git repository. Only the publisher has those, and a builder could mistake them for paths on this machine.
func (b *build) dropUnusableContexts() {
	keep := func(contexts map[string]string, isUsable func(string) bool) {
		for _, name := range slices.Sorted(maps.Keys(contexts)) {
			if value := contexts[name]; !nameRegexp().MatchString(name) || !isOperand(value) || !isUsable(value) {
				b.warn("the script leaves out the build context %.100q, which was %.200q", name, value)
				delete(contexts, name)
			}
		}
	}
	keep(b.contextDirs, isInside)
	keep(b.contexts, func(value string) bool {
		if image, ok := strings.CutPrefix(value, dockerImageScheme); ok {
			return nameRegexp().MatchString(image)
		}
		url, _, _ := strings.Cut(value, "#")
		return urlRegexp().MatchString(url) && !strings.Contains(value, "..")
	})
}

const dockerImageScheme = "docker-image://"

// imageContext returns the shell-quoted builder option that makes name, as used in a Dockerfile, resolve to image.
func (b *build) imageContext(name, image string) string {
	scheme := dockerImageScheme
	if b.builder == "buildah" {
		scheme = "container-image://"
	}
	return shellJoin("--build-context", name+"="+scheme+image)
}

// namedContexts returns the shell-quoted options for the build's named contexts.
func (b *build) namedContexts() (all []string) {
	for _, name := range slices.Sorted(maps.Keys(b.contextDirs)) {
		all = append(all, shellJoin("--build-context", name+"=")+inClone(b.contextDirs[name]))
	}
	for _, name := range slices.Sorted(maps.Keys(b.contexts)) {
		image, isImage := strings.CutPrefix(b.contexts[name], dockerImageScheme)
		if !isImage {
			all = append(all, shellJoin("--build-context", name+"="+b.contexts[name]))
			continue
		}
		if d, ok := b.bases[familiarName(image)]; ok {
			image += "@" + d
		} else if !strings.Contains(image, "@") {
			b.warn("no provenance has the digest of the image %.200q, which may have changed since", image)
		}
		for _, spelling := range b.spellings(name) {
			all = append(all, b.imageContext(spelling, image))
		}
	}
	return all
}

// pins returns the shell-quoted options that pin base images by digest.
func (b *build) pins() (all []string) {
	for _, name := range slices.Sorted(maps.Keys(b.bases)) {
		if b.contexts[name] != "" || b.contextDirs[name] != "" {
			continue
		}
		for _, spelling := range b.spellings(name) {
			all = append(all, b.imageContext(spelling, name+"@"+b.bases[name]))
		}
	}
	if b.builder != "docker" || len(all) == 0 {
		return all
	}
	// The script may run on another machine, so it finds out itself whether docker build has the flag.
	return []string{fmt.Sprintf("$(docker build --help | grep -q -e --build-context && echo %s || echo %s >&2)",
		strings.Join(all, " "), shellQuote("warning: this docker build cannot pin base images"))}
}

// spellings returns each NAME for which the script must pass --build-context NAME=… to override the base image name.
// BuildKit normalizes the names in FROM, so name alone is enough. Buildah compares them literally, so it also gets the
// forms with the default registry and tag spelled out.
func (b *build) spellings(name string) []string {
	named, err := reference.ParseNormalizedNamed(name)
	if err != nil || b.builder != "buildah" {
		return []string{name}
	}
	tagged := reference.TagNameOnly(named)
	all := []string{name, named.String(), reference.FamiliarString(tagged), tagged.String()}
	slices.Sort(all)
	return slices.Compact(all)
}

// familiarName returns the name of an image as BuildKit writes it: without docker.io/library/ and :latest.
func familiarName(image string) string {
	if named, err := reference.ParseNormalizedNamed(image); err == nil {
		image = reference.FamiliarString(named)
	}
	return strings.TrimSuffix(image, ":latest")
}
