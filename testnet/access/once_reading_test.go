package access

// The ways of reading for once_test.go. Bob's node knows no peer, and reads Alice's release app:1.

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func TestSomeRequestsFailOnce(t *testing.T) {
	t.Parallel()
	failEachRequest(t, []reading{
		{verb: fetching, by: byName, knows: firstContact},
		{verb: pulling, by: byCopy, knows: hasImage, hasRule: true, isRevoked: true},
	}, 1)
}

// A reading is an [operation].
type reading struct {
	verb      verb
	by        route
	knows     knowledge
	hasRule   bool // the image needs Alice's signature
	isRevoked bool
}

type verb string

const (
	fetching  verb = "fetch"
	pulling   verb = "pull" // with skopeo
	resolving verb = "ctr"  // a pull with containerd, which begins with HEAD
	verifying verb = "verify"
	showing   verb = "show"
	aliasing  verb = "add" // alias add
)

func (v verb) isPull() bool { return v == pulling || v == resolving }

// A route is how Bob names the image.
type route string

const (
	byLink         route = "link"  // a magnet link that names her keeper, a registry
	byName         route = "name"  // images.alice.example/app:1, all by HTTPS
	byNameWithPort route = "port"  // the same, with an open peer port
	byAlias        route = "alias" // alice/app:1, from her keeper
	byCopy         route = "copy"  // HOST/alice/app:1, her ordinary push to the namespace that is her keeper
)

func (r route) hasKeeper() bool { return r != byName && r != byNameWithPort }

// knowledge is what Bob's node has from before the revocation.
type knowledge string

const (
	firstContact knowledge = "first"
	knowsLog     knowledge = "log" // he has read another release of hers
	hasImage     knowledge = "image"
)

const (
	// keeperPause is how long a keeper's answer serves pulls, by docs/publish-without-a-server.md.
	keeperPause      = time.Minute
	revocationReason = "eats data"
	revokedResult    = "refused as revoked"
)

func (r reading) String() string {
	rule, state := "free", "valid"
	if r.hasRule {
		rule = "rule"
	}
	if r.isRevoked {
		state = "revoked"
	}
	return fmt.Sprintf("%s,%s,%s,%s,%s", r.verb, r.by, r.knows, rule, state)
}

// A readingLab is the world of a reading.
type readingLab struct {
	reading
	t          *sim.T
	w          *world.World
	alice, bob *world.Member
	aliceID    string
	claimed    string // her domain or namespace
	upload     func() // completes a command of hers
	app        *world.Image
	target     string
	revokedAt  time.Time
}

func (r reading) prepare(t *sim.T, w *world.World) trial {
	l := &readingLab{reading: r, t: t, w: w, upload: func() {}}
	l.startAlice()
	_, other := l.release("tool:1")
	l.app, l.target = l.release("app:1")
	l.bob = w.Stranger()
	switch r.knows {
	case knowsLog:
		l.configureBob()
		l.readEarlier(other)
	case hasImage:
		l.configureBob()
		l.readEarlier(l.target)
	}
	time.Sleep(2 * time.Second) // the node's first polls pass, and dates in seconds differ
	l.revokedAt = time.Now()
	if r.isRevoked {
		_, err := l.alice.API().Revoke(t.Context(), api.RevokeRequest{Target: l.app.Root.Digest.String(), Reason: revocationReason})
		l.must(err)
		l.upload()
	}
	if r.by.hasKeeper() {
		l.alice.Stop()
	}
	if r.knows == firstContact {
		l.configureBob()
	} else {
		time.Sleep(keeperPause + 5*time.Second)
		w.Registry.ExpireTokens()
	}
	prepared := trial{attempt: l.attempt, want: l.want(), isEarlier: l.isEarlier, pauseAfter: l.pauseAfter}
	if r.isRevoked {
		prepared.later = revokedResult
	}
	return prepared
}

func (l *readingLab) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *readingLab) startAlice() {
	if l.by.hasKeeper() {
		l.w.Registry.RequireTokens()
		keeper := l.w.Registry.AddKeptNamespace("alice")
		l.alice, l.claimed, l.upload = keeper.Author, keeper.Name, keeper.Upload
	} else {
		host := l.w.AddGuestHost(fixture.GuestHost, "203.0.113.2")
		l.alice, l.claimed = host.Author, host.Name
		if l.by == byNameWithPort {
			host.OpenPeerPort()
		}
	}
	l.aliceID = l.alice.Author()
}

