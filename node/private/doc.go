// Package private holds what private networks add to a node: membership, lookups across networks, and the check that
// keeps private layers from being published.
//
// Start with members.
package private
