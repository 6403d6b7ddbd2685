// Package views defines and assembles the API responses that draw on several services: search results, image
// descriptions, signature proofs, node status, repositories, statistics and events.
package views
