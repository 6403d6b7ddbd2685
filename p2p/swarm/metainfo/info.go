package metainfo

import (
	"bytes"
	"crypto/sha1"
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"

	"github.com/anacrolix/torrent/bencode"
	"github.com/anacrolix/torrent/metainfo"
	"github.com/opencontainers/go-digest"
)

// ErrBadInfo means that an info dict is malformed or is not the canonical dict for the content.
var ErrBadInfo = errors.New("torrent does not describe this content")

// Limits on info dicts received from peers.
const (
	// MaxInfo is the maximum size of a torrent's info dict in bytes. It leaves room for the hashes of 1 TiB of content
	// in 16 MiB pieces.
	MaxInfo = 4 << 20
	// maxFiles bounds the files of an image torrent.
	maxFiles = 20_100
)

// PieceLength returns the piece length for a torrent of size bytes. All nodes must use the same formula, because the
// piece length affects the infohash.
func PieceLength(size int64) int64 {
	switch {
	case size <= 1<<30:
		return 256 << 10
	case size <= 8<<30:
		return 1 << 20
	case size <= 64<<30:
		return 4 << 20
	}
	return 16 << 20
}

func numPieces(size int64) int64 {
	pl := PieceLength(size)
	return (size + pl - 1) / pl
}

// layerHead is the info dict of a layer up to its piece hashes. Keys are sorted,
// as bencoding demands: length, name, piece length, pieces.
func layerHead(name string, size int64) []byte {
	var b []byte
	b = append(b, 'd')
	b = appendString(b, "length")
	b = appendInt(b, size)
	return appendTail(b, name, size)
}

// imageHead is the info dict of an image up to its piece hashes.
func imageHead(name string, files []Source) []byte {
	var b []byte
	b = append(b, 'd')
	b = appendString(b, "files")
	b = append(b, 'l')
	for _, f := range files {
		b = append(b, 'd')
		b = appendString(b, "length")
		b = appendInt(b, f.Size)
		b = appendString(b, "path")
		b = append(b, 'l')
		for _, elem := range f.Path {
			b = appendString(b, elem)
		}
		b = append(b, "ee"...)
	}
	b = append(b, 'e')
	return appendTail(b, name, totalSize(files))
}

func appendTail(b []byte, name string, size int64) []byte {
	b = appendString(b, "name")
	b = appendString(b, name)
	b = appendString(b, "piece length")
	b = appendInt(b, PieceLength(size))
	b = appendString(b, "pieces")
	b = strconv.AppendInt(b, numPieces(size)*sha1.Size, 10)
	return append(b, ':')
}

func appendString(b []byte, s string) []byte {
	b = strconv.AppendInt(b, int64(len(s)), 10)
	b = append(b, ':')
	return append(b, s...)
}

func appendInt(b []byte, n int64) []byte {
	b = append(b, 'i')
	b = strconv.AppendInt(b, n, 10)
	return append(b, 'e')
}

func totalSize(files []Source) int64 {
	var n int64
	for _, f := range files {
		n += f.Size
	}
	return n
}

// AlgorithmOf returns the digest algorithm if name is a hex SHA-256 or SHA-512 digest, as a layer torrent's name is.
// Otherwise it returns false.
func AlgorithmOf(name string) (digest.Algorithm, bool) {
	if !isLowerHex(name) {
		return "", false
	}
	switch len(name) {
	case 64:
		return digest.SHA256, true
	case 128:
		return digest.SHA512, true
	}
	return "", false
}

// statesHead returns the bencoded "states" key and length prefix of a layer's info dict, and the length of the value.
// It returns nil if name is not a digest.
func statesHead(name string, size int64) (head []byte, length int64) {
	alg, ok := AlgorithmOf(name)
	if !ok {
		return nil, 0
	}
	length = (numPieces(size) - 1) * int64(alg.Size())
	return append(strconv.AppendInt(appendString(nil, "states"), length, 10), ':'), length
}

// LayerInfoSize returns the exact size of a layer's info dict, for checking the size that a peer advertises for it.
func LayerInfoSize(name string, size int64) int64 {
	head, states := statesHead(name, size)
	return int64(len(layerHead(name, size))) + numPieces(size)*sha1.Size + int64(len(head)) + states + 1
}

// CheckLayerInfo returns ErrBadInfo unless info matches what BuildLayer writes for this name and size, ignoring piece
// hashes and states.
func CheckLayerInfo(info []byte, name string, size int64) error {
	_, err := layerStates(info, name, size)
	return err
}

// layerStates checks a layer's info dict and returns its hash states, or nil if name is not a digest.
func layerStates(info []byte, name string, size int64) ([]byte, error) {
	if size <= 0 {
		return nil, fmt.Errorf("%w: size %d", ErrBadInfo, size)
	}
	head, length := statesHead(name, size)
	if err := checkInfo(info, layerHead(name, size), size, head, length); err != nil || head == nil {
		return nil, err
	}
	end := len(info) - 1
	return info[end-int(length) : end], nil
}

