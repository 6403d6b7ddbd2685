package members

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"strings"
	"sync"

	"github.com/opencontainers/go-digest"
)

// maxDocument bounds the manifests and configs that are read.
const maxDocument = 8 << 20

// document is what matters here of an index, a manifest or a config.
type document struct {
	Manifests, Layers []descriptor
	Config            json.RawMessage // a descriptor in a manifest, settings in a config
	RootFS            struct {
		DiffIDs []digest.Digest `json:"diff_ids"`
	}
}

type descriptor struct {
	Digest digest.Digest
	Size   int64
}

// readDocument gives nothing of a file that is missing, or is no JSON.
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

// Layer is a layer by both its names. Another compression changes the digest, and not the id.
type Layer struct{ Digest, DiffID digest.Digest }

// emptyLayer is the id of a tar without files, and emptyJSON the digest of {}: they tell nothing.
const (
	emptyLayer = "sha256:5f70bf18a086007016e948b04aed3b82103a36bea41755b6cddfaf10ace3c6ef"
	emptyJSON  = "sha256:44136fa355b3678a1146ad16f7e8649e94fb4fc21fe77e8310c060f61caaff8a"
)

// LayersOf are those of an image, as far as its documents are at the paths that pathOf gives.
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

// LayerFile lists the layers that were ever seen in a private network, a digest by line. It outlives the images: Docker
// keeps what was pulled.
type LayerFile struct {
	path string

	mu    sync.Mutex
	known map[digest.Digest]bool
}

// OpenLayerFile reads the file, if there is one.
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

// Has reports whether a layer is listed by either name.
func (l *LayerFile) Has(layer Layer) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.known[layer.Digest] || l.known[layer.DiffID]
}

// Record lists the layers that a file names, if it is a manifest or a config.
func (l *LayerFile) Record(path string, size int64) error {
	if size > maxDocument {
		return nil
	}
	doc := readDocument(path)
	named := doc.RootFS.DiffIDs
	for _, layer := range doc.Layers {
		named = append(named, layer.Digest)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	var lines strings.Builder
	for _, d := range named {
		if !l.known[d] && d.Validate() == nil {
			lines.WriteString("\n" + d.String()) // a line that a crash cut spoils no other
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
	for _, d := range named {
		l.known[d] = true
	}
	return nil
}
