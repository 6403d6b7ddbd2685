// Package traffic holds what the cache and signed releases share to move data: requests to peers, the scheduling of
// downloads, access checks and bandwidth limits.
//
// Start with peers for requests, and with transfers for downloads.
package traffic
