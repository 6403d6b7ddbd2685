package pulled

import (
	"slices"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
)

// A repoIndex indexes the documents of one upstream repository. It parses each of them once.
type repoIndex struct {
	read func(image.Descriptor) ([]byte, error) // returns nil for a missing document

	mu      sync.Mutex         // callers of all methods hold it
	roots   []image.Descriptor // the maxRecent documents that were pulled last, newest first
	pulled  map[digest.Digest]*pulledDocument
	unread  []*pulledDocument                   // pulled, but missing from the disk
	parents map[digest.Digest][]*pulledDocument // the pulled documents that list each blob, oldest first
	parsed  map[seed.Part]parsedDocument
	parts   map[digest.Digest]seed.Part
	// hasConflicts is set if documents disagree on a blob's size or media type. The latest pull then decides.
	hasConflicts bool

	size        int // entries in parts and in the parsed documents
	loadedSize  int // size after loading; 0 until then
	countedSize int // size as included in Index.size; writers also hold Index.mu
}

type pulledDocument struct {
	seed.Part
	isSaved bool  // the store has its record; otherwise the next pull tries again
	refusal error // set if a document that arrived later put the image over a limit
}

type parsedDocument struct {
	outline *seed.Outline
	err     error
}

// maxRecent limits the documents of a repository that one request searches, so that its cost does not grow with the
// number of builds. A pull begins with its root, which makes its documents the most recent.
const maxRecent = 64

// emptyIndexSize is the memory that an empty repoIndex uses, in entries.
const emptyIndexSize = 8

func newRepoIndex(read func(image.Descriptor) ([]byte, error)) *repoIndex {
	return &repoIndex{
		read:    read,
		pulled:  map[digest.Digest]*pulledDocument{},
		parents: map[digest.Digest][]*pulledDocument{},
		parsed:  map[seed.Part]parsedDocument{},
		parts:   map[digest.Digest]seed.Part{},
		size:    emptyIndexSize,
	}
}

// outline returns the parts that document p lists, or nil if p is missing.
func (r *repoIndex) outline(p seed.Part) (*seed.Outline, error) {
	if known, ok := r.parsed[p]; ok {
		return known.outline, known.err
	}
	b, err := r.read(p.Descriptor())
	if b == nil || err != nil {
		return nil, err
	}
	var o *seed.Outline
	doc, err := image.Parse(p.MediaType, b)
	if err == nil {
		o = seed.OutlineOf(doc)
		r.size += len(o.Documents) + len(o.Blobs)
	}
	r.parsed[p] = parsedDocument{o, err}
	r.size++
	return o, err
}

// validOutline is like outline, but treats an unreadable document as missing. Pulling it reports the error.
func (r *repoIndex) validOutline(p seed.Part) *seed.Outline {
	o, _ := r.outline(p)
	return o
}

// fill adds the recorded documents roots, which has the newest first, until r has half of maxEntries entries. Older ones
// are added when they are pulled.
func (r *repoIndex) fill(roots []image.Descriptor) {
	n := 0
	for ; n < len(roots) && r.size < maxEntries/2; n++ {
		r.validOutline(seed.PartOf(roots[n]))
	}
	for _, root := range slices.Backward(roots[:n]) {
		r.insert(seed.PartOf(root)).isSaved = true
	}
	r.roots = slices.Clone(roots[:min(n, maxRecent)])
	r.linkUnread()
}

// insert adds p to the pulled documents, unless it is one. linkUnread then indexes it.
func (r *repoIndex) insert(p seed.Part) *pulledDocument {
	doc := r.pulled[p.Digest]
	if doc == nil {
		doc = &pulledDocument{Part: p}
		r.pulled[p.Digest], r.unread = doc, append(r.unread, doc)
		r.addPart(p)
	}
	return doc
}

// listed returns what doc lists directly, if it has been read.
func (r *repoIndex) listed(doc *pulledDocument) []seed.Part {
	if o := r.parsed[doc.Part].outline; o != nil {
		return slices.Concat(o.Documents, o.Blobs)
	}
	return nil
}

// promote makes doc the most recent document, after the pulled manifests that it lists, which a client may skip.
func (r *repoIndex) promote(doc *pulledDocument) {
	for _, p := range append(r.listed(doc), doc.Part) {
		if pulled := r.pulled[p.Digest]; pulled != nil {
			r.moveToFront(pulled)
		}
	}
}

func (r *repoIndex) moveToFront(doc *pulledDocument) {
	r.roots = slices.Insert(slices.DeleteFunc(r.roots, doc.is), 0, doc.Descriptor())
	r.roots = r.roots[:min(len(r.roots), maxRecent)]
	for _, p := range r.listed(doc) {
		in := r.parents[p.Digest]
		if i := slices.Index(in, doc); i >= 0 {
			r.parents[p.Digest] = append(slices.Delete(in, i, i+1), doc)
		}
	}
}

func (doc *pulledDocument) is(d image.Descriptor) bool { return d.Digest == doc.Digest }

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
	for len(r.unread) > maxRecent {
		r.remove(r.unread[0])
	}
}

// remove removes doc, and returns the parts that went with it because no other pulled document lists them.
func (r *repoIndex) remove(doc *pulledDocument) (gone []seed.Part) {
	isDoc := func(other *pulledDocument) bool { return other == doc }
	delete(r.pulled, doc.Digest)
	r.roots, r.unread = slices.DeleteFunc(r.roots, doc.is), slices.DeleteFunc(r.unread, isDoc)
	for next := append(r.listed(doc), doc.Part); len(next) > 0; next = next[1:] {
		p := next[0]
		if r.parents[p.Digest] = slices.DeleteFunc(r.parents[p.Digest], isDoc); len(r.parents[p.Digest]) > 0 {
			continue
		}
		delete(r.parents, p.Digest)
		if _, ok := r.parts[p.Digest]; !ok || r.pulled[p.Digest] != nil {
			continue
		}
		delete(r.parts, p.Digest)
		r.size--
		gone = append(gone, p)
		if o := r.parsed[p].outline; o != nil {
			delete(r.parsed, p)
			r.size -= 1 + len(o.Documents) + len(o.Blobs)
			next = append(append(next, o.Documents...), o.Blobs...)
		}
	}
	return gone
}

// addParts adds root and everything that the stored documents below it list. It reads at most [image.MaxDocuments]
// bytes, because earlier versions cached images of any size.
func (r *repoIndex) addParts(root seed.Part) {
	seen, budget := map[seed.Part]bool{}, int64(image.MaxDocuments)
	for next := []seed.Part{root}; len(next) > 0; next = next[1:] {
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

func (r *repoIndex) addPart(p seed.Part) {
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
func (r *repoIndex) checkLimits(p seed.Part) (err error) {
	if err := seed.CheckLimits(p, r.validOutline); err != nil {
		return err
	}
	o := r.validOutline(p)
	isNested := o != nil && slices.ContainsFunc(o.Documents, func(child seed.Part) bool {
		return image.IsIndex(child.MediaType)
	})
	isAccepted := func(doc *pulledDocument) bool { return image.IsIndex(doc.MediaType) && doc.refusal == nil }
	for _, index := range r.ancestors(p.Digest, isAccepted) {
		if index.refusal = seed.CheckLimits(index.Part, r.validOutline); index.refusal != nil && isNested {
			err = index.refusal
		}
	}
	return err
}