// release publishes REPO:TAG, and returns what Bob types for it.
func (l *readingLab) release(name string) (img *world.Image, target string) {
	img = l.alice.Publish(name, 5000)
	l.upload()
	switch l.by {
	case byLink:
		shown, err := l.alice.API().Show(l.t.Context(), img.Name)
		l.must(err)
		return img, shown.Magnet
	case byAlias:
		return img, "alice/" + name
	case byCopy:
		l.w.Registry.Tag("alice/"+name, img)
	}
	return img, l.claimed + "/" + name
}

// configureBob gives Bob the alias and the rule that the reading needs. An alias for her namespace brings her log.
func (l *readingLab) configureBob() {
	c, ctx := l.bob.API(), l.t.Context()
	needsAlias := l.by == byAlias && (l.verb != aliasing || l.knows != firstContact)
	knowsOwner := l.by == byCopy && (l.hasRule || l.knows != firstContact)
	if needsAlias || knowsOwner {
		l.must(c.SetAlias(ctx, api.Alias{Name: "alice", Author: l.claimed}))
	}
	if !l.hasRule {
		return
	}
	_, err := c.Trust(ctx, api.TrustRequest{Name: "alice", Keys: []string{l.aliceID}})
	l.must(err)
	images := l.claimed + "/*"
	if l.by == byLink || l.by == byAlias {
		images = "alice/*"
	}
	_, err = c.Require(ctx, api.TrustRule{Images: images, Signatures: 1, Of: []string{"alice"}})
	l.must(err)
}

// readEarlier gets an image before the trial. A user who pulls has always pulled, so Alice may still be confined.
func (l *readingLab) readEarlier(target string) {
	if l.verb.isPull() {
		l.must(l.bob.Skopeo().Pull(target).Err)
		return
	}
	_, err := l.bob.API().Fetch(l.t.Context(), api.FetchRequest{Target: target}, nil)
	l.must(err)
}

// want returns how the undisturbed result begins, or "" if Bob's node need not know the answer.
func (l *readingLab) want() string {
	isPlainCopy := l.by == byCopy && !l.hasRule
	switch {
	case l.verb == aliasing:
		return "named alice"
	case l.verb == showing && (l.isRevoked || l.knows != hasImage): // it asks for no news
		return ""
	case isPlainCopy && (l.isRevoked || (l.verb == verifying && l.knows == firstContact)): // nothing makes it ask her keeper
		return ""
	case l.isRevoked:
		return revokedResult
	case l.by == byCopy:
		return "accepted app of"
	}
	return "accepted app of alice"
}

// attempt makes the calls of the command.
func (l *readingLab) attempt() outcome {
	c, ctx := l.bob.API(), l.t.Context()
	switch l.verb {
	case fetching:
		f, err := c.Fetch(ctx, api.FetchRequest{Target: l.target, Timeout: time.Minute}, nil)
		if err != nil {
			return l.failure(err)
		}
		return l.judged(f.Verdict, f.Digest, l.signers(cmp.Or(f.Author, f.ReleasedBy), f.SignedBy), f.Behind, f.Old)
	case verifying:
		v, err := c.VerifyImage(ctx, api.VerifyRequest{Target: l.target}, nil)
		if err != nil {
			return l.failure(err)
		}
		return l.judged(v.Verdict, v.Digest, l.signers(v.Author, v.SignedBy), v.Behind)
	case showing:
		return l.show()
	case aliasing:
		if err := c.SetAlias(ctx, api.Alias{Name: "maker", Author: l.claimed}); err != nil {
			return l.failure(err)
		}
		named, err := c.Author(ctx, "maker")
		l.must(err)
		return outcome{Result: "named " + l.signers(named.Author, nil)}
	case resolving:
		return l.pull(l.bob.Containerd())
	}
	return l.pull(l.bob.Skopeo())
}

