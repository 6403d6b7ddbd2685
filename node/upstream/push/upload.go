package push

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
)

// A stage says how far the upload of a blob has come. One request leads from each to the next.
type stage int

const (
	unchecked stage = iota
	absent          // HEAD has not found the blob
	started         // POST has opened an upload
	sent            // PATCH has sent the content
	stored          // PUT has committed it, or the registry had it already
)

// An upload stores one blob with one account.
type upload struct {
	account  *account
	blob     Blob
	stage    stage
	location *url.URL // of the open upload
}

// run stores the blob, by a mount from one of the repositories in sources if it can.
func (u *upload) run(ctx context.Context, sources []string) error {
	err := u.advance(ctx, absent)
	if IsDenied(err) {
		u.stage = absent // some registries deny reading a repository that the first write creates
	} else if err != nil {
		return err
	}
	for _, repo := range sources {
		if u.stage != stored && !u.blob.inMemory {
			u.mount(ctx, u.account.source(repo))
		}
	}
	for u.stage != stored {
		if err := u.advance(ctx, u.stage+1); err != nil {
			return err
		}
	}
	return nil
}

// advance sends requests until the upload has reached goal. One retry also repeats the requests that a fault undid.
func (u *upload) advance(ctx context.Context, goal stage) error {
	return u.account.push.retry(ctx, func() error {
		for u.stage < goal {
			q := u.nextRequest()
			res, err := u.account.push.send(ctx, q)
			if isFault(err) {
				u.rewind()
			}
			if err != nil {
				return err
			}
			if err := u.record(res); err != nil {
				return fmt.Errorf("%s: %w", q, err)
			}
		}
		return nil
	})
}

// rewind abandons the open upload after a fault, because the registry may hold any part of it.
func (u *upload) rewind() {
	switch u.stage {
	case started:
		u.stage = absent
	case sent:
		u.stage = unchecked // the commit may have succeeded
	}
}

func (u *upload) nextRequest() request {
	reg := u.account.push.registry
	switch u.stage {
	case unchecked:
		blob := reg.url("blobs/" + u.blob.Digest.String())
		return request{method: http.MethodHead, url: blob, want: []int{http.StatusOK, http.StatusNotFound}}
	case absent:
		return request{method: http.MethodPost, url: reg.url("blobs/uploads/"), want: []int{http.StatusAccepted}}
	}
	q := request{
		url:         new(*u.location),
		contentType: "application/octet-stream",
		inUpload:    true,
		isForLayer:  !u.blob.inMemory,
	}
	if u.stage == started {
		q.method, q.body = http.MethodPatch, u.blob
		q.want = []int{http.StatusCreated, http.StatusAccepted, http.StatusNoContent}
		return q
	}
	query := q.url.Query()
	query.Set("digest", u.blob.Digest.String())
	q.url.RawQuery = query.Encode()
	q.method, q.want = http.MethodPut, []int{http.StatusCreated}
	return q
}

// record moves on after res, the successful response to the next request.
func (u *upload) record(res *http.Response) (err error) {
	switch {
	case u.stage == unchecked && res.StatusCode == http.StatusOK:
		u.stage = stored
		return nil
	case u.stage == absent, u.stage == started:
		u.location, err = locationOf(res)
	}
	u.stage++
	return err
}
