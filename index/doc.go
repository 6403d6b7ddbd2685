// Package index is the catalogue of releases and its full-text search.
//
// The index is derived entirely from ledger entries, so it can be deleted and rebuilt at any time with the same
// results. For each author/repo:tag it holds the latest release in the author's log, and whether that is revoked.
//
// Matching and ranking belong here. What a node adds to each hit belongs in node/query/imagesearch. Start with [Index].
//
// # Documents
//
// The index is a Bleve v2 scorch index (https://blevesearch.com) with four kinds of documents. A release's ID is its
// ref, so ties sort by ref unless [Index.Shuffle] is used:
//
//	r/bafkrei…/debian:12
//		A release. kind: release, referrers or revoked. Exact fields: repo, tag, author, digest,
//		infohash, platform, label. Word fields: name, title, text. begins: prefixes of the name
//		and its words. rec: the stored Record as JSON.
//	s/docker.io/library/debian:12
//		A shared image from another registry. kind: shared. repo, tag, name, begins: as above.
//		by: the preferred authors who share it.
//	w/bafkrei…/docker.io/library/debian:12
//		One author's share of that name. sharer: the author. of: the name. said: the claim as
//		one term. The "s/" document exists while any of these has a claim.
//	l/bafkrei…
//		A log cursor, written in the same batch as its entries. kind: log. rec: {"next":7,"top":9}.
//
// Words are lower-case runs of letters and digits. Every Han, Hiragana and Katakana character is a word. Word
// fields hold their English stems, and also join words that only punctuation separates (word_forms.go).
//
// # Queries
//
// See [Parse] for the query syntax and [Index.Search] for the ranking. Lookups use Bleve's searchers. A search can
// match millions of documents, so it works on the segments directly: it combines the terms' bitmaps (match.go), scores
// only the tiers that reach the page (scorer.go), and sorts and groups by cached keys (rank_cache.go).
//
// Index nodes, the page, guests and docker search all use this ranking. A word that most images mention says little
// about which one the user means, so rare words and whole names weigh more than common words (partial.go).
//
// A stranger can publish under a name that resembles one that the user knows. So a search marks a name that differs
// only by one typo, similar characters, punctuation or an ending of two characters (preferred_names.go).
package index
