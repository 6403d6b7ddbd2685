// This empty module stands in for go-libutp, which anacrolix/torrent requires and no package of ours imports.
module github.com/anacrolix/go-libutp

go 1.26.0
