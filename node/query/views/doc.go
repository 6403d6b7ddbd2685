// Package views defines and assembles the API responses that draw on several services: signature proofs, node status,
// repositories, statistics and events. Package imagesearch does so for search results and the details of an image.
package views
