// Package imagediff answers whether two images are the same, file by file, and writes the script that builds an image
// again from its source. It runs no builder: one that is killed leaves processes and mounts behind.
//
// comparer.go finds an image wherever it is, and reads only the files that are needed. diff.go compares two, with package
// files and config_diff.go. provenance_lookup.go and provenance.go find out what an image was built from, and script.go writes the commands.
//
// Provenance is what somebody says. Nothing here checks its signatures: the rebuild is the check.
package imagediff
