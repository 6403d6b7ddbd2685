package image

import (
	"time"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
)

// config holds the fields of an image config that this package uses. The platform may be zero.
type config struct {
	platform ocispec.Platform
	labels   map[string]string
	created  *time.Time
}

// parseConfig parses an image config, with the same strict JSON rules as manifests.
func parseConfig(b []byte) (c config, err error) {
	if err := checkJSON(b); err != nil {
		return c, err
	}
	o, err := openObject(b, "os", "architecture", "variant", "os.version", "created", "config")
	if err != nil {
		return c, err
	}
	for name, v := range map[string]any{
		"os": &c.platform.OS, "architecture": &c.platform.Architecture, "variant": &c.platform.Variant,
		"os.version": &c.platform.OSVersion,
	} {
		if err := o.get(name, v); err != nil {
			return c, err
		}
	}
	if c.created, err = o.time("created"); err != nil {
		return c, err
	}
	if !o.has("config") {
		return c, nil
	}
	run, err := openObject(o["config"], "Labels")
	if err != nil {
		return c, err
	}
	return c, run.get("Labels", &c.labels)
}

// time parses the named member as an RFC 3339 time. It decodes a string first, because [time.Time] does not handle
// JSON escapes, and .NET writes "+" as \u002B.
func (o object) time(name string) (*time.Time, error) {
	var s *string
	if err := o.get(name, &s); err != nil || s == nil {
		return nil, err
	}
	t, err := time.Parse(time.RFC3339, *s)
	if err != nil {
		return nil, badManifest("%s is not a time such as 2006-01-02T15:04:05Z: %q", name, clip(*s))
	}
	return &t, nil
}
