package mirror

import (
	"slices"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/images"
)

// A repoIndex indexes the documents of one upstream repository. It parses each of them once.
type repoIndex struct {
	read func(image.Descriptor) ([]byte, error) // returns nil for a missing document

	mu      sync.Mutex         // callers of all methods hold it
	roots   []image.Descriptor // the pulled documents, newest first
	pulled  map[digest.Digest]*pulledDocument
	unread  []*pulledDocument                   // pulled, but missing from the disk
	parents map[digest.Digest][]*pulledDocument // the pulled documents that list each blob, oldest first
	parsed  map[images.Part]parsedDocument
	// parts keeps the blobs of an image whose record was evicted, because its pull may still be running.
	parts map[digest.Digest]images.Part
	// hasConflicts is set if documents disagree on a blob's size or media type. The latest pull then decides.
	hasConflicts bool

	size        int // entries in parts and in the parsed documents
	loadedSize  int // size after loading; 0 until then
	countedSize int // size as included in Grants.size; writers also hold Grants.mu
}

type pulledDocument struct {
	images.Part
	refusal error // set if a document that arrived later put the image over a limit
}

type parsedDocument struct {
	outline *images.Outline
	err     error
}

// emptyIndexSize is the memory that an empty repoIndex uses, in entries.
const emptyIndexSize = 8

func newRepoIndex(read func(image.Descriptor) ([]byte, error)) *repoIndex {
	return &repoIndex{
		read:    read,
		pulled:  map[digest.Digest]*pulledDocument{},
		parents: map[digest.Digest][]*pulledDocument{},
		parsed:  map[images.Part]parsedDocument{},
		parts:   map[digest.Digest]images.Part{},
		size:    emptyIndexSize,
	}
}

// outline returns the parts that document p lists, or nil if p is missing.
func (r *repoIndex) outline(p images.Part) (*images.Outline, error) {
	if known, ok := r.parsed[p]; ok {
		return known.outline, known.err
	}
	b, err := r.read(p.Descriptor())
	if b == nil || err != nil {
		return nil, err
	}
	var o *images.Outline
	doc, err := image.Parse(p.MediaType, b)
	if err == nil {
		o = images.OutlineOf(doc)
		r.size += len(o.Documents) + len(o.Blobs)
	}
	r.parsed[p] = parsedDocument{o, err}
	r.size++
	return o, err
}

// validOutline is like outline, but treats an unreadable document as missing. Pulling it reports the error.
func (r *repoIndex) validOutline(p images.Part) *images.Outline {
	o, _ := r.outline(p)
	return o
}

// setPulled replaces the list of pulled documents. roots has the newest first.
func (r *repoIndex) setPulled(roots []image.Descriptor) {
	old := r.pulled
	r.roots, r.pulled = roots, make(map[digest.Digest]*pulledDocument, len(roots))
	for _, root := range slices.Backward(roots) {
		doc := old[root.Digest]
		if doc == nil {
			doc = &pulledDocument{Part: images.PartOf(root)}
			r.addPart(doc.Part)
			r.unread = append(r.unread, doc)
		}
		r.pulled[root.Digest] = doc
		delete(old, root.Digest)
	}
	for _, doc := range old {
		r.unlink(doc)
	}
	r.linkUnread()
}

// linkUnread indexes the pulled documents that have become readable.
func (r *repoIndex) linkUnread() {
	r.unread = slices.DeleteFunc(r.unread, func(doc *pulledDocument) bool {
		o := r.validOutline(doc.Part)
		if o == nil {
			return false
		}
		for _, p := range slices.Concat(o.Documents, o.Blobs) {
			if in := r.parents[p.Digest]; len(in) == 0 || in[len(in)-1] != doc {
				r.parents[p.Digest] = append(in, doc)
			}
		}
		r.addParts(doc.Part)
		return true
	})
}

// unlink removes doc from the parents of its blobs.
func (r *repoIndex) unlink(doc *pulledDocument) {
	isDoc := func(other *pulledDocument) bool { return other == doc }
	r.unread = slices.DeleteFunc(r.unread, isDoc)
	if o := r.parsed[doc.Part].outline; o != nil {
		for _, p := range slices.Concat(o.Documents, o.Blobs) {
			r.parents[p.Digest] = slices.DeleteFunc(r.parents[p.Digest], isDoc)
		}
	}
}

// addParts adds root and everything that the stored documents below it list. It reads at most [image.MaxDocuments]
// bytes, because earlier releases cached images of any size.
func (r *repoIndex) addParts(root images.Part) {
	seen, budget := map[images.Part]bool{}, int64(image.MaxDocuments)
	for next := []images.Part{root}; len(next) > 0; next = next[1:] {
		p := next[0]
		if seen[p] {
			continue
		}
		seen[p] = true
		r.addPart(p)
		if p.Size > budget {
			continue
		}
		budget -= p.Size
		if o := r.validOutline(p); o != nil {
			next = append(next, o.Documents...)
			for _, blob := range o.Blobs {
				r.addPart(blob)
			}
		}
	}
}

func (r *repoIndex) addPart(p images.Part) {
	if old, ok := r.parts[p.Digest]; !ok {
		r.size++
	} else if old != p {
		r.hasConflicts = true
	}
	r.parts[p.Digest] = p
}

// ancestors returns the pulled documents above d, each once. It passes only through those that follow accepts.
func (r *repoIndex) ancestors(d digest.Digest, follow func(*pulledDocument) bool) (all []*pulledDocument) {
	seen := map[*pulledDocument]bool{}
	for next := slices.Clone(r.parents[d]); len(next) > 0; next = next[1:] {
		if doc := next[0]; !seen[doc] && follow(doc) {
			seen[doc] = true
			all, next = append(all, doc), append(next, r.parents[doc.Digest]...)
		}
	}
	return all
}

// checkLimits checks the new document p, and the pulled indexes above it, against the limits of publishing.
//
// An index that p puts over a limit is refused from then on, and no longer counts against its parts. The request for p
// fails with it only if p lists further indexes: a client may be pulling an ordinary image by itself.
func (r *repoIndex) checkLimits(p images.Part) (err error) {
	if err := images.CheckLimits(p, r.validOutline); err != nil {
		return err
	}
	o := r.validOutline(p)
	isNested := o != nil && slices.ContainsFunc(o.Documents, func(child images.Part) bool {
		return image.IsIndex(child.MediaType)
	})
	isAccepted := func(doc *pulledDocument) bool { return image.IsIndex(doc.MediaType) && doc.refusal == nil }
	for _, index := range r.ancestors(p.Digest, isAccepted) {
		if index.refusal = images.CheckLimits(index.Part, r.validOutline); index.refusal != nil && isNested {
			err = index.refusal
		}
	}
	return err
}
