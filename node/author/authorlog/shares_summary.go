package authorlog

// MaxSharedDigests limits the digests that are listed for one shared tag.
const MaxSharedDigests = 8
