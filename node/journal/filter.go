package journal

import (
	"bytes"
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
)

// Filter says which entries are wanted; what is empty lets all through.
type Filter struct {
	// Image is a name as people type it, with a tag or without, a digest, or an image's id;
	// of both the first 12 digits will do.
	Image string
	// Container is its name, or the beginning of its id.
	Container string
	// Since and Until bound when it happened.
	Since, Until time.Time
}

// span is its time, in milliseconds since 1970.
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

// matcher is a filter made ready.
type matcher struct {
	Filter
	image imageName
	hex   string   // of the image, if it may be a digest
	ids   []string // of containers that had the name for a time
	// needles: one of them is in every entry that matches; nil: nothing is known of that.
	needles [][]byte
}

// maxNeedles is up to how many of them it costs less to look for them than to read all entries.
const maxNeedles = 16

// compile prepares a search in a journal.
func (f Filter) compile(ctx context.Context, j *Journal) (matcher, error) {
	w := f.compileSimple()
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

// compileSimple is a filter made ready, where no container was renamed.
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
		w.needles = [][]byte{needle} // else JSON may write it in another way
	}
	return w
}

// mayMatch reports whether there may be something in bytes of the journal.
func (w matcher) mayMatch(b []byte) bool {
	return w.needles == nil || slices.ContainsFunc(w.needles, func(needle []byte) bool { return bytes.Contains(b, needle) })
}

// matches reports whether an event is wanted.
func (w matcher) matches(e runs.Event) bool {
	switch {
	case !w.Since.IsZero() && e.At.Before(w.Since), !w.Until.IsZero() && e.At.After(w.Until):
		return false
	case w.Container != "" && !w.isContainer(e):
		return false
	}
	return w.Filter.Image == "" || w.isImage(e)
}

func (w matcher) isContainer(e runs.Event) bool {
	if e.Kind != runs.Container && (e.Kind != runs.Watch || e.Action != runs.Found) {
		return false
	}
	return e.Name == strings.TrimPrefix(w.Container, "/") || slices.Contains(w.ids, e.ID) || isHex(w.Container) && strings.HasPrefix(e.ID, w.Container)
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
		return w.image.tag == name.tag || name.tag == "" && name.digest == "" && w.image.tag == "latest"
	}
	return true
}

// imageName is a reference to an image taken apart.
type imageName struct{ repo, tag, digest string }

// parseImageName reads one as Docker does: nginx, library/nginx and docker.io/library/nginx are the
// same, and so is what was pulled through a registry on this machine.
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