// CheckImageInfo returns ErrBadInfo unless info matches what BuildImage writes for this name and these files, ignoring
// piece hashes. It uses only the files' paths and sizes.
func CheckImageInfo(info []byte, name string, files []Source) error {
	if err := checkFiles(files); err != nil {
		return fmt.Errorf("%w: %w", ErrBadInfo, err)
	}
	return checkInfo(info, imageHead(name, files), totalSize(files), nil, 0)
}

// checkInfo checks the layout of a bencoded info dict. It must start with the bytes in head, followed by the piece
// hashes for size bytes of content. Then come the bytes in more, a value whose size is length, and the closing "e".
func checkInfo(info, head []byte, size int64, more []byte, length int64) error {
	after := int64(len(head)) + numPieces(size)*sha1.Size
	if want := after + int64(len(more)) + length + 1; int64(len(info)) != want {
		return fmt.Errorf("%w: info dict of %d bytes instead of %d", ErrBadInfo, len(info), want)
	}
	if !bytes.HasPrefix(info, head) || !bytes.HasPrefix(info[after:], more) || info[len(info)-1] != 'e' {
		return fmt.Errorf("%w: name, size or pieces differ", ErrBadInfo)
	}
	return nil
}

// checkFiles rejects file lists with unsafe or duplicate paths, invalid sizes or too many entries.
func checkFiles(files []Source) error {
	if len(files) == 0 || len(files) > maxFiles {
		return fmt.Errorf("%d files", len(files))
	}
	seen := make(map[string]bool, len(files))
	var total int64
	for _, f := range files {
		p := strings.Join(f.Path, "/")
		if !validPath(f.Path) || seen[p] {
			return fmt.Errorf("file path %.100q", p)
		}
		seen[p] = true
		if f.Size < 0 || total+f.Size < total {
			return fmt.Errorf("file %.100q has size %d", p, f.Size)
		}
		total += f.Size
	}
	if total == 0 {
		return errors.New("no bytes at all")
	}
	return nil
}

func validPath(elems []string) bool {
	if len(elems) == 0 || len(elems) > 16 {
		return false
	}
	for _, e := range elems {
		if e == "" || e == "." || e == ".." || len(e) > 255 || strings.ContainsAny(e, "/\\\x00") || path.Clean(e) != e {
			return false
		}
	}
	return true
}

// A Layout is a parsed info dict: a torrent's files, pieces and hashes.
type Layout struct {
	Name        string
	Size        int64 // total size of all files, in bytes
	PieceLength int64 // size of each piece but the last, in bytes
	Files       []Span

	hashes []byte // SHA-1 of each piece, one after the other
	states []byte // a layer's hash states at piece boundaries; nil for images
}

// Parse reads an info dict strictly: it must be byte for byte what
// BuildLayer or BuildImage writes for the files it names. Errors are ErrBadInfo.
func Parse(info []byte) (*Layout, error) {
	if len(info) > MaxInfo {
		return nil, fmt.Errorf("%w: info dict of %d bytes", ErrBadInfo, len(info))
	}
	var mi metainfo.Info
	if err := bencode.Unmarshal(info, &mi); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadInfo, err)
	}
	l := &Layout{Name: mi.Name, hashes: mi.Pieces}
	var err error
	if len(mi.Files) == 0 {
		l.Size = mi.Length
		l.Files = []Span{{Size: mi.Length}}
		l.states, err = layerStates(info, mi.Name, mi.Length)
	} else {
		sources := make([]Source, len(mi.Files))
		for i, f := range mi.Files {
			sources[i] = Source{Path: f.Path, Size: f.Length}
		}
		if err = CheckImageInfo(info, mi.Name, sources); err == nil {
			l.Size = totalSize(sources)
			l.Files = spans(sources)
		}
	}
	if err != nil {
		return nil, err
	}
	l.PieceLength = PieceLength(l.Size)
	return l, nil
}

// FilesOf parses an info dict like Parse and returns its files. Errors are ErrBadInfo.
func FilesOf(info []byte) ([]Span, error) {
	l, err := Parse(info)
	if err != nil {
		return nil, err
	}
	return l.Files, nil
}

func spans(files []Source) []Span {
	out := make([]Span, len(files))
	var off int64
	for i, f := range files {
		out[i] = Span{Path: f.Path, Offset: off, Size: f.Size}
		off += f.Size
	}
	return out
}

// NumPieces is how many pieces there are.
func (l *Layout) NumPieces() int { return len(l.hashes) / sha1.Size }

// Hash is the SHA-1 of a piece.
func (l *Layout) Hash(piece int) [sha1.Size]byte {
	return [sha1.Size]byte(l.hashes[piece*sha1.Size:])
}

// Extent returns the offset and length of a piece within the torrent.
func (l *Layout) Extent(piece int) (off, n int64) {
	off = int64(piece) * l.PieceLength
	return off, min(l.PieceLength, l.Size-off)
}
