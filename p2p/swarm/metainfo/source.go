package metainfo

import (
	"bytes"
	"fmt"
	"io"
)

// A Source is one file of a torrent.
type Source struct {
	// Path is where an ordinary client puts the file inside the torrent's
	// directory. Empty for the one file of a layer torrent.
	Path []string
	// Size in bytes; zero is allowed in image torrents.
	Size int64
	// Data holds the bytes of a small file, len(Data) == Size.
	Data []byte
	// Open opens the file if Data is nil. It is called on first use, and the closer is closed when the torrent is
	// unloaded.
	Open func() (io.ReaderAt, io.Closer, error)
}

// Reader returns the bytes of one file; the closer is nil for inline data.
func (f Source) Reader() (io.ReaderAt, io.Closer, error) {
	if f.Open == nil {
		if int64(len(f.Data)) != f.Size {
			return nil, nil, fmt.Errorf("inline file of %d bytes has %d", f.Size, len(f.Data))
		}
		return bytes.NewReader(f.Data), nil, nil
	}
	return f.Open()
}

// A Span is a file's byte range within a torrent.
type Span struct {
	Path   []string // path inside the torrent; empty for the single file of a layer
	Offset int64
	Size   int64
}
