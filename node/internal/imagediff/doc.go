// Package imagediff compares two images file by file, and generates a script that rebuilds an image from source. It
// never runs a builder itself, because a killed builder leaves processes and mounts behind.
//
// comparer.go locates an image and reads only the blobs that are needed. diff.go compares two images, using package
// fsdiff and config_diff.go. provenance_lookup.go finds the provenance of an image, the other provenance files turn it
// into a recipe, and script.go generates the commands.
//
// Provenance is treated as an unverified claim. Its signatures are not checked: the rebuild is the check.
package imagediff
