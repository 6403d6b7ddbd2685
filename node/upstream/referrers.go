package upstream

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/url"
	"slices"
	"strings"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// Limits for a paged list of referrers. The page limit is high because some registries send small pages.
const (
	maxReferrerPages = 1000
	maxReferrers     = image.MaxChildren
)

// noReferrersStatuses are the statuses that registries without a referrers API respond with.
var noReferrersStatuses = []int{http.StatusBadRequest, http.StatusMethodNotAllowed, http.StatusNotAcceptable, http.StatusNotImplemented}

// Referrers lists the manifests that refer to ref's digest, in the registry's order, optionally filtered by
// artifactType. It also returns api.ErrRegistryNotFound if the registry has no referrers API. Clients then fall back to
// the tag image.ReferrersTag.
func (c *Client) Referrers(ctx context.Context, ref Ref, artifactType string) ([]image.Descriptor, error) {
	list := []image.Descriptor{}
	for page, err := range c.ReferrerPages(ctx, ref, artifactType) {
		if err != nil {
			return nil, err
		}
		list = append(list, page...)
	}
	return list, nil
}

// ReferrerPages is like Referrers, but yields each page as it arrives. An error ends the sequence.
func (c *Client) ReferrerPages(ctx context.Context, ref Ref, artifactType string) iter.Seq2[[]image.Descriptor, error] {
	return func(yield func([]image.Descriptor, error) bool) {
		query := url.Values{}
		if artifactType != "" {
			query.Set("artifactType", artifactType)
		}
		n := 0
		for range maxReferrerPages {
			page, next, err := c.referrersPage(ctx, ref, query, artifactType)
			if n += len(page); err == nil && n > maxReferrers {
				err = fmt.Errorf("%w: more than %d referrers", api.ErrRegistryUnreachable, maxReferrers)
			}
			if err != nil {
				yield(nil, err)
				return
			}
			if !yield(page, nil) || len(next) == 0 {
				return
			}
			query = next
		}
		yield(nil, fmt.Errorf("%w: more than %d pages of referrers", api.ErrRegistryUnreachable, maxReferrerPages))
	}
}

func (c *Client) referrersPage(ctx context.Context, ref Ref, query url.Values, artifactType string) (list []image.Descriptor, next url.Values, err error) {
	what := ref.reference()
	if len(query) > 0 {
		what += "?" + query.Encode()
	}
	res, err := c.do(ctx, http.MethodGet, ref, "referrers", what, http.Header{"Accept": {ocispec.MediaTypeImageIndex}})
	var statusErr *response.Error
	if errors.As(err, &statusErr) && !statusErr.IsRefusal() && slices.Contains(noReferrersStatuses, statusErr.Status) {
		return nil, nil, fmt.Errorf("%w, or no list of referrers: %w", api.ErrRegistryNotFound, err)
	}
	if err != nil {
		return nil, nil, err
	}
	defer discard(res)
	if err := response.CheckCurrent(res); err != nil && c.identity.Signs {
		return nil, nil, fmt.Errorf("%w: %w", api.ErrRegistryUnreachable, err)
	}
	if t := typeOf(res); t != ocispec.MediaTypeImageIndex {
		return nil, nil, fmt.Errorf("%w, or no list of referrers: it answers with %.100q", api.ErrRegistryNotFound, t) // some registries send HTML
	}
	b, err := io.ReadAll(io.LimitReader(res.Body, image.MaxManifest+1))
	if err != nil {
		return nil, nil, fmt.Errorf("%w: reading a list of referrers: %w", api.ErrRegistryUnreachable, err)
	}
	doc, err := image.Parse(ocispec.MediaTypeImageIndex, b)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: its list of referrers cannot be read: %w", api.ErrRegistryUnreachable, err)
	}
	list = doc.Manifests
	if filtered := strings.Join(res.Header.Values("OCI-Filters-Applied"), ","); artifactType != "" && !strings.Contains(filtered, "artifactType") {
		list = slices.DeleteFunc(list, func(d image.Descriptor) bool { return d.ArtifactType != artifactType })
	}
	return list, nextPage(res.Header.Values("Link")), nil
}
