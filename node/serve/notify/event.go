package notify

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/node/query/views"
)

// Event is one push, pull, mount or delete in a registry's notification, with the fields that CNCF Distribution v2 and
// v3 send.
type Event struct {
	ID        string    `json:"id,omitempty"`
	Timestamp time.Time `json:"timestamp"`
	Action    string    `json:"action,omitempty"`
	Target    Target    `json:"target"`
	Request   Request   `json:"request"`
	Actor     Actor     `json:"actor"`
	Source    Source    `json:"source"`
}

// Target is what was pushed, pulled, mounted or deleted. A delete has only the
// repository, and the digest or the tag.
type Target struct {
	MediaType      string      `json:"mediaType,omitempty"`
	Digest         string      `json:"digest,omitempty"`
	Size           int64       `json:"size,omitempty"`
	Length         int64       `json:"length,omitempty"` // the same as Size
	Repository     string      `json:"repository,omitempty"`
	FromRepository string      `json:"fromRepository,omitempty"` // source of a blob mount
	URL            string      `json:"url,omitempty"`            // location of the content; this node never requests it
	Tag            string      `json:"tag,omitempty"`
	References     []Reference `json:"references,omitempty"`
}

// Reference is a descriptor in a manifest.
type Reference struct {
	MediaType string `json:"mediaType,omitempty"`
	Digest    string `json:"digest,omitempty"`
	Size      int64  `json:"size,omitempty"`
}

// Request describes the HTTP request that caused an event.
type Request struct {
	ID        string `json:"id"`
	Addr      string `json:"addr,omitempty"`
	Host      string `json:"host,omitempty"`
	Method    string `json:"method"`
	UserAgent string `json:"useragent"`
}

// Actor is the user who caused an event, if the registry knows.
type Actor struct {
	Name string `json:"name,omitempty"`
}

// Source identifies the registry instance that generated an event.
type Source struct {
	Addr       string `json:"addr,omitempty"`
	InstanceID string `json:"instanceID,omitempty"`
}

// Limits on an event's fields, in bytes except for maxReferences. Overlong identifiers are rejected, and descriptive
// text is truncated.
const (
	maxID         = 256
	maxRepository = 255
	maxDigest     = 256
	maxMediaType  = 255
	maxText       = 512
	maxURL        = 2048
	maxReferences = 16384
)

// Name patterns from the distribution specification. A repository may also start with host:port, which the local
// registry uses for upstream images.
var (
	repositoryRegexp = lazyregexp.New(`^(?:[a-z0-9.-]+:[0-9]{1,5}/)?[a-z0-9]+(?:(?:\.|_|__|-+)[a-z0-9]+)*(?:/[a-z0-9]+(?:(?:\.|_|__|-+)[a-z0-9]+)*)*$`)
	tagRegexp        = lazyregexp.New(`^[a-zA-Z0-9_][a-zA-Z0-9._-]{0,127}$`)
	digestRegexp     = lazyregexp.New(`^[a-z0-9]+(?:[+._-][a-z0-9]+)*:[a-zA-Z0-9=_-]+$`)
)

func checkRepository(name string) error {
	if len(name) > maxRepository || !repositoryRegexp().MatchString(name) {
		return fmt.Errorf("%q is not the name of a repository", excerpt(name))
	}
	return nil
}

// unmarshalEvent parses and validates one event, ignoring unknown fields.
func unmarshalEvent(raw []byte) (Event, error) {
	var e Event
	if err := json.Unmarshal(raw, &e); err != nil {
		return e, fmt.Errorf("reading the event: %w", err)
	}
	return e, e.check()
}

