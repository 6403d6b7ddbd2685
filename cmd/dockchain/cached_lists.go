package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/dockchains/dockchain/node/api"
)

// holderNamesWidth is the space for the names of an image's members in a list.
const holderNamesWidth = 28

type cacheDetailer interface {
	CacheDetails(ctx context.Context, names []string) ([]api.CacheDetails, error)
}

// addCacheDetails completes the cached images of a list on a terminal. Scripts do not wait for the site's members.
// describe returns an item's digest, and its cache state if it has one.
func addCacheDetails[T any](
	ctx context.Context, u *ui, c cacheDetailer, list []T, describe func(T) (string, *api.Cached),
) {
	var names []string
	var states []*api.Cached
	for _, item := range list {
		if d, cached := describe(item); cached != nil {
			names, states = append(names, cached.Repository+"@"+d), append(states, cached)
		}
	}
	if len(names) == 0 || !u.isTableOnTerminal() {
		return
	}
	details, err := c.CacheDetails(ctx, names)
	if err != nil {
		u.note("members and signatures are left out: %v", err)
		return
	}
	unknown := 0
	for i, d := range details {
		states[i].CacheDetails, unknown = d, max(unknown, d.MembersUnknown)
	}
	if unknown > 0 {
		u.note("%s did not answer, and may have these images too", plural(unknown, "member"))
	}
}

// addCacheColumns adds the results of addCacheDetails to a table, whose rows have the given cache states.
func addCacheColumns(v *view, states []*api.Cached) {
	addCacheColumn(v, states, "SIGNATURES", func(c *api.Cached) string {
		if c.Signatures == 0 {
			return ""
		}
		return strconv.Itoa(c.Signatures)
	})
	addCacheColumn(v, states, "MEMBERS", holderNames)
}

// addCacheColumn inserts a column before DIGEST, unless all its cells are empty.
func addCacheColumn(v *view, states []*api.Cached, title string, cell func(*api.Cached) string) {
	cells := make([]string, len(states))
	for i, c := range states {
		if c != nil {
			cells[i] = cell(c)
		}
	}
	if cmp.Or(cells...) == "" {
		return
	}
	at := slices.Index(v.header, "DIGEST")
	v.header = slices.Insert(v.header, at, title)
	for i, text := range cells {
		v.rows[i] = slices.Insert(v.rows[i], at, orDash(text))
	}
}

// holderNames counts the members that have a cached image, and names the first. The count leads, because a narrow
// terminal cuts the end.
func holderNames(c *api.Cached) string {
	if len(c.Members) == 0 {
		return ""
	}
	var names []string
	for _, m := range c.Members {
		names = append(names, sanitize(cmp.Or(m.Name, shortIDs(m.Peer))))
	}
	return truncateWidth(fmt.Sprintf("%d: %s", len(names), strings.Join(names, ", ")), holderNamesWidth)
}