func (l *readingLab) show() outcome {
	c, ctx := l.bob.API(), l.t.Context()
	s, err := c.Show(ctx, l.target)
	if err != nil {
		return l.failure(err)
	}
	if s.Revoked != "" {
		return outcome{Result: revokedResult, Message: s.Revoked}
	}
	o := l.accepted(s.Digest, l.signers(s.Author, s.SignedBy), s.Behind)
	if s.Shared == nil && s.Cached == nil {
		if a, err := c.Attachments(ctx, s.Ref+"@"+s.Digest); err != nil || a.Incomplete {
			o.Message += " Attachments may be missing."
		}
	}
	return o
}

// ownStatus matches the status of the node's own answer to a client, which says nothing about the failed request.
var ownStatus = regexp.MustCompile(`: \d{3}( Bad Gateway| Too Many Requests| Gateway Timeout)?`)

func (l *readingLab) pull(client world.Client) outcome {
	p := client.Pull(l.target)
	if p.Err != nil {
		text := p.Err.Error()
		if p.Status() != 0 {
			text = strings.Replace(text, ownStatus.FindString(text), ":", 1)
		}
		return l.failure(errors.New(text))
	}
	// A client does not see whether the node has checked a signature. show says what the node takes the name for.
	s, _ := l.bob.API().Show(l.t.Context(), l.target) // after an error, that is nobody's image
	return l.accepted(p.Digest.String(), l.signers(s.Author, nil), p.Warning)
}

// signers describes an image's author and trusted signers, without the id that differs in each world.
func (l *readingLab) signers(author string, trusted []string) string {
	all := append([]string{strings.ReplaceAll(author, l.aliceID, "alice")}, trusted...)
	return cmp.Or(strings.TrimSpace(strings.Join(slices.Compact(all), " ")), "nobody")
}

func (l *readingLab) accepted(digest, signers string, warnings ...string) outcome {
	image := strings.ReplaceAll(digest, l.app.Root.Digest.String(), "app")
	return outcome{Result: "accepted " + image + " of " + signers, Message: strings.TrimSpace(strings.Join(warnings, " "))}
}

func (l *readingLab) judged(v ledger.Verdict, digest, signers string, warnings ...string) outcome {
	if !v.Accepted {
		return l.failure(&api.RejectedError{Ref: "the image", Verdict: v})
	}
	for _, r := range v.Reasons {
		if r.Rule == ledger.RuleUnrevoked || r.Caveat != "" {
			warnings = append(warnings, r.Text)
		}
	}
	return l.accepted(digest, signers, warnings...)
}

var dateInText = regexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ`)

// failure returns the outcome of an error. As in a command, the message begins with what Bob has typed, except a link.
func (l *readingLab) failure(err error) outcome {
	typed := l.target
	if l.verb == aliasing {
		typed = l.claimed
	}
	message := typed + ": " + err.Error()
	if l.by == byLink {
		message = strings.ReplaceAll(message, typed, "LINK")
	}
	message = strings.ReplaceAll(message, l.aliceID, "ALICE")
	if strings.Contains(message, revocationReason) {
		return outcome{Result: revokedResult, Message: message, HasFailed: true}
	}
	return outcome{Result: "failed: " + dateInText.ReplaceAllString(message, "DATE"), Message: message, HasFailed: true}
}

// isEarlier reports whether o accepts the release as Bob's node knew it, and says that this knowledge is old.
func (l *readingLab) isEarlier(o outcome) bool {
	isHers := o.Result == "accepted app of alice"
	isHerCopy := l.by == byCopy && strings.HasPrefix(o.Result, "accepted app of")
	if l.knows == firstContact || (!isHers && !isHerCopy) {
		return false
	}
	if l.verb.isPull() {
		return o.Message != "" // the Warning header
	}
	date, err := time.Parse(time.RFC3339, dateInText.FindString(o.Message))
	return err == nil && date.Before(l.revokedAt)
}

// pauseAfter returns the keeper's pause for all requests to the registry but those about her ordinary push.
func (l *readingLab) pauseAfter(failed world.Request) time.Duration {
	if l.by.hasKeeper() && !strings.Contains(failed.Path+failed.Query, "alice/app") {
		return keeperPause
	}
	return 0
}