// check validates the event's identifying fields and sanitizes its descriptive ones.
func (e *Event) check() error {
	t := &e.Target
	switch e.Action {
	case views.ActionPush, views.ActionPull, views.ActionMount, views.ActionDelete:
	default:
		return fmt.Errorf("action %q is unknown", excerpt(e.Action))
	}
	if len(e.ID) > maxID {
		return errors.New("the id is too long")
	}
	if err := checkRepository(t.Repository); err != nil {
		return err
	}
	if t.FromRepository != "" {
		if err := checkRepository(t.FromRepository); err != nil {
			return err
		}
	}
	if t.Tag != "" && !tagRegexp().MatchString(t.Tag) {
		return fmt.Errorf("%q is not a tag", excerpt(t.Tag))
	}
	if err := checkContent(t.MediaType, t.Digest, t.Size); err != nil {
		return err
	}
	if t.Length < 0 {
		return fmt.Errorf("length %d", t.Length)
	}
	if len(t.References) > maxReferences {
		return fmt.Errorf("%d references", len(t.References))
	}
	for i, r := range t.References {
		if err := checkContent(r.MediaType, r.Digest, r.Size); err != nil {
			return fmt.Errorf("reference %d: %w", i, err)
		}
	}
	e.sanitize()
	return nil
}

func checkContent(mediaType, digest string, size int64) error {
	switch {
	case len(mediaType) > maxMediaType || !printable(mediaType):
		return fmt.Errorf("%q is not a media type", excerpt(mediaType))
	case digest != "" && (len(digest) > maxDigest || !digestRegexp().MatchString(digest)):
		return fmt.Errorf("%q is not a digest", excerpt(digest))
	case size < 0:
		return fmt.Errorf("size %d", size)
	}
	return nil
}

func (e *Event) sanitize() {
	e.ID = sanitizeLine(e.ID, maxID)
	if e.Timestamp = e.Timestamp.UTC(); e.Timestamp.Year() < 2000 || e.Timestamp.Year() > 9998 {
		e.Timestamp = time.Time{} // replaced later by the time of receipt
	}
	e.Target.URL = sanitizeLine(e.Target.URL, maxURL)
	for _, s := range []*string{
		&e.Request.ID, &e.Request.Addr, &e.Request.Host, &e.Request.Method, &e.Request.UserAgent,
		&e.Actor.Name, &e.Source.Addr, &e.Source.InstanceID,
	} {
		*s = sanitizeLine(*s, maxText)
	}
}

// sanitizeLine replaces unprintable characters in untrusted text and truncates it to max bytes.
func sanitizeLine(s string, max int) string {
	s = strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return utf8.RuneError
	}, s)
	if len(s) <= max {
		return s
	}
	for max > 0 && !utf8.RuneStart(s[max]) {
		max--
	}
	return s[:max]
}

func printable(s string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool { return r < ' ' || r > '~' })
}

// excerpt sanitizes and shortens s for use in an error message.
func excerpt(s string) string { return sanitizeLine(s, 64) }

// size returns the content size from Size or, if that is zero, from Length.
func (t Target) size() int64 {
	if t.Size != 0 {
		return t.Size
	}
	return t.Length
}

// tag returns the tag by which the target was requested, or "". Old registries report it only in the URL.
func (t Target) tag() string {
	if t.Tag != "" {
		return t.Tag
	}
	ref := manifestIn(t.URL)
	if strings.Contains(ref, ":") || !tagRegexp().MatchString(ref) {
		return ""
	}
	return ref
}

// manifestIn returns the tag or digest that follows "/manifests/" in a URL, or "".
func manifestIn(link string) string {
	u, err := url.Parse(link)
	if err != nil {
		return ""
	}
	i := strings.LastIndex(u.Path, "/manifests/")
	if i < 0 {
		return ""
	}
	return u.Path[i+len("/manifests/"):]
}

// kind classifies an event's target as a blob, a manifest or an index.
type kind int

const (
	kindBlob kind = iota
	kindManifest
	kindIndex
)

func (t Target) kind() kind {
	switch mediaType, _, _ := strings.Cut(t.MediaType, ";"); strings.TrimSpace(mediaType) {
	case "application/vnd.oci.image.index.v1+json", "application/vnd.docker.distribution.manifest.list.v2+json":
		return kindIndex
	case "application/vnd.oci.image.manifest.v1+json", "application/vnd.oci.artifact.manifest.v1+json",
		"application/vnd.docker.distribution.manifest.v2+json",
		"application/vnd.docker.distribution.manifest.v1+json", "application/vnd.docker.distribution.manifest.v1+prettyjws":
		return kindManifest
	case "", "application/json":
		if t.Tag != "" || manifestIn(t.URL) != "" {
			return kindManifest
		}
	}
	return kindBlob
}
