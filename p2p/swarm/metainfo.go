package swarm

import (
	"context"
	"io"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Aliases of types in package metainfo.
type (
	// An Infohash names a torrent: the SHA-1 of its bencoded info dict.
	Infohash = metainfo.Infohash
	// A Magnet is a magnet link (BEP 9) with dockchain's extra parameters.
	Magnet = metainfo.Magnet
	// A Source is one file of a torrent.
	Source = metainfo.Source
	// A Span is a file's byte range within a torrent.
	Span = metainfo.Span
	// States is a hash.Hash that records the intermediate states needed by BuildLayer.
	States = metainfo.States
	// An ImageHasher builds an image torrent, hashing files as they are streamed.
	ImageHasher = metainfo.ImageHasher
	// A PassingFile is a writer that hashes the pieces lying entirely within one file.
	PassingFile = metainfo.PassingFile
)

// MaxInfo bounds an info dict, in bytes.
const MaxInfo = metainfo.MaxInfo

var (
	// ErrBadInfo: the torrent is not the one that the job describes.
	ErrBadInfo = metainfo.ErrBadInfo
	// ErrBadInfohash means that a string is not a valid BitTorrent v1 infohash.
	ErrBadInfohash = metainfo.ErrBadInfohash
	// ErrBadMagnet means that the text is not a valid magnet link.
	ErrBadMagnet = metainfo.ErrBadMagnet
	// ErrUnknownHash means that a magnet link has no BitTorrent v1 infohash.
	ErrUnknownHash = metainfo.ErrUnknownHash
	// ErrEmpty means that the content is empty and so cannot be a torrent.
	ErrEmpty = metainfo.ErrEmpty
)

// ParseInfohash parses 40 lower-case hexadecimal digits. See [metainfo.ParseInfohash].
func ParseInfohash(s string) (Infohash, error) { return metainfo.ParseInfohash(s) }

// InfohashOf returns the SHA-1 of a bencoded info dict. See [metainfo.InfohashOf].
func InfohashOf(info []byte) Infohash { return metainfo.InfohashOf(info) }

// ParseMagnet parses a magnet link or a bare infohash. See [metainfo.ParseMagnet].
func ParseMagnet(s string) (Magnet, error) { return metainfo.ParseMagnet(s) }

// CheckWebSeed returns an error unless s is a valid HTTP(S) web seed URL. See [metainfo.CheckWebSeed].
func CheckWebSeed(s string) error { return metainfo.CheckWebSeed(s) }

// PieceLength returns the piece length for a torrent of size bytes. See [metainfo.PieceLength].
func PieceLength(size int64) int64 { return metainfo.PieceLength(size) }

// BuildLayer reads a layer from r and returns its torrent's info dict and infohash. See [metainfo.BuildLayer].
func BuildLayer(ctx context.Context, name string, size int64, r io.Reader, known *States) (info []byte, ih Infohash, err error) {
	return metainfo.BuildLayer(ctx, name, size, r, known)
}

// NewStates returns a hash that records its intermediate states, which saves BuildLayer a hashing pass. See
// [metainfo.NewStates].
func NewStates(alg digest.Algorithm) *States { return metainfo.NewStates(alg) }

// BuildImage reads an image's files and returns its torrent's info dict and infohash. See [metainfo.BuildImage].
func BuildImage(ctx context.Context, name string, files []Source, progress func(done, total int64)) (info []byte, ih Infohash, err error) {
	return metainfo.BuildImage(ctx, name, files, progress)
}

// NewImageHasher returns a hasher that builds an image's torrent while its files are streamed. See
// [metainfo.NewImageHasher].
func NewImageHasher(name string, files []Source) (*ImageHasher, error) {
	return metainfo.NewImageHasher(name, files)
}

// CheckLayerInfo returns ErrBadInfo unless the info dict describes a layer with this name and size. See
// [metainfo.CheckLayerInfo].
func CheckLayerInfo(info []byte, name string, size int64) error {
	return metainfo.CheckLayerInfo(info, name, size)
}

// CheckImageInfo returns ErrBadInfo unless the info dict describes an image with this name and these files. See
// [metainfo.CheckImageInfo].
func CheckImageInfo(info []byte, name string, files []Source) error {
	return metainfo.CheckImageInfo(info, name, files)
}

// FilesOf returns the path and byte range of each file in an info dict. See [metainfo.FilesOf].
func FilesOf(info []byte) ([]Span, error) { return metainfo.FilesOf(info) }

// TorrentFile encodes a .torrent file. See [metainfo.TorrentFile].
func TorrentFile(info []byte, trackers, webSeeds []string) []byte {
	return metainfo.TorrentFile(info, trackers, webSeeds)
}
