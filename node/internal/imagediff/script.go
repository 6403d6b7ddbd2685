package imagediff

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// The strings in a rebuild script are untrusted. These patterns reject values that git or a builder could
// misinterpret; the values are also quoted for sh.
var (
	urlRegexp      = lazyregexp.New(`^((https|git)://|ssh://(\w[\w.-]*@)?)[\w\[][\w.:\[\]-]*/[^#?\s]+$|^\w[\w.-]*@\w[\w.-]*:[^#?\s-][^#?\s]*$`)
	revisionRegexp = lazyregexp.New(`^\w[\w./+-]*$`)
	commitRegexp   = lazyregexp.New(`^([0-9a-f]{40}|[0-9a-f]{64})$`)
	baseRegexp     = lazyregexp.New(`^\w[\w.:/-]*@sha256:[0-9a-f]{64}$`)
	platformRegexp = lazyregexp.New(`^\w+(/\w+){1,2}$`)
	epochRegexp    = lazyregexp.New(`^[0-9]{1,12}$`)
	plainRegexp    = lazyregexp.New(`^[\w@%+=:,./-]+$`)
	wordRegexp     = lazyregexp.New(`[a-z0-9]+([._-][a-z0-9]+)*`)
)

func isPrintable(text string) bool {
	return len(text) <= 4096 && utf8.ValidString(text) && !strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) })
}

// validate returns an error if any field is unsafe to put in a shell script or to display.
func (r recipe) validate() error {
	texts := []string{r.url, r.revision, r.dir, r.dockerfile, r.target}
	for _, pairs := range []map[string]string{r.args, r.labels} {
		for name, value := range pairs {
			texts = append(texts, name+"="+value)
		}
	}
	for _, text := range texts {
		if !isPrintable(text) || strings.HasPrefix(text, "-") {
			return fmt.Errorf("%.100q has control characters, begins with -, or is too long", text)
		}
	}
	for _, p := range []string{r.dir, r.dockerfile} {
		if strings.HasPrefix(p, "/") || strings.Contains(p, "://") || strings.Contains("/"+p+"/", "/../") {
			return fmt.Errorf("the path %.100q leads out of the source", p)
		}
	}
	for name, d := range r.bases {
		if !baseRegexp().MatchString(name + "@" + d) {
			return fmt.Errorf("the base image %.100q has no valid name and digest", name)
		}
	}
	if !urlRegexp().MatchString(r.url) {
		return fmt.Errorf("the source %.100q is not a URL that uses https, ssh or git and has no password", r.url)
	}
	if r.revision != "" && !revisionRegexp().MatchString(r.revision) {
		return fmt.Errorf("%.100q is not a commit", r.revision)
	}
	return nil
}

// String returns a one-line description of the source that the image was built from.
func (r recipe) String() string {
	text := r.url
	if r.dir != "" {
		text += ", directory " + r.dir + ","
	}
	if commitRegexp().MatchString(r.revision) {
		text += " at " + r.revision[:7]
	} else if r.revision != "" {
		text += " at " + r.revision
	}
	if text = strings.TrimSuffix(text, ",") + ", says " + r.claimedBy; r.isHint {
		text += "; this is only a hint: it was built from a local directory"
	}
	return text
}

