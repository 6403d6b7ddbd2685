package ledger

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/opencontainers/go-digest"
)

// TalkPredicate is the predicate type of an attestation in a repository's discussion. Its subject is the SHA-256 of
// AUTHOR-ID/REPO, so threads outlive releases. Because log entries are permanent, a comment only refers to its
// [TalkText] by digest:
//
//	{"repo":"bafkrei…/app","at":"2026-12-26T10:00:00Z","text":"sha256:…","size":214,
//	 "thread":"bafkrei…/12","reply":"bafkrei…/12"}
//
// The entry names its thread and parent, so a node can choose which texts to show before fetching any. An entry can
// also carry an action instead of a text:
//
//	{"repo":"bafkrei…/app","at":"…","act":"take-back","entries":[12,15]}
const TalkPredicate = "https://github.com/dockchains/dockchain/talk/v1"

const (
	// MaxTalk is the maximum size of a comment's text in bytes, and MaxTalkDocument that of its JSON document.
	MaxTalk, MaxTalkDocument = 16 << 10, 34 << 10
	// MaxTakenBack is the maximum number of comments that one entry can retract.
	MaxTakenBack = 1000
	maxTalkURL   = 300
)

// Actions in a repository's discussion threads, as values of Talk.Act. All but TalkTakeBack take effect only if the
// repository's author logs them.
const (
	TalkTakeBack  = "take-back" // retracts the signer's own comments
	TalkClose     = "close"     // closes a thread
	TalkHide      = "hide"      // hides a thread
	TalkOff       = "off"
	TalkOn        = "on"
	TalkElsewhere = "elsewhere" // redirects the discussion to a URL
)

// ErrBadTalk means that a discussion comment or entry is invalid.
var ErrBadTalk = errors.New("it cannot be shown")

// Talk is the predicate of a discussion entry: a comment or a moderation action. See [TalkPredicate].
type Talk struct {
	Repo   string        `json:"repo"`
	At     time.Time     `json:"at"` // time claimed by the author
	Text   digest.Digest `json:"text,omitempty"`
	Size   int64         `json:"size,omitempty"`
	Thread string        `json:"thread,omitempty"` // AUTHOR-ID/ENTRY of the thread's first comment; empty starts a thread
	Reply  string        `json:"reply,omitempty"`  // AUTHOR-ID/ENTRY of the comment replied to

	Act     string   `json:"act,omitempty"`
	Entries []uint64 `json:"entries,omitempty"`
	URL     string   `json:"url,omitempty"`
}

// TalkSubject returns the subject digest of discussion entries about repo, given as AUTHOR-ID/REPO.
func TalkSubject(repo string) digest.Digest { return digest.FromString(repo) }

// Attest encodes t as a log statement.
func (t Talk) Attest() *Attest {
	b, _ := json.Marshal(t) // plain values always encode
	return &Attest{Name: "talk", Subject: TalkSubject(t.Repo), PredicateType: TalkPredicate, Predicate: b}
}

// TalkPlace returns the reference AUTHOR-ID/ENTRY that Talk.Thread and Talk.Reply use.
func TalkPlace(author AuthorID, index uint64) string { return fmt.Sprintf("%s/%d", author, index) }

// ParseTalkPlace parses an entry reference in exactly the form that TalkPlace returns.
func ParseTalkPlace(text string) (author AuthorID, index uint64, ok bool) {
	name, number, _ := strings.Cut(text, "/")
	author, err := ParseAuthorID(name)
	index, nerr := strconv.ParseUint(number, 10, 63)
	return author, index, err == nil && nerr == nil && TalkPlace(author, index) == text
}

