package world

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"golang.org/x/sync/errgroup"
)

// minPartSize keeps configs and tiny layers in one request.
const minPartSize = 16 << 10

// A manifest is an image manifest or an index.
type manifest struct {
	ocispec.Manifest
	Manifests []ocispec.Descriptor
}

func parseManifest(b []byte) (m manifest, err error) {
	err = json.Unmarshal(b, &m)
	return m, err
}

// image downloads the manifests, config and layers.
func (s *session) image(ctx context.Context) error {
	ref, parallel := s.ref, 6
	if s.program == containerd {
		res, err := s.request(ctx, http.MethodHead, "manifests/"+ref, "")
		if err != nil {
			return err
		}
		_ = res.Body.Close()
		ref, parallel = s.resolved(res).String(), 3
	} else if res, err := s.send(ctx, http.MethodGet, s.endpoints[0].server+"/v2/", nil); err == nil {
		_ = res.Body.Close()
	}
	m, err := s.manifest(ctx, ref)
	if err != nil {
		return err
	}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(parallel)
	for _, b := range slices.Insert(m.Layers, 0, m.Config) {
		if s.has == nil || !slices.Contains(*s.has, b.Digest) {
			g.Go(func() error { return s.blob(ctx, b.Digest, b.Size) })
		}
	}
	return g.Wait()
}

// resolved returns the digest of a manifest's response. The first one is the pull's answer.
func (s *session) resolved(res *http.Response) digest.Digest {
	d := digest.Digest(res.Header.Get("Docker-Content-Digest"))
	if s.pull.Digest == "" {
		s.pull.Digest, s.pull.Warning = d, res.Header.Get("Warning")
	}
	return d
}

// manifest downloads a manifest. It follows indexes to the client's platform.
func (s *session) manifest(ctx context.Context, ref string) (manifest, error) {
	res, err := s.request(ctx, http.MethodGet, "manifests/"+ref, "")
	if err != nil {
		return manifest{}, err
	}
	defer res.Body.Close()
	d := s.resolved(res)
	b, err := io.ReadAll(res.Body)
	if s.count(len(b)); err != nil {
		return manifest{}, err
	}
	if asked, err := digest.Parse(ref); digest.FromBytes(b) != d || err == nil && asked != d {
		return manifest{}, fmt.Errorf("manifest %s: %w", ref, ErrWrongBytes)
	}
	m, err := parseManifest(b)
	if err != nil || m.Manifests == nil {
		return m, err
	}
	for _, child := range m.Manifests {
		if child.Platform == nil || child.Platform.Architecture == cmp.Or(s.arch, "amd64") {
			return s.manifest(ctx, child.Digest.String())
		}
	}
	return m, errors.New("the index has no image for the client's architecture")
}

// blob downloads a blob. If the answer for the first part is a range, the other parts follow in parallel.
func (s *session) blob(ctx context.Context, d digest.Digest, size int64) error {
	if s.stores {
		return s.ingest(ctx, d, size)
	}
	partSize := max(size/cmp.Or(s.ranges, 1)+1, minPartSize)
	g, ctx := errgroup.WithContext(ctx)
	open := func(offset int64) (*http.Response, error) {
		if partSize >= size {
			return s.request(ctx, http.MethodGet, "blobs/"+d.String(), "")
		}
		return s.request(ctx, http.MethodGet, "blobs/"+d.String(), fmt.Sprintf("bytes=%d-", offset))
	}
	g.Go(func() error {
		first, err := open(0)
		if err != nil {
			return err
		}
		if first.StatusCode != http.StatusPartialContent {
			return s.readPart(first, d, 0, size)
		}
		for offset := partSize; offset < size; offset += partSize {
			g.Go(func() error {
				res, err := open(offset)
				if err != nil {
					return err
				}
				return s.readPart(res, d, offset, min(offset+partSize, size))
			})
		}
		return s.readPart(first, d, 0, partSize)
	})
	return g.Wait()
}

// readPart compares a response with the blob while it arrives, so wrong bytes show even if the pull breaks off.
func (s *session) readPart(res *http.Response, d digest.Digest, offset, end int64) error {
	defer res.Body.Close()
	want, buf := s.machine.w.blob(d), make([]byte, 32<<10)
	if end > int64(len(want)) {
		return fmt.Errorf("%s is not a blob of this world", d)
	}
	if res.StatusCode == http.StatusOK && offset > 0 { // the server ignores the range
		offset = 0
	}
	var mismatch error
	for offset < end {
		n, err := res.Body.Read(buf)
		if !bytes.HasPrefix(want[offset:], buf[:n]) {
			if mismatch = fmt.Errorf("reading %.15s at %d: %w", d, offset, ErrWrongBytes); !s.verifyAtEnd {
				return mismatch
			}
		}
		s.count(n)
		if offset += int64(n); err != nil && offset < end {
			return fmt.Errorf("reading %.15s at %d: %w", d, offset, err)
		}
	}
	return mismatch
}

func (s *session) count(n int) {
	if total := s.pull.received.Add(int64(n)); s.hangUpAfter > 0 && total >= s.hangUpAfter {
		s.pull.cancel(ErrHungUp)
	}
}
