// Package release holds the life cycle of signed images: publishing, seeding and fetching them, with their documents
// and delta updates. The logs that sign them are in node/author.
//
// Start with publish, and then read fetch.
package release