// TalkIn decodes the discussion entry in a, and reports whether a holds a valid one.
func TalkIn(a *Attest) (t Talk, ok bool) {
	if a.PredicateType != TalkPredicate || json.Unmarshal(a.Predicate, &t) != nil || a.Subject != TalkSubject(t.Repo) {
		return Talk{}, false
	}
	name, repo, _ := strings.Cut(t.Repo, "/")
	if id, err := ParseAuthorID(name); err != nil || string(id) != name || repo == "" || len(repo) > MaxTitle*2 {
		return Talk{}, false
	}
	for _, place := range []string{t.Thread, t.Reply} {
		if _, _, ok := ParseTalkPlace(place); place != "" && !ok {
			return Talk{}, false
		}
	}
	switch t.Act {
	case "":
		return t, t.Text.Validate() == nil && t.Text.Algorithm() == digest.SHA256 && t.Size > 0 && t.Size <= MaxTalkDocument
	case TalkElsewhere:
		return t, CheckTalkURL(t.URL) == nil
	}
	return t, len(t.Entries) <= MaxTakenBack && slices.Contains([]string{TalkTakeBack, TalkClose, TalkHide, TalkOff, TalkOn}, t.Act)
}

// CheckTalkURL checks that text is a valid https, http or mailto URL for an external issue tracker.
func CheckTalkURL(text string) error {
	u, err := url.Parse(text)
	isOdd := func(r rune) bool { return r <= ' ' || r > '~' }
	if err != nil || len(text) > maxTalkURL || strings.ContainsFunc(text, isOdd) || u.User != nil ||
		(u.Scheme != "mailto" && (u.Host == "" || (u.Scheme != "https" && u.Scheme != "http"))) {
		return fmt.Errorf("%w: want an https, http or mailto URL of at most %d ASCII characters", ErrBadTalk, maxTalkURL)
	}
	return nil
}

// TalkText is the body of a discussion comment. It is stored outside the log, and referenced by digest.
type TalkText struct {
	// By is the comment's author. Naming the author here prevents anyone else from posting the same document as their
	// own, which would keep it available after the author retracts it.
	By    AuthorID      `json:"by"`
	Image digest.Digest `json:"image,omitempty"` // the release that the comment is about
	Repo  string        `json:"repo"`
	Reply string        `json:"reply,omitempty"`
	At    time.Time     `json:"at,omitzero"` // set only for private messages, which have no log entry
	Text  string        `json:"text"`        // the comment's text, in Markdown
	// Salt prevents guessing a deleted text from its digest.
	Salt []byte `json:"salt"`
}

// Encode returns t as JSON, with a fresh random salt.
func (t TalkText) Encode() []byte {
	t.Salt = make([]byte, 16)
	_, _ = rand.Read(t.Salt) // never fails
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	_ = enc.Encode(t) // plain values always encode
	return b.Bytes()
}

// DecodeTalkText parses a comment document and validates its text with CheckTalk.
func DecodeTalkText(b []byte) (t TalkText, err error) {
	if len(b) > MaxTalkDocument || !utf8.Valid(b) || json.Unmarshal(b, &t) != nil || (t.Image != "" && t.Image.Validate() != nil) {
		return TalkText{}, fmt.Errorf("%w: it is not a valid comment in JSON and UTF-8", ErrBadTalk)
	}
	return t, CheckTalk(t.Text)
}

// CheckTalk returns an error if a comment's text is empty, too long, or unsafe to display.
func CheckTalk(text string) error {
	switch {
	case len(text) > MaxTalk:
		return fmt.Errorf("%w: the text has %d bytes, the limit is %d", ErrBadTalk, len(text), MaxTalk)
	case !utf8.ValidString(text):
		return fmt.Errorf("%w: the text is not UTF-8", ErrBadTalk)
	case strings.TrimSpace(text) == "":
		return fmt.Errorf("%w: the text is empty", ErrBadTalk)
	}
	for _, r := range text {
		if unicode.IsControl(r) && r != '\n' && r != '\t' {
			return fmt.Errorf("%w: the text has the control character %U, as coloured output does", ErrBadTalk, r)
		}
		if (r >= 0x202a && r <= 0x202e) || (r >= 0x2066 && r <= 0x2069) {
			return fmt.Errorf("%w: the text has %U, which turns the direction of writing", ErrBadTalk, r)
		}
	}
	return nil
}
