package metainfo

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"

	"github.com/anacrolix/torrent/bencode"
	"github.com/anacrolix/torrent/metainfo"
)

// MagnetOf converts a .torrent file, raw or base64-encoded, to a magnet link with its trackers and web seeds. Errors
// are ErrBadInfo, or ErrUnknownHash for a v2-only torrent.
func MagnetOf(torrent []byte) (Magnet, error) {
	if len(torrent) > 2*MaxTorrentFile {
		return Magnet{}, fmt.Errorf("%w: a .torrent file of more than %d bytes", ErrBadInfo, MaxTorrentFile)
	}
	torrent = bytes.TrimSpace(bytes.TrimPrefix(torrent, []byte("\ufeff")))
	if b, err := base64.StdEncoding.DecodeString(string(torrent)); err == nil { // the decoder ignores line breaks
		torrent = b
	}
	var file metainfo.MetaInfo
	if err := bencode.Unmarshal(torrent, &file); err != nil {
		return Magnet{}, fmt.Errorf("%w: not a .torrent file, or one that an editor saved as text: %w", ErrBadInfo, err)
	}
	info, err := file.UnmarshalInfo()
	if err != nil || (len(info.Pieces) == 0 && !info.HasV2()) {
		return Magnet{}, errors.Join(fmt.Errorf("%w: the .torrent file names no content", ErrBadInfo), err)
	}
	if !info.HasV1() {
		return Magnet{}, fmt.Errorf("%w: the .torrent file has only version 2", ErrUnknownHash)
	}
	m := Magnet{Infohash: InfohashOf(file.InfoBytes), Name: decodeName(escape(info.BestName())), Size: max(info.TotalLength(), 0)}
	for _, tier := range file.UpvertedAnnounceList() {
		for _, u := range tier {
			m.Trackers = addURL(m.Trackers, u, CheckTracker)
		}
	}
	for _, u := range file.UrlList {
		m.WebSeeds = addURL(m.WebSeeds, u, CheckWebSeed)
	}
	return m, nil
}
