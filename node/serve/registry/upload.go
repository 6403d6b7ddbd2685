package registry

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/query/views"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// uploadWait is how long a request waits for an upload that another request has locked, for example after an
// undetected disconnect.
const uploadWait = 10 * time.Second

// beginUpload handles POST to blobs/uploads/. It mounts a blob from another repository, accepts a monolithic upload,
// or starts an upload session.
func (r *Registry) beginUpload(x *requestState) error {
	if err := r.refuseUnpublishable(x.repo); err != nil {
		return err
	}
	q := x.req.URL.Query()
	if text := q.Get("mount"); text != "" {
		if ok, err := r.mount(x, text, q.Get("from")); ok || err != nil {
			return err
		}
	}
	alg, err := parseAlgorithm(q.Get("digest-algorithm"))
	if err != nil {
		return err
	}
	if text := q.Get("digest"); text != "" && q.Get("mount") == "" {
		return r.monolithicUpload(x, text)
	}
	id, err := r.uploads.Begin(x.repo.name, alg)
	if err != nil {
		return err
	}
	writeUploadStatus(x, id, 0)
	x.w.WriteHeader(http.StatusAccepted)
	return nil
}

// mount tries to add a stored blob to the request's repository without an upload. text is the blob's unparsed digest,
// and from is the local repository to take it from, or "" for any. It reports whether it succeeded and sent the
// response.
func (r *Registry) mount(x *requestState, text, from string) (bool, error) {
	d, err := parseDigest(text)
	if err != nil {
		return false, err
	}
	if from != "" {
		repo, err := r.parseRepository(from)
		if err != nil && isOllama(x.req) {
			return false, nil // it names the base model, which may have capitals
		}
		if err != nil {
			return false, err
		}
		if !repo.writable() {
			return false, nil // only pushed repositories can be mount sources
		}
		from = repo.name
	}
	defer r.Blobs.NewLease().Add(d).Release()
	if _, err := r.Blobs.Use(d); err != nil {
		if errors.Is(err, api.ErrNoBlob) {
			err = nil
		}
		return false, err
	}
	if r.isDamaged(x, d) {
		return false, nil
	}
	mayRead := func(source string) bool {
		isReachable := !x.isConfined || r.isGatewayName(source)
		return isReachable && access.Decide(x.who, source, pushOrigin(source)) == access.Allow
	}
	source, size, err := r.repositories.mount(x.repo.name, from, d, mayRead)
	if source == "" || err != nil {
		return false, err
	}
	r.observe(x, event{action: views.ActionMount, from: source, mediaType: "application/octet-stream", digest: d, size: size})
	writeBlobCreated(x, d)
	return true, nil
}

// monolithicUpload receives a whole blob in a single POST request. text is the blob's unparsed digest.
func (r *Registry) monolithicUpload(x *requestState, text string) error {
	d, err := parseDigest(text)
	if err != nil {
		return err
	}
	id, err := r.uploads.Begin(x.repo.name, d.Algorithm())
	if err != nil {
		return err
	}
	err = r.finishUpload(x, id, -1, d)
	if err != nil {
		if gone := r.uploads.Cancel(x.repo.name, id); gone != nil && !errors.Is(gone, blobs.ErrNoUpload) {
			err = errors.Join(err, gone)
		}
	}
	return err
}

// uploadStatus responds with the number of bytes that an upload has received.
func (r *Registry) uploadStatus(x *requestState) error {
	size, err := r.uploads.Size(x.repo.name, x.last)
	if err != nil {
		return err
	}
	writeUploadStatus(x, x.last, size)
	x.w.WriteHeader(http.StatusNoContent)
	return nil
}

// patchUpload appends a chunk to an upload.
func (r *Registry) patchUpload(x *requestState) error {
	from, err := r.chunkOffset(x)
	if err != nil {
		return err
	}
	size, err := r.append(x, x.last, from)
	if err != nil {
		return r.offset(x, err)
	}
	writeUploadStatus(x, x.last, size)
	x.w.WriteHeader(http.StatusAccepted)
	return nil
}

// putUpload appends the final chunk, if any, and completes the upload.
func (r *Registry) putUpload(x *requestState) error {
	d, err := parseDigest(x.req.URL.Query().Get("digest"))
	if err != nil {
		return err
	}
	from, err := r.chunkOffset(x)
	if err != nil {
		return err
	}
	return r.offset(x, r.finishUpload(x, x.last, from, d))
}

// cancelUpload drops an upload.
func (r *Registry) cancelUpload(x *requestState) error {
	if err := r.uploads.Cancel(x.repo.name, x.last); err != nil {
		return err
	}
	x.w.WriteHeader(http.StatusNoContent)
	return nil
}

