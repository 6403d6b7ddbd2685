// Package fsdiff compares the file systems of two lists of image layers without extracting them. It follows the OCI
// image specification (layer.md): whiteouts remove files of lower layers, and hard links are equivalent names of one
// file, in any order.
//
// Two files are equal if their type, content, owner, mode, extended attributes and hard links are. Timestamps are
// ignored.
//
// Container engines disagree about an entry whose parent is a symbolic link: some write through the link, others
// replace it. Such an entry is therefore compared separately, and later entries never remove it.
package fsdiff
