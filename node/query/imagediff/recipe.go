package imagediff

import (
	"cmp"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// The strings in a rebuild script are untrusted. These patterns reject values that git or a builder could
// misinterpret; the values are also quoted for sh.
var (
	urlRegexp = lazyregexp.New(`^((https|git)://|ssh://(\w[\w.-]*@)?)[\w\[][\w.:\[\]-]*/[^#?\s]+$|` +
		`^\w[\w.-]*@\w[\w.-]*:[^#?\s-][^#?\s]*$`)
	revisionRegexp = lazyregexp.New(`^\w[\w./+-]*$`)
	commitRegexp   = lazyregexp.New(`^([0-9a-f]{40}|[0-9a-f]{64})$`)
	baseRegexp     = lazyregexp.New(`^\w[\w.:/-]*@sha256:[0-9a-f]{64}$`)
	nameRegexp     = lazyregexp.New(`^\w[\w.:/@-]*$`)
	platformRegexp = lazyregexp.New(`^\w+(/\w+){1,2}$`)
	epochRegexp    = lazyregexp.New(`^[0-9]{1,12}$`)
)

// maxWarnings limits the warnings about parts of an image's build that a rebuild script cannot reproduce.
const maxWarnings = 100

// A gitSource is a directory in one revision of a git repository.
type gitSource struct{ url, revision, dir string }

// spdxRefRegexp splits a URL whose path ends in @REF.
var spdxRefRegexp = lazyregexp.New(`^(\w+://[^/]+/[^@]*[^@/]|[^@/]+@[^@/]+:[^@]+)@(.+)$`)

// parseGitSource parses URL#REF:DIR and URL?ref=REF&subdir=DIR, which builders use, and SPDX's git+URL@REF. A
// non-empty commit takes precedence over REF.
func parseGitSource(uri, commit string) gitSource {
	uri, fragment, _ := strings.Cut(strings.TrimPrefix(uri, "git+"), "#")
	uri, rawQuery, _ := strings.Cut(uri, "?")
	ref, dir, _ := strings.Cut(fragment, ":")
	if m := spdxRefRegexp().FindStringSubmatch(uri); m != nil {
		uri, ref = m[1], m[2]
	}
	query, _ := url.ParseQuery(rawQuery) // it returns the valid pairs despite errors
	return gitSource{
		url:      uri,
		revision: cmp.Or(commit, ref, query.Get("ref"), query.Get("tag"), query.Get("branch")),
		dir:      cmp.Or(dir, query.Get("subdir")),
	}
}

// repository returns s.url without a trailing "/" or ".git", for comparing git URLs.
func (s gitSource) repository() string {
	return strings.TrimSuffix(strings.TrimSuffix(s.url, "/"), ".git")
}

// contextURL returns s in the form that builders take as a build context.
func (s gitSource) contextURL() string {
	address := strings.TrimSuffix(s.url, "/")
	if strings.HasPrefix(address, "https://") { // without the suffix, builders treat the URL as a file
		address = s.repository() + ".git"
	}
	return strings.TrimSuffix(address+"#"+s.revision+":"+s.dir, ":")
}

// recipe describes how an image was built. Its fields are untrusted input.
type recipe struct {
	gitSource
	dockerfile   string // path from the build context; it begins with ../ if the file is elsewhere in the repository
	target       string
	args, labels map[string]string
	bases        map[string]string // digests of base images, keyed by the name in FROM
	contexts     map[string]string // named build contexts that are images or URLs
	contextDirs  map[string]string // named build contexts that are directories of the repository
	isOffline    bool              // RUN steps had no network

	hasAllArgs, hasAllBases bool // whether all build arguments, and all base images, are known
	isDirKnown              bool // the build context directory is known, so "" means the repository's root
	isHint                  bool // the image was built from a local checkout, which may have differed from the commit

	claimedBy string   // where this information comes from
	warnings  []string // the parts of the build that a script cannot reproduce; one line each
}

func newRecipe() recipe {
	return recipe{
		args:        map[string]string{},
		labels:      map[string]string{},
		bases:       map[string]string{},
		contexts:    map[string]string{},
		contextDirs: map[string]string{},
	}
}

// warn adds a warning. Format untrusted text with %q, so that the warning stays on one line.
func (r *recipe) warn(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); len(r.warnings) < maxWarnings && !slices.Contains(r.warnings, text) {
		r.warnings = append(r.warnings, text)
	}
}

// setSource replaces r's git repository and revision. It keeps the build context directory unless s names one.
func (r *recipe) setSource(s gitSource) {
	r.url, r.revision = s.url, s.revision
	if s.dir != "" {
		r.setDir(s.dir)
	}
}

// setDir sets the build context to a directory of the repository.
func (r *recipe) setDir(dir string) {
	r.dir, r.isDirKnown = strings.TrimPrefix(path.Clean(dir), "/"), true
	if r.dir == "." {
		r.dir = ""
	}
}

// setDockerfile sets the Dockerfile by its path from the top of the repository. Call it after setDir.
func (r *recipe) setDockerfile(file string) {
	if inside, ok := strings.CutPrefix(path.Clean(file), r.dir+"/"); ok || r.dir == "" {
		r.dockerfile = inside
	} else {
		r.dockerfile = path.Join(strings.Repeat("../", 1+strings.Count(r.dir, "/")), file)
	}
}

// dockerfilePath returns the Dockerfile's path from the top of the repository.
func (r recipe) dockerfilePath() string { return path.Join(r.dir, cmp.Or(r.dockerfile, "Dockerfile")) }

// isInside reports whether the path p stays inside the directory that it is relative to.
func isInside(p string) bool {
	return !strings.HasPrefix(p, "/") && !strings.Contains(p, "://") && !strings.Contains("/"+p+"/", "/../")
}

// validate returns an error if r's git source, Dockerfile path, target stage or base images are unsafe to put in a
// shell script or to display. The other fields are checked where they are used, because a script can leave them out.
func (r recipe) validate() error {
	for _, text := range []string{r.url, r.revision, r.dir, r.dockerfile, r.target} {
		if !isOperand(text) {
			return fmt.Errorf("%.100q has control characters, begins with -, or is too long", text)
		}
	}
	for _, p := range []string{r.dir, r.dockerfilePath(), strings.ReplaceAll(r.dockerfile, "../", "")} {
		if !isInside(p) {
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
	word := func(s string) string { // several words of the author could pass for the rest of the sentence
		if strings.ContainsFunc(s, func(c rune) bool { return c <= ' ' || c > '~' }) {
			return fmt.Sprintf("%q", s)
		}
		return s
	}
	text := word(r.url)
	if r.dir != "" {
		text += ", directory " + word(r.dir) + ","
	}
	if commitRegexp().MatchString(r.revision) {
		text += " at " + r.revision[:7]
	} else if r.revision != "" {
		text += " at " + word(r.revision)
	}
	if text = strings.TrimSuffix(text, ",") + ", says " + r.claimedBy; r.isHint {
		text += "; this is only a hint: it was built from a local directory"
	}
	return text
}
