package transport

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
)

// layoutIndex is an index.json that an image is to be added to. What other programs
// wrote into it stays as it is, known here or not.
type layoutIndex struct {
	fields  map[string]json.RawMessage
	entries []layoutEntry
}

type layoutEntry struct {
	raw    json.RawMessage
	digest digest.Digest
	imageName
}

// openIndex reads what a layout lists so far; nil where there is no layout yet. A
// directory that holds other things and no layout is left alone.
func openIndex(r Dir) (*layoutIndex, error) {
	b, err := readFile(dirTree{r}, indexFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, checkOnlyPartials(r)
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
	err := decodeJSON(b, &x.fields)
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
		return nil, fmt.Errorf("reading %s: %w: %w", indexFile, ErrBadArchive, err)
	}
	return x, nil
}

// checkOnlyPartials refuses a directory in which there is more than a write that was cut short
// leaves behind.
func checkOnlyPartials(r Dir) error {
	names, err := r.Names()
	if err != nil {
		return err
	}
	for _, name := range names {
		switch name {
		case "blobs", layoutFile, layoutFile + partSuffix, indexFile + partSuffix:
		default:
			return fmt.Errorf("the directory contains %q but no layout: %w", name, fs.ErrExist)
		}
	}
	return nil
}

// with is the index.json with an image added, in the place of one of the same name.
// Alone it gives the bytes of the image torrent, but for the name. No two images have one
// ref: a tag that two repositories have stays with the first, and with who chose it, and
// the other has its whole name there.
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

// remove takes an image out of the list, under whatever names.
func (l *layoutIndex) remove(d digest.Digest) {
	if l != nil {
		l.entries = slices.DeleteFunc(l.entries, func(e layoutEntry) bool { return e.digest == d })
	}
}

// plain tells whether there are no fields but those that ours has.
func (l *layoutIndex) plain() bool {
	for name := range l.fields {
		if !slices.Contains([]string{"schemaVersion", "mediaType", "manifests"}, name) {
			return false
		}
	}
	return true
}

// rename gives an image its whole name for a ref that another one gets.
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
