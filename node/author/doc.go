// Package author holds the services for authors: their logs and keys, signing, keepers, and the people whom the user
// knows. The format of a log is in package ledger.
//
// Start with authorlog, which stores and replicates all logs, and then read signing, which appends to this node's own.
package author
