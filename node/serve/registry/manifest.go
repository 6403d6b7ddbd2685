package registry

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strconv"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/query/views"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// getManifest handles GET and HEAD requests for a manifest or index, by tag or digest.
func (r *Registry) getManifest(x *requestState) error {
	ref, err := parseReference(x.last)
	if err != nil {
		return err
	}
	defer r.newIdleTimer(x).stop()
	m, open, hidesDigest, err := r.findForClient(x, ref)
	r.recordRead(x, ref.tag, m.digest)
	if err != nil {
		return err
	}
	h := x.w.Header()
	h.Set("Content-Type", m.MediaType)
	if !hidesDigest {
		setDigest(h, m.digest)
	}
	if etagMatches(x.req, m.digest) {
		x.w.WriteHeader(http.StatusNotModified)
		return nil
	}
	h.Set("Content-Length", strconv.FormatInt(m.Size, 10))
	if x.req.Method == http.MethodGet {
		err = r.sendDocument(x, m, open)
	} else {
		x.w.WriteHeader(http.StatusOK)
	}
	if err != nil {
		h.Del("Content-Length")
		return err
	}
	r.observe(x, event{action: views.ActionPull, tag: ref.tag, mediaType: m.MediaType, digest: m.digest, size: m.Size})
	return nil
}

// setDigest sets the Docker-Content-Digest and ETag headers to d.
func setDigest(h http.Header, d digest.Digest) {
	h.Set("Docker-Content-Digest", d.String())
	h.Set("ETag", strconv.Quote(d.String()))
}

// etagMatches reports whether the request's If-None-Match header contains d.
func etagMatches(req *http.Request, d digest.Digest) bool {
	for _, tag := range strings.Split(req.Header.Get("If-None-Match"), ",") {
		if strings.Trim(strings.TrimPrefix(strings.TrimSpace(tag), "W/"), `"`) == d.String() {
			return true
		}
	}
	return false
}

// An opener opens a manifest's content.
type opener func() (io.ReadCloser, error)

// opener opens a manifest for the registry's own use.
func (r *Registry) opener(d digest.Digest) opener {
	return func() (io.ReadCloser, error) { return r.Blobs.Open(d) }
}

// findManifest looks ref up in the pushed repository, or else among the released or upstream images of that name.
func (r *Registry) findManifest(x *requestState, ref reference) (manifestInfo, opener, error) {
	repo := x.repo
	if m, ok := r.newerRelease(x, ref); ok {
		return m, func() (io.ReadCloser, error) { return r.openPulled(x, m.digest) }, nil
	}
	if repo.writable() {
		m, ok, gone, err := r.repositories.manifest(repo.name, ref)
		if err != nil {
			return manifestInfo{}, nil, err
		}
		if ok && repo.owner == ownMine {
			why, err := r.revocationOf(x.req.Context(), repo.name, ref.tag, m)
			if err != nil {
				return manifestInfo{}, nil, err
			}
			if why != "" {
				m, err := r.findInPlaceOfRevoked(x, ref, why)
				return m, func() (io.ReadCloser, error) { return r.openPulled(x, m.digest) }, err
			}
		}
		if ok {
			err := r.refuseBlocked(repo, m.digest)
			if err == nil && x.req.Method == http.MethodHead && r.needsPush(x, m) {
				err = noManifest(ref.String())
			}
			return m, func() (io.ReadCloser, error) { return r.openPushed(x, m.digest) }, err
		}
		if gone || repo.owner == ownLocal {
			return manifestInfo{}, nil, r.unknownManifest(repo, ref)
		}
		if isCopyProbe(x, ref.tag) {
			return r.answerCopyProbe(x, ref)
		}
	}
	m, err := r.pull(x, ref)
	if err != nil {
		return manifestInfo{}, nil, err
	}
	r.countServed(x, true)
	return m, func() (io.ReadCloser, error) { return r.openPulled(x, m.digest) }, nil
}

func (r *Registry) unknownManifest(repo repository, ref reference) error {
	known, err := r.repositories.exists(repo.name)
	if err != nil {
		return err
	}
	if !known {
		return noRepo(repo.requested)
	}
	return noManifest(ref.String())
}

