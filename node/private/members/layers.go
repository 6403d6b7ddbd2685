package members

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/opencontainers/go-digest"
)

// maxDocument is the maximum size in bytes of a manifest or config that is read.
const maxDocument = 8 << 20

// document holds the fields of an index, manifest or config that are needed to find layers.
type document struct {
	Manifests, Layers []descriptor
	Config            json.RawMessage // in a manifest, the config's descriptor; in a config, its settings
	RootFS            struct {
		DiffIDs []digest.Digest `json:"diff_ids"`
	}
}

type descriptor struct {
	Digest digest.Digest
	Size   int64
}

// readDocument decodes the file at path. It returns the zero value if the file is missing or not JSON.
func readDocument(path string) (doc document) {
	f, err := os.Open(path)
	if err != nil {
		return doc
	}
	defer f.Close()
	if json.NewDecoder(io.LimitReader(f, maxDocument)).Decode(&doc) != nil {
		return document{}
	}
	return doc
}

// Layer identifies a layer by digest and diff ID. Recompressing a layer changes the digest but not the diff ID.
type Layer struct{ Digest, DiffID digest.Digest }

// emptyLayer is the diff ID of an empty tar, and emptyJSON the digest of {}. Neither reveals private content.
const (
	emptyLayer = "sha256:5f70bf18a086007016e948b04aed3b82103a36bea41755b6cddfaf10ace3c6ef"
	emptyJSON  = "sha256:44136fa355b3678a1146ad16f7e8649e94fb4fc21fe77e8310c060f61caaff8a"
)

// LayersOf returns the non-empty layers of the image root. It reads manifests and configs from the paths that pathOf
// returns, and skips missing ones.
func LayersOf(root digest.Digest, pathOf func(digest.Digest) string) (all []Layer) {
	seen := map[digest.Digest]bool{}
	for todo := []digest.Digest{root}; len(todo) > 0; todo = todo[1:] {
		if seen[todo[0]] || todo[0].Validate() != nil {
			continue
		}
		seen[todo[0]] = true
		doc := readDocument(pathOf(todo[0]))
		for _, m := range doc.Manifests {
			todo = append(todo, m.Digest)
		}
		var config descriptor
		var ids []digest.Digest
		if json.Unmarshal(doc.Config, &config) == nil && config.Digest.Validate() == nil {
			ids = readDocument(pathOf(config.Digest)).RootFS.DiffIDs
		}
		for i, l := range doc.Layers {
			layer := Layer{l.Digest, l.Digest}
			if i < len(ids) {
				layer.DiffID = ids[i]
			}
			if layer.DiffID != emptyLayer && layer.Digest != emptyJSON && l.Size > 0 {
				all = append(all, layer)
			}
		}
	}
	return all
}

// LayerFile lists every layer ever seen in a private network, one digest per line. Entries stay after their images are
// removed, because Docker still has the pulled layers. An entry from a backup is the digest's hash.
type LayerFile struct {
	path string

	mu    sync.Mutex
	known map[digest.Digest]bool
}

// hashedPrefix starts an entry that is the hash of a digest. It recognizes a layer, but cannot be used to request it.
const hashedPrefix = "hashed:"

func hashedEntry(d digest.Digest) digest.Digest {
	return digest.Digest(hashedPrefix + digest.FromString("dockchain private layer "+d.String()).Encoded())
}

func isHashedEntry(entry digest.Digest) bool {
	hash, ok := strings.CutPrefix(entry.String(), hashedPrefix)
	return ok && digest.SHA256.Validate(hash) == nil
}

// OpenLayerFile loads the list of a private network's layer digests from path. A missing file gives an empty list.
func OpenLayerFile(path string) (*LayerFile, error) {
	l := &LayerFile{path: path, known: map[digest.Digest]bool{}}
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return l, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	lines := bufio.NewScanner(f)
	for lines.Scan() {
		l.known[digest.Digest(lines.Text())] = true
	}
	return l, lines.Err()
}

// Has reports whether the layer's digest or diff ID is listed.
func (l *LayerFile) Has(layer Layer) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	has := func(d digest.Digest) bool { return l.known[d] || l.known[hashedEntry(d)] }
	return has(layer.Digest) || has(layer.DiffID)
}

// Hashes returns the sorted hashes of the listed digests.
func (l *LayerFile) Hashes() (hashes []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for entry := range l.known {
		switch {
		case isHashedEntry(entry):
			hashes = append(hashes, entry.String())
		case entry.Validate() == nil:
			hashes = append(hashes, hashedEntry(entry).String())
		}
	}
	slices.Sort(hashes)
	return slices.Compact(hashes)
}

// AddHashes adds the result of another list's [LayerFile.Hashes]. It reports whether any of them was new.
func (l *LayerFile) AddHashes(hashes []string) (isChanged bool, _ error) {
	known := l.Hashes()
	var added []digest.Digest
	for _, hash := range hashes {
		_, isKnown := slices.BinarySearch(known, hash)
		if !isKnown && isHashedEntry(digest.Digest(hash)) {
			added = append(added, digest.Digest(hash))
		}
	}
	return len(added) > 0, l.add(added)
}

// Record adds to l the layers that the manifest or config at path refers to. size is that file's length in bytes.
// Files of other kinds, and those larger than maxDocument, are ignored.
func (l *LayerFile) Record(path string, size int64) error {
	if size > maxDocument {
		return nil
	}
	doc := readDocument(path)
	named := doc.RootFS.DiffIDs
	for _, layer := range doc.Layers {
		named = append(named, layer.Digest)
	}
	return l.add(slices.DeleteFunc(named, func(d digest.Digest) bool { return d.Validate() != nil }))
}

// add appends the entries that are not listed yet.
func (l *LayerFile) add(entries []digest.Digest) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	var lines strings.Builder
	for _, d := range entries {
		if !l.known[d] {
			lines.WriteString("\n" + d.String()) // newline first, in case a crash truncated the last line
		}
	}
	if lines.Len() == 0 {
		return nil
	}
	f, err := os.OpenFile(l.path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString(lines.String())
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	for _, d := range entries {
		l.known[d] = true
	}
	return nil
}
