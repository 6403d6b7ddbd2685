package registrykeeper

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// tagsPerPage is the most that ECR accepts.
	tagsPerPage = 1000
	// These limit a list of tags. Quay sends only 100 tags in a page.
	maxTagPages, maxTagBytes = 2000, 32 << 20
)

// HasTag reports whether the repository of namespace has tag. It asks with HEAD.
func (c Client) HasTag(ctx context.Context, namespace, tag string) (bool, error) {
	ref, err := refOf(namespace)
	if err != nil {
		return false, err
	}
	ref.Tag = tag
	switch _, err := c.headOf(ctx, ref); {
	case errors.Is(err, api.ErrRegistryNotFound):
		return false, nil
	case err != nil:
		return false, fmt.Errorf("reading %s: %w", Repository(namespace), err)
	}
	return true, nil
}

// Tags returns all tags of the repository of namespace, sorted, and never only a part. If there is no such repository,
// the error is [api.ErrRegistryNotFound], or [api.ErrRegistryDenied] at a registry that hides that.
func (c Client) Tags(ctx context.Context, namespace string) ([]string, error) {
	ref, err := refOf(namespace)
	if err != nil {
		return nil, err
	}
	tags, err := c.allTags(ctx, ref)
	if err != nil {
		return nil, fmt.Errorf("listing the tags of %s: %w", Repository(namespace), err)
	}
	return tags, nil
}

func (c Client) allTags(ctx context.Context, ref upstream.Ref) ([]string, error) {
	all, size := map[string]bool{}, 0
	perPage := []string{strconv.Itoa(tagsPerPage)}
	query := url.Values{"n": perPage}
	for n := 1; n <= maxTagPages && size <= maxTagBytes; n++ {
		var next url.Values
		page, err := ask(ctx, c, fmt.Sprint("GET of page ", n), func() (page []string, err error) {
			page, next, err = c.sender().Tags(ctx, ref, query)
			return page, err
		})
		if n > 1 && errors.Is(err, api.ErrRegistryNotFound) { // the repository exists
			return nil, fmt.Errorf("%w: %v", api.ErrRegistryUnreachable, err)
		}
		if err != nil {
			return nil, err
		}
		before := len(all)
		for _, tag := range page {
			all[tag] = true
			size += len(tag)
		}
		// A registry need not send a link. One that ignores the query sends the same page again.
		mayHaveMore := len(page) == tagsPerPage && len(all) > before
		switch {
		case len(next) > 0:
			query = next
		case mayHaveMore:
			query = url.Values{"n": perPage, "last": {page[len(page)-1]}}
		default:
			return slices.Sorted(maps.Keys(all)), nil
		}
	}
	return nil, fmt.Errorf("%w: its list has more than %d pages or %d bytes",
		api.ErrRegistryUnreachable, maxTagPages, maxTagBytes)
}