// finishUpload appends the request body to the upload id at offset from, and stores the result as blob d. It then adds
// the blob to the repository and responds with 201 Created.
func (r *Registry) finishUpload(x *requestState, id string, from int64, d digest.Digest) error {
	ctx, cancel := context.WithTimeout(x.req.Context(), uploadWait)
	defer cancel()
	if err := r.uploads.Expect(ctx, x.repo.name, id, d.Algorithm()); err != nil {
		return err
	}
	if _, err := r.append(x, id, from); err != nil {
		return err
	}
	defer r.Blobs.NewLease().Add(d).Release() // protects the blob until it is linked
	size, err := r.uploads.Commit(x.req.Context(), x.repo.name, id, d)
	if err != nil {
		return err
	}
	if err := r.repositories.link(x.repo.name, d, size); err != nil {
		return err
	}
	r.observe(x, event{action: views.ActionPush, mediaType: "application/octet-stream", digest: d, size: size})
	writeBlobCreated(x, d)
	return nil
}

// append writes the request body to the upload id at byte offset from, or at its end if from is -1. It returns the
// upload's size in bytes, which is where the client can resume after an interruption.
func (r *Registry) append(x *requestState, id string, from int64) (int64, error) {
	if n := x.req.ContentLength; n > 0 { // clients that send Expect: 100-continue are refused early
		if err := r.Blobs.Fits(x.req.Context(), n); err != nil {
			r.drainBody(x)
			if gone := r.uploads.Cancel(x.repo.name, id); !errors.Is(gone, blobs.ErrNoUpload) {
				err = errors.Join(err, gone)
			}
			return 0, err
		}
	}
	wait, cancel := context.WithTimeout(x.req.Context(), uploadWait)
	defer cancel()
	size, err := r.uploads.Append(x.req.Context(), wait, x.repo.name, id, from, r.body(x))
	if errors.Is(err, api.ErrDiskFull) || errors.Is(err, api.ErrStorageQuota) {
		r.drainBody(x)
	}
	return size, err
}

// maxDrain limits the bytes read and discarded from a rejected request body.
const maxDrain = 64 << 20

// drainBody discards the body of an upload that was rejected for lack of space. Many clients read the response only
// after sending everything, and would otherwise see a broken connection.
func (r *Registry) drainBody(x *requestState) {
	if x.req.ContentLength > maxDrain || x.req.Header.Get("Expect") != "" {
		return
	}
	_, _ = io.CopyN(io.Discard, r.body(x), maxDrain) // the request fails anyway
}

// offset converts a blobs.OffsetError into a 416 response that tells the client where to resume. It returns other
// errors unchanged.
func (r *Registry) offset(x *requestState, err error) error {
	var e *blobs.OffsetError
	if !errors.As(err, &e) {
		return err
	}
	writeUploadStatus(x, x.last, e.Size)
	return newError(http.StatusRequestedRangeNotSatisfiable, "BLOB_UPLOAD_INVALID", fmt.Sprintf("the upload continues at byte %d", e.Size))
}

// chunkOffset returns the start offset in the Content-Range header, or -1 if the header is absent.
func (r *Registry) chunkOffset(x *requestState) (int64, error) {
	text := x.req.Header.Get("Content-Range")
	if text == "" {
		return -1, nil
	}
	first, last, err := parseContentRange(text)
	if err != nil {
		return 0, err
	}
	if n := x.req.ContentLength; n >= 0 && n != last-first+1 {
		return 0, newError(http.StatusBadRequest, "SIZE_INVALID", "Content-Range and Content-Length differ")
	}
	return first, nil
}

var contentRangeRegexp = lazyregexp.New(`^(?:bytes )?([0-9]{1,18})-([0-9]{1,18})(?:/(?:[0-9]{1,18}|\*))?$`)

// parseContentRange parses both the OCI form "0-1023" and the HTTP form "bytes 0-1023/2048".
func parseContentRange(s string) (first, last int64, err error) {
	m := contentRangeRegexp().FindStringSubmatch(s)
	if m == nil {
		return 0, 0, badUpload("Content-Range is not FIRST-LAST")
	}
	first, _ = strconv.ParseInt(m[1], 10, 64) // 18 digits fit
	last, _ = strconv.ParseInt(m[2], 10, 64)
	if last < first {
		return 0, 0, badUpload("Content-Range ends before it begins")
	}
	return first, last, nil
}

// parseAlgorithm parses an upload's digest-algorithm parameter. The default is SHA-256.
func parseAlgorithm(s string) (digest.Algorithm, error) {
	switch a := digest.Algorithm(s); a {
	case "":
		return digest.SHA256, nil
	case digest.SHA256, digest.SHA512:
		return a, nil
	}
	return "", badDigest("digest-algorithm must be sha256 or sha512")
}

// writeUploadStatus sets the headers with an upload's location and received range. An empty upload has the range 0-0,
// as clients expect.
func writeUploadStatus(x *requestState, id string, size int64) {
	h := x.w.Header()
	h.Set("Location", uploadLocation(x.req, "/v2/"+x.repo.requested+"/blobs/uploads/"+id))
	h.Set("Range", "0-"+strconv.FormatInt(max(size-1, 0), 10))
	h.Set("Docker-Upload-UUID", id)
	h.Set("Content-Length", "0")
}

// writeBlobCreated sends 201 Created with the blob's location and digest.
func writeBlobCreated(x *requestState, d digest.Digest) {
	x.w.Header().Set("Location", "/v2/"+x.repo.requested+"/blobs/"+d.String())
	setDigest(x.w.Header(), d)
	writeCreated(x)
}
