package swarm

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// fetchWebInfo downloads the info dict from <name>.torrent on a web seed, where dockchain nodes serve it, and checks
// it against the infohash.
func (f *fetch) fetchWebInfo(ctx context.Context, base string) {
	if !strings.HasSuffix(base, "/") { // only images lack an info dict here, and their base is a directory
		base += "/"
	}
	for n := 0; ; n++ {
		info, err := f.s.webInfo(ctx, webURL(base, f.job.Name+".torrent", nil))
		if err == nil && metainfo.InfohashOf(info) != f.job.Infohash {
			err = fmt.Errorf("%w: it has infohash %s", metainfo.ErrBadInfo, metainfo.InfohashOf(info))
		}
		if err == nil {
			err = f.t.SetInfoBytes(info)
		}
		if err == nil || ctx.Err() != nil {
			return
		}
		f.reportError(webSeedName(base), withoutURL(err))
		f.s.log.Debug("cannot get the info dict from a web seed", "seed", webSeedName(base), "err", withoutURL(err))
		if errors.Is(err, errWebGone) || errors.Is(err, errAddrNotAllowed) || errors.Is(err, metainfo.ErrBadInfo) {
			return
		}
		select {
		case <-f.t.GotInfo():
			return
		case <-ctx.Done():
			return
		case <-time.After(webBackoff.Delay(n)):
		}
	}
}

func (s *Swarm) webInfo(ctx context.Context, u string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, u, nil)
	if err != nil {
		return nil, err
	}
	res, err := s.web.Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	if err := checkRange(res, 0, res.ContentLength, res.ContentLength); err != nil { // ContentLength is -1 if unknown
		return nil, err
	}
	b, err := io.ReadAll(io.LimitReader(res.Body, metainfo.MaxTorrentFile))
	if err != nil {
		return nil, err
	}
	return metainfo.ParseTorrentFile(b)
}
