package world

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"
)

// PullTimeout is when clients give up. It is longer than any timeout of the node.
const PullTimeout = 15 * time.Minute

// A Client pulls images for linux/amd64 over HTTP. By default it stores nothing and does not retry, so no error stays
// hidden. Its methods return changed copies.
type Client struct {
	machine     *Member
	node        *Member // nil: it uses only the registry
	program     string
	listener    string // its address, unless it is the registry's
	fallback    bool
	retries     bool
	user        string
	arch        string // "" is amd64
	ranges      int64
	hangUpAfter int64
	verifyAtEnd bool
	stores      bool
	has         *[]digest.Digest // a pointer, so that clients can be compared
}

// The User-Agent headers of the clients.
const (
	containerd = "containerd/v2.1.0"
	skopeo     = "skopeo/1.18.0"
)

// Containerd returns a client that has the node as its only mirror, as after "setup --strict". It resolves a name with
// HEAD, gets manifests by digest, and downloads three blobs at a time.
func (m *Member) Containerd() Client { return Client{machine: m, node: m, program: containerd} }

// Skopeo returns a client that pulls localhost:5000/NAME. It pings /v2/, gets the manifest by name, and downloads six
// blobs at a time.
func (m *Member) Skopeo() Client { return Client{machine: m, node: m, program: skopeo} }

// Guest returns a client of the node's listener for [Guests].
func (m *Member) Guest() Client {
	return Client{machine: m, node: m, program: skopeo, listener: guestAddress}
}

// OnMirror uses the mirror's listener of the machine's own node, which needs [Serve].
func (c Client) OnMirror() Client { c.listener = "127.0.0.1:5005"; return c }

// WithFallback repeats at the registry each request that the node refuses, as containerd does by default.
func (c Client) WithFallback() Client { c.fallback = true; return c }

// WithRetries repeats requests, resumes responses and times out as containerd does.
func (c Client) WithRetries() Client { c.retries = true; return c }

// WithoutNode pulls straight from the registry.
func (c Client) WithoutNode() Client { c.node = nil; return c }

// Through pulls through the node of another machine, which needs the setting Serve.
func (c Client) Through(other *Member) Client { c.node = other; return c }

// As answers challenges with a user's login. The node needs [ClientLogins] to relay them.
func (c Client) As(user string) Client { c.user = user; return c }

// On makes the client pull the image for another architecture.
func (c Client) On(arch string) Client { c.arch = arch; return c }

// Having makes the client skip these layers and configs.
func (c Client) Having(blobs ...digest.Digest) Client { c.has = &blobs; return c }

// InRanges downloads each layer in n parts at once. Like containerd 2.1, it asks for open ranges, and hangs up at the
// end of each part.
func (c Client) InRanges(n int64) Client { c.ranges = n; return c }

// HangUpAfter ends the pull with [ErrHungUp] once it has received this many bytes.
func (c Client) HangUpAfter(bytes int64) Client { c.hangUpAfter = bytes; return c }

// VerifyAtEnd reads on after wrong bytes, as real clients do. [ErrWrongBytes] then means that a whole blob was wrong.
func (c Client) VerifyAtEnd() Client { c.verifyAtEnd = true; return c }

// Storing writes whole blobs into the machine's Storage.ContainerdContent while they arrive, as containerd does.
func (c Client) Storing() Client { c.stores = true; return c }

// Pull pulls an image, and waits for the result. The name is like [Image.Name] or [Image.ByDigest].
func (c Client) Pull(name string) *Pull { return c.StartPull(name).Wait() }

// StartPull is Pull in the background.
func (c Client) StartPull(name string) *Pull {
	return c.start(name, func(ctx context.Context, s *session) error { return s.image(ctx) })
}

// Resolve sends only the first request of a pull.
func (c Client) Resolve(name string) *Pull {
	return c.start(name, func(ctx context.Context, s *session) error {
		res, err := s.request(ctx, http.MethodHead, "manifests/"+s.ref, "")
		if err != nil {
			return err
		}
		return res.Body.Close()
	}).Wait()
}

// PullBlob asks the repository of the named image for one blob, without a manifest before it.
func (c Client) PullBlob(name string, d digest.Digest) *Pull { return c.StartPullBlob(name, d).Wait() }

// StartPullBlob is PullBlob in the background.
func (c Client) StartPullBlob(name string, d digest.Digest) *Pull {
	repo, _ := splitName(name)
	return c.start(repo+"@"+d.String(), func(ctx context.Context, s *session) error {
		return s.blob(ctx, d, int64(len(c.machine.w.blob(d))))
	})
}

// PullRange gets the manifest of the named image, and then the bytes of one blob from offset up to end.
func (c Client) PullRange(name string, d digest.Digest, offset, end int64) *Pull {
	return c.start(name, func(ctx context.Context, s *session) error {
		if _, err := s.manifest(ctx, s.ref); err != nil {
			return err
		}
		res, err := s.request(ctx, http.MethodGet, "blobs/"+d.String(), fmt.Sprintf("bytes=%d-%d", offset, end-1))
		if err != nil {
			return err
		}
		return s.readPart(res, d, offset, end)
	}).Wait()
}

func (c Client) start(name string, download func(context.Context, *session) error) *Pull {
	w := c.machine.w
	ctx, cancel := context.WithCancelCause(w.t.Context())
	p := &Pull{
		Began:  time.Now(),
		t:      w.t,
		what:   fmt.Sprintf("%s pulls %s", c, shortName(name)),
		cancel: cancel,
		done:   make(chan struct{}),
	}
	s := newSession(c, p, name)
	w.Logf("%s", p.what)
	w.pulls.Go(func() {
		defer close(p.done)
		defer s.http.CloseIdleConnections()
		defer cancel(nil)
		defer time.AfterFunc(PullTimeout, func() { cancel(ErrTimeout) }).Stop()
		p.Err = download(ctx, s)
		if p.Err != nil && ctx.Err() != nil && !errors.Is(p.Err, ErrWrongBytes) {
			p.Err = context.Cause(ctx)
		}
		p.Took = time.Since(p.Began)
		w.Logf("  %s", p)
	})
	return p
}

// String describes the client for the log.
func (c Client) String() string {
	program, _, _ := strings.Cut(c.program, "/")
	text := c.machine.name + "'s " + program
	if c.user != "" {
		text += " as " + c.user
	}
	if c.ranges > 1 {
		text += fmt.Sprintf(" in %d ranges", c.ranges)
	}
	switch {
	case c.node == nil:
		text += " without a node"
	case c.node != c.machine:
		text += " through " + c.node.name
	case c.listener != "":
		text += " at " + c.listener
	case c.fallback:
		text += " with fallback"
	}
	return text
}
