package swarmdefs

// SideStreamMagic begins a stream between nodes that carries no torrent.
const SideStreamMagic = "dcnb"
