package metainfo

import (
	"fmt"
	"slices"

	"github.com/anacrolix/torrent/bencode"
)

// TorrentFile encodes a .torrent file from an info dict, trackers and web seeds.
func TorrentFile(info []byte, trackers, webSeeds []string) []byte {
	var b []byte
	b = append(b, 'd')
	if len(trackers) > 0 {
		b = appendString(appendString(b, "announce"), trackers[0])
		b = append(appendString(b, "announce-list"), 'l')
		for _, u := range trackers {
			b = append(appendString(append(b, 'l'), u), 'e')
		}
		b = append(b, 'e')
	}
	b = append(appendString(b, "info"), info...)
	if len(webSeeds) > 0 {
		b = append(appendString(b, "url-list"), 'l')
		for _, u := range webSeeds {
			b = appendString(b, u)
		}
		b = append(b, 'e')
	}
	return append(b, 'e')
}

// AddWebSeed returns the .torrent file b with webSeed added as its first web seed. b must come from TorrentFile.
// Errors are ErrBadInfo.
func AddWebSeed(b []byte, webSeed string) ([]byte, error) {
	var t struct {
		Trackers [][]string    `bencode:"announce-list"`
		Info     bencode.Bytes `bencode:"info"`
		WebSeeds []string      `bencode:"url-list"`
	}
	if err := bencode.Unmarshal(b, &t); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadInfo, err)
	}
	seeds := append([]string{webSeed}, slices.DeleteFunc(t.WebSeeds, func(u string) bool { return u == webSeed })...)
	return TorrentFile(t.Info, slices.Concat(t.Trackers...), seeds), nil
}

// MaxTorrentFile bounds a .torrent file that is read, in bytes.
const MaxTorrentFile = MaxInfo + 1<<20

// ParseTorrentFile returns the raw info dict of a .torrent file. Errors are ErrBadInfo.
func ParseTorrentFile(b []byte) ([]byte, error) {
	var t struct {
		Info bencode.Bytes `bencode:"info"`
	}
	if err := bencode.Unmarshal(b, &t); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadInfo, err)
	}
	if len(t.Info) == 0 || len(t.Info) > MaxInfo {
		return nil, fmt.Errorf("%w: no info dict, or one of %d bytes", ErrBadInfo, len(t.Info))
	}
	return t.Info, nil
}
