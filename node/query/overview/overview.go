// Package overview reports whether the cache works, what it saves, and which images an outage would affect.
//
// Each node describes itself in a report. The overview of a site merges the reports of its members, and that of one
// node is the same merge of a single report. A report names only images that clients pulled, which every member can
// list anyway. It has nothing about containers, the names of pins, authors or private networks.
//
// An image is at risk if a client pulled it in the last week, and at most one member holds it completely. Without a
// site, it is at risk only if this node does not hold it. Platforms count separately: those that a member holds, and
// those of the members that pulled the image. It is also at risk if a member's pull would fail in an outage. Each member
// works that out with [tags.Forecaster].
//
// Members remember each other's images and totals in a history, which stands in for the reports of those that are
// gone. They exchange it every 30 seconds, and it has up to 2,500 records of traffic (history.go).
package overview

func firstN[T any](all []T, n int) []T { return all[:min(len(all), n)] }
