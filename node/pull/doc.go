// Package pull is the entry for every pull and fetch: those of registry clients, of the API, and of the node's own
// background work.
//
// A pull returns an image's root manifest ([Service.Pull]), and the client then reads the blobs that it needs
// ([Service.Open]). A fetch downloads the whole image ([Service.Fetch]). Requests take these steps:
//
//  1. Resolve the name. It may begin with a domain that an author claims.
//  2. Check blocks.
//  3. Check the user's rules, unless [Options.SkipRules] gives a reason not to. Another registry's image also obeys
//     the revocations of the author who owns its namespace.
//  4. Choose the source: an author's signed release (package fetch) or another registry (package mirror).
//  5. Deliver. The source verifies what it downloads.
//
// Only the source can turn a tag into a digest. So it receives the rules as a check, which it runs before it
// downloads any layer. For the same reason, and because they also serve peers, the sources check blocks again.
//
// Only the steps that all sources share belong here. Start with [Service.Pull].
package pull
