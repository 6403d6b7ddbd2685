package keeper

import (
	"fmt"
	"io"
	"os"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/store/blobs"
)

// minResumed is the size from which the upload of a blob can resume.
const minResumed = 64 << 10

// An upload leaves these files among the partial downloads, where the quota and garbage collection apply.
const (
	contentFile = "content" // the start of a blob
	listFile    = "list"    // the start of its chunk list
	doneFile    = "done"    // is empty, and proves after a restart that the signer has uploaded the blob
)

// resumeKey names a file of blob d. It depends on the signer's secret, so that no download can name that file.
func (s *serverSession) resumeKey(file string, d digest.Digest) digest.Digest {
	return digest.FromString(fmt.Sprintf("upload %s %x %s %s", s.uploads.Author, s.secret, file, d))
}

func (s *serverSession) resumePath(file string, d digest.Digest) string {
	return s.deps.Blobs.Partial(s.resumeKey(file, d))
}

func (s *serverSession) canResume(b blobs.Want) bool {
	return len(s.secret) > 0 && b.Size >= minResumed
}

// resumeWants returns empty reservations for the files of missing. They keep those from being evicted, and from counting
// on top of the space for their blobs.
func (s *serverSession) resumeWants(missing []blobs.Want) (wants []blobs.Want) {
	for _, b := range missing {
		if s.canResume(b) {
			wants = append(wants,
				blobs.Want{Digest: s.resumeKey(contentFile, b.Digest)}, blobs.Want{Digest: s.resumeKey(listFile, b.Digest)})
		}
	}
	return wants
}

// A prefix is what an earlier session has written to a file. That session may still append to it, and another may
// replace it, but its bytes never change. The zero value is empty.
type prefix struct {
	file *os.File
	size int64
}

// prefixes are those of one blob.
type prefixes struct{ content, list prefix }

func openPrefix(path string, limit int64) prefix {
	f, err := os.Open(path)
	if err != nil {
		return prefix{}
	}
	size, _ := f.Seek(0, io.SeekEnd) // 0 after an error
	return prefix{f, min(size, limit)}
}

func (p prefix) reader() io.Reader { return io.NewSectionReader(p.file, 0, p.size) }

// openPrefixes opens what has arrived of the offer's missing blobs, and returns its sizes.
func (s *serverSession) openPrefixes() map[digest.Digest]offsets {
	arrived := map[digest.Digest]offsets{}
	for _, b := range s.offered.missing {
		p := prefixes{
			content: openPrefix(s.resumePath(contentFile, b.Digest), b.Size),
			list:    openPrefix(s.resumePath(listFile, b.Digest), b.Size),
		}
		s.offered.arrived[b.Digest] = p
		if p.content.size+p.list.size > 0 {
			arrived[b.Digest] = offsets{Content: p.content.size, List: p.list.size}
		}
	}
	return arrived
}

// A resumeWriter ignores errors, after which a later session merely sends more.
type resumeWriter struct{ file *os.File }

// createResumeFile replaces a file of b.
func (s *serverSession) createResumeFile(file string, b blobs.Want) (w resumeWriter) {
	if s.canResume(b) {
		s.removeResumeFile(file, b.Digest)
		w.file, _ = os.OpenFile(s.resumePath(file, b.Digest), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	}
	return w
}

func (w resumeWriter) Write(b []byte) (int, error) {
	if _, err := w.file.Write(b); err != nil {
		w.close() // a later write would leave a gap
	}
	return len(b), nil
}

func (w resumeWriter) close() { _ = w.file.Close() }

func (s *serverSession) removeResumeFile(file string, d digest.Digest) {
	_ = os.Remove(s.resumePath(file, d)) // or else garbage collection does
}

// hasUploaded reports whether the author has shown that they have all of blob d.
func (s *serverSession) hasUploaded(d digest.Digest) bool {
	uploader, _ := s.server.uploader.Get(d)
	_, err := os.Lstat(s.resumePath(doneFile, d))
	return uploader == s.uploads.Author || err == nil
}
