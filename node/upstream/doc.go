// Package upstream is a client for third-party OCI registries. It downloads manifests and blobs for clients that pull
// through this node. It implements the pull side of the OCI distribution specification
// (https://github.com/opencontainers/distribution-spec, v1.1) and Docker's token authentication
// (https://distribution.github.io/distribution/spec/auth/token/):
//
//	HEAD /v2/<repo>/manifests/<tag>      resolves a tag; does not count against rate limits
//	GET  /v2/<repo>/manifests/<ref>
//	GET  /v2/<repo>/blobs/<digest>       Range: bytes=<from>-<to>, for a part
//
// A silent request is sent again beside the first (hedge.go), and a failed one is retried for a moment (retries.go).
// One stuck request would hold up a whole pull, so the repetition comes after 3 seconds, and the first answer wins.
// Retries end after about 2 seconds, because there are other sources to turn to.
//
// Requests use HTTPS. For registries on loopback or in Config.Insecure, the client accepts any certificate and falls
// back to plain HTTP.
//
// A registry cannot redirect the node to a more private network than its own: a public registry cannot redirect to
// loopback, link-local or private addresses, except as Config.PrivateHosts allows. Each host receives only its own
// credentials. The same rules apply to token servers (CVE-2020-15157). Responses are limited in size, and stalled
// connections time out.
//
// Registries are not trusted: callers must verify the digests of blobs.
//
// This folder holds what a node needs to talk to other registries, such as logins and the machine's settings. Caching
// belongs in node/cache. Start with [Client].
package upstream
