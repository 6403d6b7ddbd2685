package imagediff

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

var wordRegexp = lazyregexp.New(`[a-z0-9]+([._-][a-z0-9]+)*`)

// build holds the state for generating a rebuild script: the recipe and the properties of the expected image.
type build struct {
	recipe
	builder         string
	image           string // the image to rebuild, as the user named it
	name            string // the image's repository name or, if it has none, the name that the user gave
	platforms       []string
	defaultPlatform string // used if the builder supports only one platform at a time
	created         string // creation time in Unix seconds; "" if unknown
	isDockerFormat  bool   // the manifest is in Docker's format, not OCI's
	insecure        bool

	notes, commands []string
}

func (b *build) addCommand(words ...string) { b.commands = append(b.commands, shellJoin(words...)) }

// script returns the rebuild script. The commands are joined with &&, so that a stale image is never compared after a
// failed build.
func (b *build) script() (string, error) {
	if err := b.validate(); err != nil {
		return "", err
	}
	if !isOperand(b.image) ||
		slices.ContainsFunc(b.platforms, func(p string) bool { return !platformRegexp().MatchString(p) }) {
		return "", fmt.Errorf("the name %.100q or the platforms %.100q cannot be used in a script", b.image, b.platforms)
	}
	b.notes = []string{"built from " + b.String()}
	if !commitRegexp().MatchString(b.revision) {
		b.notes = append(b.notes, b.revision+" is not a whole commit id, so it may mean other files by now")
	}
	b.warnOfGaps()
	b.dropUnusableContexts()
	options, context := b.options(), b.context()
	short := b.shortName()
	tag, file := short+":rebuilt", short+"-rebuilt.tar"
	result := "oci-archive:" + file
	switch isMany := len(b.platforms) > 1; {
	case b.builder == "docker":
		b.build("docker build", append(options, "-t", tag), context)
		result = "docker-daemon:" + tag
	case b.builder == "buildx" && isMany:
		b.build("docker buildx build", append(options, "--output", "type=oci,dest="+file), context)
	case b.builder == "buildx":
		b.build("docker buildx build", append(options, "--load", "-t", tag), context)
		result = "docker-daemon:" + tag
	case isMany:
		b.commands = append(b.commands, "{ buildah manifest rm "+tag+" 2>/dev/null || true; }")
		b.build("buildah build", append(options, "--manifest", tag), context)
		b.addCommand("buildah", "manifest", "push", "--all", tag, result)
	default:
		b.build("buildah build", append(options, "-t", tag), context)
		b.addCommand("buildah", "push", tag, result)
	}
	if b.addCommand("dockchain", "diff", b.image, result); b.insecure {
		b.commands[len(b.commands)-1] += " --insecure"
	}
	for _, warning := range b.warnings {
		b.notes = append(b.notes, "warning: "+warning)
	}
	return "# " + strings.Join(b.notes, "\n# ") + "\n" + strings.Join(b.commands, " &&\n") + "\n", nil
}

// warnOfGaps adds warnings if the original build's context directory or some of its base images are unknown.
func (b *build) warnOfGaps() {
	if !b.isDirKnown {
		b.warn("no provenance names the build's directory; if it was not the top of the repository, " +
			"use --source URL#COMMIT:DIRECTORY")
	}
	if !b.hasAllBases {
		b.warn("no provenance lists all base images, so some may have changed since")
	}
}

// build appends to the rebuild script the command that runs builder. The options and the build context must already be
// shell-quoted.
func (b *build) build(builder string, options []string, context string) {
	command := builder + " " + strings.Join(options, " ")
	if epoch := b.buildArgs()["SOURCE_DATE_EPOCH"]; b.builder == "buildah" && epochRegexp().MatchString(epoch) {
		// A buildah that has --rewrite-timestamp refuses --timestamp together with SOURCE_DATE_EPOCH. The script
		// may run on another machine, so it chooses the flag itself.
		command += " $(buildah build --help | grep -om1 -e --rewrite-timestamp || echo --timestamp " + epoch + ")"
	}
	b.commands = append(b.commands, command+" "+context)
}

// shortName returns a name for the rebuilt image, derived from the last path element of the original's name.
func (b *build) shortName() string {
	name, _, _ := strings.Cut(path.Base(strings.ToLower(b.name)), "@")
	return cmp.Or(wordRegexp().FindString(name[:min(len(name), 64)]), "image")
}

// buildArgs returns the recipe's build arguments. SOURCE_DATE_EPOCH defaults to the image's creation time.
func (b *build) buildArgs() map[string]string {
	args := map[string]string{"SOURCE_DATE_EPOCH": cmp.Or(b.created, "0")}
	maps.Copy(args, b.args)
	return args
}

// options returns the builder's shell-quoted options.
func (b *build) options() []string {
	all := []string{"--no-cache"}
	if b.builder == "buildah" {
		all = append(all, "--http-proxy=false", "--identity-label=false") // the proxy's address may have a password
		if b.isDockerFormat {
			all = append(all, "--format", "docker")
		}
	}
	if b.builder == "docker" && len(b.platforms) > 1 {
		b.platforms = []string{b.defaultPlatform}
		b.notes = append(b.notes,
			"this builds "+b.defaultPlatform+" alone; --with buildx or --with buildah builds all platforms")
	}
	if list := strings.Join(b.platforms, ","); list != hostPlatform {
		all = append(all, "--platform", list)
	}
	all = slices.Concat(all, b.assignments("--build-arg", b.buildArgs()), b.assignments("--label", b.labels))
	if b.dockerfile != "" && b.dockerfile != "Dockerfile" && !b.needsClone() {
		all = append(all, shellJoin("-f", b.dockerfile))
	}
	if b.target != "" {
		all = append(all, shellJoin("--target", b.target))
	}
	if b.isOffline {
		all = append(all, "--network", "none")
	}
	return slices.Concat(all, b.namedContexts(), b.pins())
}

// assignments returns the shell-quoted option "flag NAME=VALUE" for each entry of values. It skips, with a warning,
// entries that are too long or cannot be quoted safely.
func (b *build) assignments(flag string, values map[string]string) (all []string) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if pair := name + "=" + values[name]; name != "" && isOperand(name) && canQuote(pair) {
			all = append(all, shellJoin(flag, pair))
		} else {
			b.warn("the script leaves out %s %.100q, which is too long or cannot be quoted", flag, name)
		}
	}
	return all
}
