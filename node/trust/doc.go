// Package trust holds the checks that decide whether the user trusts an image: signature rules, claimed names and
// signed archives. Whether a release is valid at all is decided by package ledger.
//
// Start with trustpolicy.
package trust
