package journal

import (
	"bytes"
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/audit/daylist"
	"github.com/dockchains/dockchain/reputation/runs"
)

// Filter selects journal entries. Zero fields match everything.
type Filter struct {
	// Image is an image name with an optional tag, a digest, or an image ID. Digests and IDs may be shortened to 12
	// hex digits.
	Image string
	// Container is a container name or ID prefix.
	Container string
	// Since and Until are inclusive bounds on the event time.
	Since, Until time.Time
}

// span returns the filter's time range in Unix milliseconds.
func (f Filter) span() (since, until int64) {
	since, until = math.MinInt64, math.MaxInt64
	if !f.Since.IsZero() {
		since = f.Since.UnixMilli()
	}
	if !f.Until.IsZero() {
		until = f.Until.UnixMilli()
	}
	return since, until
}

// matcher is a compiled Filter.
type matcher struct {
	Filter
	image   imageName
	hex     string     // Filter.Image as hex digits, if it could be a digest
	ids     []string   // IDs of containers renamed to or from Filter.Container
	related relatedIDs // the images and containers that other entries connect with Filter.Image
	// needles is a prefilter: every matching entry contains at least one of these substrings. nil disables it.
	needles [][]byte
}

// maxNeedles limits the substrings that a query searches raw entries for, to avoid decoding those that cannot match.
// With more substrings, decoding every entry is cheaper.
const maxNeedles = 16

// compile returns a matcher for f that also follows the container renames and the IDs of images recorded in j. It
// knows at least the entries that j had before the call.
func (f Filter) compile(ctx context.Context, j *Journal) (w matcher, err error) {
	w = f.compileSimple()
	if f.Image != "" {
		if w.related, err = j.relatedTo(ctx, w); err != nil {
			return w, err
		}
		w.needles = w.related.addNeedles(w.needles)
	}
	if f.Container == "" {
		return w, nil
	}
	others, err := j.renamedContainers(ctx, strings.TrimPrefix(f.Container, "/"))
	for _, c := range others {
		if w.ids = append(w.ids, c.id); w.needles != nil && !strings.Contains(c.other, f.Container) {
			w.needles = append(w.needles, []byte(c.id))
		}
	}
	if len(w.needles) > maxNeedles {
		w.needles = nil
	}
	return w, err
}

// compileSimple returns a matcher for f that judges each entry alone.
func (f Filter) compileSimple() matcher {
	w := matcher{Filter: f}
	var needle []byte
	if f.Image != "" {
		w.image = parseImageName(f.Image)
		if hex := strings.TrimPrefix(f.Image, "sha256:"); len(hex) >= 12 && isHex(hex) {
			w.hex = hex
		}
		needle = []byte(w.image.repo[strings.LastIndexByte(w.image.repo, '/')+1:])
		if w.hex != "" {
			needle = []byte(w.hex)
		}
	} else {
		needle = []byte(strings.TrimPrefix(f.Container, "/"))
	}
	if !bytes.ContainsAny(needle, "\"\\") && !bytes.ContainsFunc(needle, func(r rune) bool { return r < 0x20 || r > 0x7e }) {
		w.needles = [][]byte{needle} // safe, because JSON does not escape these bytes
	}
	return w
}

// mayMatch reports whether the raw journal bytes b could contain a matching entry.
func (w matcher) mayMatch(b []byte) bool {
	return w.needles == nil || slices.ContainsFunc(w.needles, func(needle []byte) bool { return bytes.Contains(b, needle) })
}

// matches reports whether e satisfies the filter. The daily lists never do.
func (w matcher) matches(e runs.Event) bool {
	return w.includes(e.At) && !daylist.Has(&e) && w.matchesSubject(e)
}

func (f Filter) includes(at time.Time) bool {
	return (f.Since.IsZero() || !at.Before(f.Since)) && (f.Until.IsZero() || !at.After(f.Until))
}

// matchesSubject reports whether e is about the filter's container and image.
func (w matcher) matchesSubject(e runs.Event) bool {
	if w.Container != "" && !w.isContainer(e) {
		return false
	}
	return w.Filter.Image == "" || w.isImage(e) || w.isRelated(e)
}

// byDigest reports whether the filter selects an image by its content, rather than by a name.
func (w matcher) byDigest() bool { return w.hex != "" || w.image.digest != "" }

// isRelated reports whether e is about the filter's image, although it lacks the name or digest that was asked for.
func (w matcher) isRelated(e runs.Event) bool {
	if e.Kind != runs.Image {
		return w.related.containers[e.ID]
	}
	return w.related.images[e.ID] && (e.Name == "" || (w.byDigest() && w.mayBeDigest(e, e.Name)))
}

// mayBeDigest reports whether e, which calls its image ref, has no digest or repository that contradicts the filter.
func (w matcher) mayBeDigest(e runs.Event, ref string) bool {
	return e.Digest == "" && (w.hex != "" || parseImageName(ref).repo == w.image.repo)
}

func (w matcher) isContainer(e runs.Event) bool {
	if e.Kind != runs.Container && (e.Kind != runs.Watch || (e.Action != runs.Found && e.Action != daylist.Running)) {
		return false
	}
	return e.Name == strings.TrimPrefix(w.Container, "/") || slices.Contains(w.ids, e.ID) || (isHex(w.Container) && strings.HasPrefix(e.ID, w.Container))
}

func (w matcher) isImage(e runs.Event) bool {
	ref, id := e.Image, e.Config
	if e.Kind == runs.Image {
		ref = e.Name
		if id == "" {
			id = e.ID
		}
	}
	if w.hex != "" {
		for _, d := range []string{id, e.Digest, parseImageName(ref).digest, ref} {
			if strings.HasPrefix(strings.TrimPrefix(d, "sha256:"), w.hex) {
				return true
			}
		}
	}
	name := parseImageName(ref)
	switch {
	case ref == "" || name.repo != w.image.repo:
		return false
	case w.image.digest != "":
		return w.image.digest == name.digest || w.image.digest == e.Digest || w.image.digest == id
	case w.image.tag != "":
		return w.image.tag == name.tag || (name.tag == "" && name.digest == "" && w.image.tag == "latest")
	}
	return true
}

// imageName is a parsed image reference.
type imageName struct{ repo, tag, digest string }

// parseImageName parses and normalizes a reference, so that nginx, library/nginx and docker.io/library/nginx are
// equal. It also strips a localhost registry.
func parseImageName(ref string) (n imageName) {
	ref, n.digest, _ = strings.Cut(strings.TrimSpace(ref), "@")
	if host, rest, ok := strings.Cut(ref, "/"); ok {
		if name, _, _ := strings.Cut(host, ":"); name == "localhost" || name == "127.0.0.1" {
			ref = rest
		}
	}
	if i := strings.LastIndexByte(ref, ':'); i > strings.LastIndexByte(ref, '/') {
		ref, n.tag = ref[:i], ref[i+1:]
	}
	for _, usual := range []string{"index.docker.io/", "docker.io/", "library/"} {
		ref = strings.TrimPrefix(ref, usual)
	}
	n.repo = ref
	return n
}

func isHex(s string) bool {
	return s != "" && strings.Trim(s, "0123456789abcdef") == ""
}