func shellQuote(word string) string {
	if plainRegexp().MatchString(word) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

// build holds the state for generating a rebuild script: the recipe and the properties of the expected image.
type build struct {
	recipe
	builder         string
	image           string // the image to rebuild, as the user named it
	name            string // repository name, or the same as image
	platforms       []string
	defaultPlatform string // used if the builder supports only one platform at a time
	created         string // creation time in Unix seconds; "" if unknown
	isDockerFormat  bool   // the manifest is in Docker's format, not OCI's
	insecure        bool

	notes, commands []string
}

func (b *build) addCommand(words ...string) {
	for i, w := range words {
		words[i] = shellQuote(w)
	}
	b.commands = append(b.commands, strings.Join(words, " "))
}

// script returns the rebuild script. The commands are joined with &&, so that a stale image is never compared after a
// failed build.
func (b *build) script() (string, error) {
	if err := b.validate(); err != nil {
		return "", err
	}
	if !isPrintable(b.image) || strings.HasPrefix(b.image, "-") ||
		slices.ContainsFunc(b.platforms, func(p string) bool { return !platformRegexp().MatchString(p) }) {
		return "", fmt.Errorf("the name %.100q or the platforms %.100q cannot be used in a script", b.image, b.platforms)
	}
	b.notes = []string{"built from " + b.String()}
	if !commitRegexp().MatchString(b.revision) {
		b.notes = append(b.notes, b.revision+" is not a whole commit id, so it may mean other files by now")
	}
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
	return "# " + strings.Join(b.notes, "\n# ") + "\n" + strings.Join(b.commands, " &&\n") + "\n", nil
}

// build appends the command that runs builder. The build context must already be shell-quoted.
func (b *build) build(builder string, options []string, context string) {
	b.addCommand(append(strings.Fields(builder), options...)...)
	command := &b.commands[len(b.commands)-1]
	if epoch := b.buildArgs()["SOURCE_DATE_EPOCH"]; b.builder == "buildah" && epochRegexp().MatchString(epoch) {
		// A buildah that has --rewrite-timestamp refuses --timestamp together with SOURCE_DATE_EPOCH. The script
		// may run on another machine, so it chooses the flag itself.
		*command += " $(buildah build --help | grep -om1 -e --rewrite-timestamp || echo --timestamp " + epoch + ")"
	}
	*command += " " + context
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

func (b *build) options() []string {
	all := []string{"--no-cache"}
	args := b.buildArgs()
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
	for _, name := range slices.Sorted(maps.Keys(args)) {
		all = append(all, "--build-arg", name+"="+args[name])
	}
	for _, name := range slices.Sorted(maps.Keys(b.labels)) {
		all = append(all, "--label", name+"="+b.labels[name])
	}
	if b.dockerfile != "" && b.dockerfile != "Dockerfile" && !b.needsClone() {
		all = append(all, "-f", b.dockerfile)
	}
	if b.target != "" {
		all = append(all, "--target", b.target)
	}
	return append(all, b.pins()...)
}

func (b *build) pins() (all []string) {
	scheme := map[string]string{"buildx": "docker-image://", "buildah": "container-image://"}[b.builder]
	for _, name := range slices.Sorted(maps.Keys(b.bases)) {
		if pinned := name + "@" + b.bases[name]; scheme != "" {
			all = append(all, "--build-context", name+"="+scheme+pinned)
		} else {
			b.notes = append(b.notes, "Docker's old builder cannot pin the base image "+pinned+"; --with buildx or --with buildah can")
		}
	}
	return all
}

// needsClone reports whether the script must clone the source itself. Builders can fetch git URLs, but not all of them
// support ssh.
func (b *build) needsClone() bool {
	return !strings.HasPrefix(b.url, "https://") && !strings.HasPrefix(b.url, "git://")
}

// context returns the shell-quoted build context. It appends commands to clone the source if needed.
func (b *build) context() string {
	if b.needsClone() {
		b.commands = append(b.commands, `source=$(mktemp -d)`,
			fmt.Sprintf(`(umask 022 && cd "$source" && git init -q && git fetch -q %s %s && git checkout -q FETCH_HEAD)`,
				shellQuote(b.url), shellQuote(b.revision)))
		return `-f "$source"` + shellQuote(path.Join("/", b.dir, cmp.Or(b.dockerfile, "Dockerfile"))) + ` "$source"` + shellQuote("/"+b.dir)
	}
	url := strings.TrimSuffix(b.url, "/")
	if strings.HasPrefix(url, "https://") && !strings.HasSuffix(url, ".git") { // or builders treat the URL as a file
		url += ".git"
	}
	return shellQuote(strings.TrimSuffix(url+"#"+b.revision+":"+b.dir, ":"))
}
