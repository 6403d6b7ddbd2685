package timestamps

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"

	"github.com/dockchains/dockchain/ledger/dated"
)

// errPending means that a timestamp is not ready: the calendar is waiting for a block, or the block has too few
// confirmations.
var errPending = errors.New("it answers 404 Not Found")

// doRequest sends a POST, or a GET if body is nil. It follows no redirects and limits the response to dated.MaxStamp
// bytes.
func (d *Stamper) doRequest(ctx context.Context, address, mediaType string, body []byte) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, map[bool]string{true: http.MethodGet, false: http.MethodPost}[body == nil], address, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if req.Header.Set("User-Agent", "dockchain"); body != nil {
		req.Header.Set("Content-Type", mediaType)
	}
	res, err := d.client.Do(req)
	if failed := new(url.Error); errors.As(err, &failed) {
		return nil, failed.Err // without the address, which may have a password
	}
	defer res.Body.Close()
	switch {
	case res.StatusCode == http.StatusNotFound:
		return nil, errPending
	case res.StatusCode != http.StatusOK:
		return nil, fmt.Errorf("it answers %d %s", res.StatusCode, http.StatusText(res.StatusCode))
	}
	b, err := io.ReadAll(io.LimitReader(res.Body, dated.MaxStamp+1))
	switch {
	case err == nil && strings.HasPrefix(http.DetectContentType(b), "text/html"):
		return nil, errors.New("it answers with a web page")
	case len(b) > dated.MaxStamp:
		return nil, fmt.Errorf("it answers with more than %d bytes", dated.MaxStamp)
	}
	return b, err
}

// requestFromAuthority requests an RFC 3161 timestamp of text, verifies it and returns it encoded.
func (j *job) requestFromAuthority(ctx context.Context, text string) ([]byte, error) {
	b, err := dated.Request(text)
	if err == nil {
		b, err = j.doRequest(ctx, j.service, "application/timestamp-query", b)
	}
	if err != nil {
		return nil, err
	}
	s, err := j.deps.Dates.Checker().Authorities.Stamp(b, text)
	return s.Encode(), err
}

func joinURL(server, path string) string { return strings.TrimSuffix(server, "/") + path }

// submit sends the hash of text to all OpenTimestamps calendar servers concurrently, and returns their incomplete
// timestamps by URL. At least two must accept it, unless only one is configured, since a calendar may shut down.
func (d *Stamper) submit(ctx context.Context, text string) (map[string][]byte, error) {
	sum, all := sha256.Sum256([]byte(text)), d.cfg.calendars()
	promises := map[string][]byte{}
	var failed error
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, calendar := range all {
		wg.Go(func() {
			b, err := d.doRequest(ctx, joinURL(calendar, "/digest"), "application/x-www-form-urlencoded", sum[:])
			if err == nil {
				_, err = firstPath(b, sum[:], true)
			}
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failed = fmt.Errorf("%s: %v", redactURL(calendar), err)
			} else {
				promises[redactURL(calendar)] = b
			}
		})
	}
	if wg.Wait(); len(promises) < min(2, len(all)) {
		return nil, fmt.Errorf("%d of %d calendars answer, and two must: %w", len(promises), len(all), failed)
	}
	return promises, nil
}

// firstPath parses timestamp, an OpenTimestamps proof for message. It returns the chain of hash operations that ends
// in a pending attestation or, if isPending is false, in the earliest Bitcoin block.
func firstPath(timestamp, message []byte, isPending bool) (dated.Path, error) {
	paths, err := dated.ParsePaths(timestamp, message)
	if paths = slices.DeleteFunc(paths, func(p dated.Path) bool { return p.IsPending != isPending }); len(paths) == 0 {
		return dated.Path{}, cmp.Or(err, errPending)
	}
	return slices.MinFunc(paths, func(a, b dated.Path) int { return cmp.Compare(a.Height, b.Height) }), nil
}

// upgrade completes a pending timestamp. It tries each calendar that accepted it, until one returns a path to a
// Bitcoin block.
func (d *Stamper) upgrade(ctx context.Context, p pendingStamp) (dated.Stamp, error) {
	why := errors.New("no calendar that promised it is in use any more")
	for _, calendar := range d.cfg.calendars() {
		promise, promised := p.Promises[redactURL(calendar)]
		if !promised {
			continue
		}
		s, err := d.upgradeAt(ctx, calendar, promise, p.Of.Text())
		if err == nil {
			return s, nil
		}
		if !errors.Is(why, errPending) {
			why = fmt.Errorf("%s: %w", redactURL(calendar), err)
		}
	}
	return dated.Stamp{}, why
}

func (d *Stamper) upgradeAt(ctx context.Context, calendar string, promise []byte, text string) (s dated.Stamp, err error) {
	sum := sha256.Sum256([]byte(text))
	first, err := firstPath(promise, sum[:], true)
	if err != nil {
		return s, err
	}
	b, err := d.doRequest(ctx, joinURL(calendar, "/timestamp/"+hex.EncodeToString(first.Message)), "", nil)
	if err != nil {
		return s, err
	}
	rest, err := firstPath(b, first.Message, false)
	if err != nil {
		return s, err
	}
	s = dated.Stamp{Kind: dated.Bitcoin, Token: rest.Token(first.Operations)}
	for _, server := range d.cfg.servers() {
		if s.Headers, err = d.fetchHeaders(ctx, server, rest.Height); err != nil {
			err = fmt.Errorf("the headers at %s: %w", redactURL(server), err)
		} else if _, _, err = d.deps.Dates.Checker().Check(s, text); err == nil { // may fail after a chain reorganization
			break
		}
	}
	if err == nil && s.Encode() == nil {
		err = fmt.Errorf("its stamp has more than %d bytes", dated.MaxStamp)
	}
	return s, err
}

// fetchHeaders returns consecutive Bitcoin block headers from an Esplora server, concatenated. They start at height,
// and their number is dated.Blocks. It requests the last one first, since that block may not exist yet.
func (d *Stamper) fetchHeaders(ctx context.Context, server string, height uint64) (all []byte, err error) {
	get := func(path string, size int) ([]byte, error) {
		b, err := d.doRequest(ctx, joinURL(server, path), "", nil)
		if err != nil {
			return nil, err
		}
		if b, err = hex.DecodeString(strings.TrimSpace(string(b))); err != nil || len(b) != size {
			return nil, errors.New("it does not answer as Esplora does")
		}
		return b, nil
	}
	for i := range uint64(dated.Blocks) {
		b, err := get(fmt.Sprint("/block-height/", height+dated.Blocks-1-i), sha256.Size)
		if err == nil {
			b, err = get(fmt.Sprintf("/block/%x/header", b), dated.HeaderSize)
		}
		if err != nil {
			return nil, err
		}
		all = append(b, all...)
	}
	return all, nil
}
