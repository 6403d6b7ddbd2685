// Package recordkind declares each kind of record in the node's database. Repairs, backups and the marker of a pure
// cache follow these declarations. The package that writes a record describes its format.
//
// A lost cache entry can be downloaded again, but a lost block would let the node serve what the user had refused. So
// each kind has a prefix and a description, and says whether it is disposable or restricts something.
//
// Add a new kind to the table in kinds.go. Package store logs each write of an undeclared key, which fails the
// scenarios in testnet.
package recordkind

import (
	"slices"
	"strings"
)

// A Kind is the records whose keys have one prefix.
type Kind struct {
	Prefix      string // without a final slash, it declares a single key
	Description string // in the user's terms
	Traits      Traits
}

// Traits say how the node treats a kind. A record without any ends a pure cache and is part of backups. A repair drops
// it if it is outdated, because no record is safer than an old one.
type Traits uint

const (
	// Disposable records are those that a node can get again, or do without. A pure cache has no others.
	Disposable Traits = 1 << iota
	// Restricts marks records that refuse or preserve something. A repair keeps them even if outdated.
	Restricts
	// Verified records are checked before use. A repair keeps them even if outdated.
	Verified
	// Lookup records index the logs. A repair builds them again.
	Lookup
	// NeedsFiles marks records that are useless without the files of their image.
	NeedsFiles
	// NoBackup marks records that backups omit.
	NoBackup
	// Dated records have the time of their last change, so a backup can replace an older one.
	Dated
	// Reported kinds appear in the report of a repair. Those with the same description share a line.
	Reported
	// Named marks reported kinds whose keys mean something to the user.
	Named
)

// Has reports whether k has any of the traits.
func (k Kind) Has(traits Traits) bool { return k.Traits&traits != 0 }

var byPrefix = slices.SortedFunc(slices.Values(slices.Concat(kinds, fallbacks)), func(a, b Kind) int {
	return strings.Compare(a.Prefix, b.Prefix)
})

// Of returns the kind or fallback with the longest prefix of key, or else the zero Kind. All keys with that prefix have
// at least its traits.
func Of(key string) Kind {
	i, isExact := slices.BinarySearchFunc(byPrefix, key, func(k Kind, key string) int {
		return strings.Compare(k.Prefix, key)
	})
	if isExact {
		return byPrefix[i]
	}
	for _, k := range slices.Backward(byPrefix[:i]) {
		if strings.HasPrefix(key, k.Prefix) {
			return k
		}
	}
	return Kind{}
}

// IsDeclared reports whether key belongs to a kind. A fallback does not count.
func IsDeclared(key string) bool {
	k := Of(key)
	return k.Description != "" && (key == k.Prefix || strings.HasSuffix(k.Prefix, "/"))
}

// With returns the kinds that have any of the traits, in the order of their declaration.
func With(traits Traits) []Kind {
	return slices.DeleteFunc(slices.Clone(kinds), func(k Kind) bool { return !k.Has(traits) })
}
