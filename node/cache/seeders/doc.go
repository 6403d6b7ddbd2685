// Package seeders finds the peers that have a blob of a released or shared image, and downloads small blobs from them.
// Its queries reveal what the user pulls, so it is used only for public images.
package seeders
