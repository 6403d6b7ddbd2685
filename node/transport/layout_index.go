package transport

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/strictjson"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// layoutIndex is an index.json being edited. It preserves unknown fields that other programs wrote.
type layoutIndex struct {
	fields  map[string]json.RawMessage
	entries []layoutEntry
}

type layoutEntry struct {
	raw    json.RawMessage
	digest digest.Digest
	imageName
}

// openIndex reads a layout's index.json, or returns nil if there is none yet. It fails if the directory holds
// unrelated files instead.
func openIndex(r Dir) (*layoutIndex, error) {
	b, err := readFile(dirTree{r}, indexFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, checkOnlyPartials(r, func(string) bool { return false })
	}
	if err != nil {
		return nil, err
	}
	if _, err := readIndex(dirTree{r}); err != nil {
		return nil, err
	}
	return parseLayoutIndex(b)
}

func parseLayoutIndex(b []byte) (*layoutIndex, error) {
	x := &layoutIndex{}
	var entries []json.RawMessage
	err := strictjson.Unmarshal(b, &x.fields)
	if err == nil && x.fields["manifests"] != nil {
		err = json.Unmarshal(x.fields["manifests"], &entries)
	}
	for _, raw := range entries {
		var d struct {
			Digest      digest.Digest     `json:"digest"`
			Annotations map[string]string `json:"annotations"`
		}
		if err == nil {
			err = json.Unmarshal(raw, &d)
		}
		x.entries = append(x.entries, layoutEntry{raw: raw, digest: d.Digest, imageName: nameInLayout(d.Annotations)})
	}
	if err == nil && x.fields == nil {
		err = errors.New("no object")
	}
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w: %w", indexFile, api.ErrBadArchive, err)
	}
	return x, nil
}

// checkOnlyPartials returns an error if r contains anything but the leftovers of an interrupted export, the files that
// isLeftover accepts, and those that operating systems put on every drive.
func checkOnlyPartials(r Dir, isLeftover func(name string) bool) error {
	names, err := r.Names()
	if err != nil {
		return err
	}
	for _, name := range names {
		isPartial := slices.Contains([]string{"blobs", layoutFile, layoutFile + partSuffix, indexFile + partSuffix}, name)
		if !isPartial && !isLeftover(name) && !isSystemFile(name) {
			return fmt.Errorf("the directory contains %q but no layout: %w", name, fs.ErrExist)
		}
	}
	return nil
}

// isSystemFile reports whether Windows, macOS or Linux creates this name at the top of a drive.
func isSystemFile(name string) bool {
	names := []string{
		"system volume information", "$recycle.bin", "desktop.ini", "thumbs.db", "lost+found", "lost.dir",
		".ds_store", ".spotlight-v100", ".fseventsd", ".trashes", ".temporaryitems",
	}
	return slices.Contains(names, strings.ToLower(name)) || strings.HasPrefix(name, "._") || strings.HasPrefix(name, ".Trash-")
}

// with returns the contents of index.json with the image root added under the name n, replacing any image of that
// name. For a single image, the result equals the index.json in the image's torrent, apart from the name.
//
// The ref.name annotation, normally just the tag, must be unique. If an image of another repository has the same one,
// the new image gets its full name there. If chosen is set, the user picked n, and the existing image gets its full
// name instead.
func (l *layoutIndex) with(root image.Descriptor, n imageName, chosen bool) ([]byte, error) {
	if l == nil {
		return image.IndexJSON(root, n.annotations()), nil
	}
	if n != (imageName{}) {
		l.entries = slices.DeleteFunc(l.entries, func(e layoutEntry) bool { return e.same(n) })
	}
	for i := range l.entries {
		switch e := &l.entries[i]; {
		case n.ref == "" || e.ref != n.ref:
		case !chosen:
			n.ref = n.short()
		default:
			if err := e.rename(); err != nil {
				return nil, err
			}
		}
	}
	if len(l.entries) == 0 && l.plain() {
		return image.IndexJSON(root, n.annotations()), nil
	}
	all := make([]json.RawMessage, 0, len(l.entries)+1)
	known := false
	for _, e := range l.entries {
		all, known = append(all, e.raw), known || e.digest == root.Digest
	}
	if !known || n != (imageName{}) {
		root.Annotations = n.annotations()
		added, err := json.Marshal(root)
		if err != nil {
			return nil, err
		}
		all = append(all, added)
	}
	var err error
	if l.fields["manifests"], err = json.Marshal(all); err != nil {
		return nil, err
	}
	return json.Marshal(l.fields)
}

// remove deletes all entries with digest d.
func (l *layoutIndex) remove(d digest.Digest) {
	if l != nil {
		l.entries = slices.DeleteFunc(l.entries, func(e layoutEntry) bool { return e.digest == d })
	}
}

// plain reports whether the index has only the fields that image.IndexJSON writes.
func (l *layoutIndex) plain() bool {
	for name := range l.fields {
		if !slices.Contains([]string{"schemaVersion", "mediaType", "manifests"}, name) {
			return false
		}
	}
	return true
}

// rename sets e's ref.name annotation, normally just a tag, to the image's full name, so that another image can use
// that tag.
func (e *layoutEntry) rename() error {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(e.raw, &fields); err != nil {
		return err
	}
	var annotations map[string]string
	err := json.Unmarshal(fields["annotations"], &annotations)
	if err != nil {
		return err
	}
	e.ref = e.short()
	annotations[ocispec.AnnotationRefName] = e.ref
	if fields["annotations"], err = json.Marshal(annotations); err == nil {
		e.raw, err = json.Marshal(fields)
	}
	return err
}
