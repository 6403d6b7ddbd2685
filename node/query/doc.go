// Package query holds the queries that combine several services: search, comparisons of images, status and known
// problems.
//
// Start with imagesearch to learn how a node finds images, and with views for its status.
package query
