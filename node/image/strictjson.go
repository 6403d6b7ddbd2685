package image

import (
	"encoding/json"
	"errors"
	"strings"
	"unicode/utf8"

	"github.com/dockchains/dockchain/internal/strictjson"
)

// object is a JSON object whose members are still encoded.
type object map[string]json.RawMessage

// checkJSON accepts one JSON value in UTF-8 in which no object repeats a key. Keys may differ only in case, as the
// labels "maintainer" and "Maintainer" of real images do; openObject refuses that for the keys that have a meaning.
func checkJSON(b []byte) error {
	if !utf8.Valid(b) {
		return badManifest("not UTF-8")
	}
	switch err := strictjson.Check(b); {
	case errors.Is(err, strictjson.ErrDuplicateKey):
		return ambiguous("%w", err)
	case err != nil:
		return badManifest("not JSON: %w", err)
	}
	return nil
}

// openObject splits a JSON object into its members. It rejects keys that differ from a known name only in case,
// because encoding/json would match them and other parsers would not.
func openObject(raw []byte, known ...string) (object, error) {
	var o object
	if err := json.Unmarshal(raw, &o); err != nil {
		return nil, badManifest("reading object: %w", err)
	}
	for key := range o {
		for _, name := range known {
			if key != name && strings.EqualFold(key, name) {
				return nil, ambiguous("key %q instead of %q", clip(key), name)
			}
		}
	}
	return o, nil
}

// has reports whether the member is present, even if it is null.
func (o object) has(name string) bool {
	_, ok := o[name]
	return ok
}

// get decodes a member into v; one that is absent leaves v alone.
func (o object) get(name string, v any) error {
	raw, ok := o[name]
	if !ok {
		return nil
	}
	if err := json.Unmarshal(raw, v); err != nil {
		return badManifest("reading %s: %w", name, err)
	}
	return nil
}

// clip truncates untrusted text for use in an error message.
func clip(s string) string {
	if len(s) > 64 {
		return strings.ToValidUTF8(s[:64], "") + "…"
	}
	return s
}
