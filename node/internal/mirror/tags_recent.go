package mirror

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/problem"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// recentWithin is how long a registry may take to answer for a followed tag.
	recentWithin = 20 * time.Second
	// maxLimited bounds how long a member can have this node wait for a registry.
	maxLimited = 24 * time.Hour
)

// recentQuestion asks the member whose turn it is what a tag is. Fields may be added.
type recentQuestion struct {
	Ref string `json:"ref"`
	Age int64  `json:"age"` // milliseconds: an answer that is younger will do
}

type recentAnswer struct {
	Root    *image.Descriptor `json:"root"`              // null: the registry limits requests
	Age     int64             `json:"age"`               // milliseconds
	Limited int64             `json:"limited,omitempty"` // milliseconds until it may be asked again
}

// Recent is what a tag was less than some time ago, and its document is here. Within a site, one member asks
// the registry for all. A registry that limits requests gives an [upstream.RateError].
func (ts *Tags) Recent(ctx context.Context, ref upstream.Ref, age time.Duration) (Answer, error) {
	if last, ok := ts.younger(ref, age); ok {
		return last, nil
	}
	if p := ts.Asker(ctx, ref); p != "" && age > 0 {
		a, err := ts.recentOf(ctx, p, ref, age)
		if err == nil || errors.Is(err, upstream.ErrRateLimited) {
			return a, err
		}
		ts.log.Debug("a member of the site does not say what a tag is", "peer", p, "ref", ref, "err", err)
	}
	return ts.recentHere(ctx, ref, age)
}

func (ts *Tags) younger(ref upstream.Ref, age time.Duration) (Answer, bool) {
	last, ok := ts.Last(ref)
	since := ts.Now().Sub(last.Checked)
	return last, ok && since >= 0 && since < age && ts.isHere(last.Root)
}

// recentHere asks the registry, once for all who want to know at the same time.
func (ts *Tags) recentHere(ctx context.Context, ref upstream.Ref, age time.Duration) (Answer, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, recentWithin, fmt.Errorf("%w: %s does not answer", problem.ErrUpstream, ref.Host))
	defer cancel()
	unlock, err := ts.recent.Lock(ctx, nameOf(ref))
	if err != nil {
		return Answer{}, err
	}
	defer unlock()
	if last, ok := ts.younger(ref, age); ok {
		return last, nil
	}
	root, err := ts.AskRegistry(ctx, ref)
	return Answer{Root: root, Checked: ts.Now().UTC()}, err
}

func (ts *Tags) recentOf(ctx context.Context, p peer.ID, ref upstream.Ref, age time.Duration) (Answer, error) {
	asking, cancel := context.WithTimeout(ctx, recentWithin+memberWithin)
	defer cancel()
	b, err := ts.Net.Request(asking, p, peers.OpRecent, peers.Encode(recentQuestion{nameOf(ref), age.Milliseconds()}))
	if err != nil {
		return Answer{}, err
	}
	said, err := decodeRecent(b)
	if err != nil {
		return Answer{}, err
	}
	if said.Root == nil {
		return Answer{}, problem.UpstreamError(&upstream.RateError{Until: ts.Now().Add(time.Duration(said.Limited) * time.Millisecond)})
	}
	a := Answer{Root: *said.Root, Checked: ts.Now().Add(-time.Duration(said.Age) * time.Millisecond).UTC(), Whose: p.String()}
	if last, ok := ts.Last(ref); ok && last.Checked.After(a.Checked) && !last.Checked.After(ts.Now()) {
		return last, nil // a client pulled it since
	}
	if a.Root, err = ts.bring(ctx, ref, a); err != nil {
		return a, err
	}
	return a, ts.keep(ref, a)
}

func decodeRecent(b []byte) (a recentAnswer, err error) {
	err = json.Unmarshal(b, &a)
	if err == nil && a.Root != nil {
		err = image.CheckDescriptor(*a.Root)
	}
	if err != nil {
		return a, fmt.Errorf("%w: %w", problem.ErrGarbage, err)
	}
	if a.Age < 0 || a.Age > maxAge.Milliseconds() || a.Root == nil && a.Limited <= 0 {
		return a, fmt.Errorf("%w: no answer for a tag", problem.ErrGarbage)
	}
	a.Limited = min(a.Limited, maxLimited.Milliseconds())
	return a, nil
}

func decodeRecentQuestion(b []byte) (ref upstream.Ref, age time.Duration, err error) {
	var q recentQuestion
	if err := json.Unmarshal(b, &q); err != nil {
		return ref, 0, fmt.Errorf("%w: %w", problem.ErrGarbage, err)
	}
	if ref, err = upstream.ParseRef(q.Ref); err != nil || ref.Tag == "" || q.Age <= 0 || q.Age > maxAge.Milliseconds() {
		return ref, 0, fmt.Errorf("%w: no question for a tag", problem.ErrGarbage)
	}
	return ref, time.Duration(q.Age) * time.Millisecond, nil
}

// AnswerRecent tells a member of the site what a tag is, and asks the registry if its last answer is too old.
func (ts *Tags) AnswerRecent(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	ref, age, err := decodeRecentQuestion(req)
	if err != nil {
		return nil, err
	}
	if !ts.MayTell(ctx, from, ref) {
		return nil, problem.ErrNotFound
	}
	a, err := ts.recentHere(ctx, ref, age)
	if limit, ok := errors.AsType[*upstream.RateError](err); ok && !limit.Busy {
		return peers.Encode(recentAnswer{Limited: max(1, limit.Until.Sub(ts.Now()).Milliseconds())}), nil
	}
	if err != nil {
		return nil, problem.ErrNotFound // the member's own way to the registry may be better
	}
	ts.site.ShareInside(a.Root.Digest)
	root := image.Descriptor{MediaType: a.Root.MediaType, Digest: a.Root.Digest, Size: a.Root.Size}
	return peers.Encode(recentAnswer{Root: &root, Age: max(0, ts.Now().Sub(a.Checked).Milliseconds())}), nil
}