// pull returns the digest, media type and size of a manifest that was not pushed to this registry. It resolves ref
// among published images or at an upstream registry.
func (r *Registry) pull(x *requestState, ref reference) (manifestInfo, error) {
	target := x.repo.name + ":" + ref.tag
	if ref.tag == "" {
		target = x.repo.name + "@" + ref.digest.String()
	}
	if x.repo.owner == ownMine {
		if here, err := r.mayBeReleased(x, target, ref); err != nil || !here {
			return manifestInfo{}, errors.Join(err, noManifest(ref.String()))
		}
	}
	if err := r.failedHeads.lookup(x.req, r.Now()); err != nil {
		return manifestInfo{}, err
	}
	x.w.clearDeadlines()
	got, err := r.Pulls.Pull(x.req.Context(), transfers.PullRequest{
		Target: target,
		Client: pullAgent(x.req),
		From:   x.req.RemoteAddr,
		Peek:   x.req.Method != http.MethodGet,
		Wholly: !x.isMirrorClient(),
	}, pull.Options{Requester: x.who, Interactive: true})
	if err != nil {
		err = fmt.Errorf("pulling %s: %w", target, err)
		r.failedHeads.record(x.req, err, r.Now())
		return manifestInfo{}, err
	}
	if err := r.prepareLazyPull(x, got.Root); err != nil {
		return manifestInfo{}, err
	}
	x.warnOfOldAnswer(got.Old())
	x.warnOfOldAnswer(got.OutdatedLog)
	return manifestInfo{
		manifestRecord: manifestRecord{MediaType: got.Root.MediaType, Size: got.Root.Size},
		digest:         got.Root.Digest,
	}, nil
}

// warnOfOldAnswer adds a Warning header to the response, unless text is empty.
func (x *requestState) warnOfOldAnswer(text string) {
	if text != "" {
		x.w.Header().Add("Warning", fmt.Sprintf("299 - %q", text))
	}
}

// mayBeReleased is isReleasedHere for this node's own images, about which peers need not be queried, except by a job
// or a gateway that lacks their indexes.
func (r *Registry) mayBeReleased(x *requestState, target string, ref reference) (bool, error) {
	here, err := r.isReleasedHere(x, target, ref)
	if here || err != nil || ref.tag != "" || !r.awaits(x.repo) {
		return here, err
	}
	return r.seeksPlatform(x, ref.digest)
}

// isReleasedHere reports whether the locally stored author logs list target (NAME:TAG or NAME@DIGEST) as published.
// ref is target's tag or digest; a digest may also name a part of a published image.
func (r *Registry) isReleasedHere(x *requestState, target string, ref reference) (bool, error) {
	here, err := r.Authors.Released(x.req.Context(), target)
	if here || err != nil || ref.tag != "" {
		return here, err
	}
	c, err := r.openPulled(x, ref.digest) // the digest may be a child of a released index
	if err != nil {
		return false, nil //nolint:nilerr // not part of any local release
	}
	return true, c.Close()
}

// sendDocument verifies a manifest's digest before sending it, because not all clients verify a manifest requested by
// tag.
func (r *Registry) sendDocument(x *requestState, m manifestInfo, open opener) error {
	if m.Size > image.MaxManifest {
		return fmt.Errorf("document %s: %w", m.digest, image.ErrTooLarge)
	}
	if err := r.documents.Acquire(x.req.Context(), m.Size); err != nil {
		return fmt.Errorf("%w: %w", errClient, err)
	}
	defer r.documents.Release(m.Size)
	b, err := readDocument(m, open)
	if err != nil && errors.Is(r.Blobs.Check(x.req.Context(), m.digest), blobs.ErrDigestMismatch) && !x.repo.writable() {
		b, err = readDocument(m, open) // the check has quarantined the file, so this downloads it again
	}
	if err != nil {
		return err
	}
	if err := refuseEncrypted(x, m.MediaType, b); err != nil {
		return err
	}
	x.w.WriteHeader(http.StatusOK)
	_, _ = x.w.Write(b) // ignore clients that disconnected
	return nil
}

func readDocument(m manifestInfo, open opener) (_ []byte, err error) {
	f, err := open()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, ignoreClosed(f.Close())) }()
	b := make([]byte, m.Size)
	if _, err := io.ReadFull(f, b); err != nil {
		return nil, fmt.Errorf("reading document %s: %w", m.digest, err)
	}
	if m.digest.Algorithm().FromBytes(b) != m.digest {
		return nil, fmt.Errorf("document %s is damaged on disk", m.digest)
	}
	return b, nil
}

func ignoreClosed(err error) error {
	if errors.Is(err, fs.ErrClosed) {
		return nil
	}
	return err
}
