// Package fsdiff compares what two lists of layers unpack to, and unpacks nothing. It follows the OCI image specification
// (layer.md): whiteouts remove what lower layers have, and hard links are names of one file, whichever comes first.
//
// Two files are equal if their kind, bytes, owner, mode, extended attributes and hard links are. Times never count.
//
// Engines differ on an entry whose parent is a symbolic link: some write through the link, others replace it. So such an
// entry is compared by itself, and nothing that follows removes it.
package fsdiff
