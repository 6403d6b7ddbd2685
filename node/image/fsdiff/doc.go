// Package fsdiff compares the file systems of two lists of image layers without extracting them. It follows the OCI
// image specification (layer.md): whiteouts remove files of lower layers, and hard links are equivalent names of one
// file, in any order.
//
// Two files are equal if their type, content, owner, mode, extended attributes and hard links are. Timestamps are
// ignored.
//
// Container engines disagree about an entry whose parent is a symbolic link: some write through the link, others
// replace it. Such an entry is therefore compared separately, and later entries never remove it.
//
// They also disagree about a whiteout of a file in its own layer. Either kind of entry is a difference unless both
// images have it.
//
// # Exceptions
//
//   - Logs and caches of package managers are reported apart: /var/log/apt/, /var/log/dpkg.log,
//     /var/log/alternatives.log, /var/cache/apt/*.bin and /var/cache/ldconfig/aux-cache. That holds only for regular
//     files with one name that cannot be executed.
//   - Alpine's /lib/apk/db/scripts.tar is compared entry by entry, without times.
//   - An empty /etc/hosts, /etc/hostname, /etc/resolv.conf, /dev, /proc or /sys equals none. Engines mount something
//     there, and some builders leave them behind.
//   - Layers that both images begin with are read only if one image alone touches a path. Otherwise their files are not
//     counted.
//
// Layers that are broken, or have ".." in a path, are refused.
package fsdiff
