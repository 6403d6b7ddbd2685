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

// TalkPredicate is the type of an attestation that takes part in the talk about a repository. It is about the SHA-256 of
// AUTHOR-ID/REPO, so a thread outlives a release. Logs are for ever, so it only names a [TalkText] by its digest:
//
//	{"repo":"bafkrei…/app","at":"2026-12-26T10:00:00Z","text":"sha256:…","size":214,"thread":"bafkrei…/12","reply":"bafkrei…/12"}
//
// The entry says what it answers, so that a node knows which texts it shows before it fetches any. Or it does something:
//
//	{"repo":"bafkrei…/app","at":"…","act":"take-back","entries":[12,15]}
const TalkPredicate = "https://github.com/dockchains/dockchain/talk/v1"

const (
	// MaxTalk bounds a text in bytes, and MaxTalkDocument its JSON.
	MaxTalk, MaxTalkDocument = 16 << 10, 34 << 10
	// MaxTakenBack bounds the entries that one takes back.
	MaxTakenBack = 1000
	maxTalkURL   = 300
)

// What an entry can do. All but the first count only in the log of the repository's author.
const (
	TalkTakeBack  = "take-back" // own entries
	TalkClose     = "close"     // a thread
	TalkHide      = "hide"      // a thread
	TalkOff       = "off"
	TalkOn        = "on"
	TalkElsewhere = "elsewhere" // with a URL
)

// ErrBadTalk says that a text or an entry is not as it must be.
var ErrBadTalk = errors.New("it cannot be shown")

// Talk is the predicate.
type Talk struct {
	Repo   string        `json:"repo"`
	At     time.Time     `json:"at"` // as its author claims
	Text   digest.Digest `json:"text,omitempty"`
	Size   int64         `json:"size,omitempty"`
	Thread string        `json:"thread,omitempty"` // AUTHOR-ID/ENTRY of the first text; none: this is it
	Reply  string        `json:"reply,omitempty"`  // of the text that it answers

	Act     string   `json:"act,omitempty"`
	Entries []uint64 `json:"entries,omitempty"`
	URL     string   `json:"url,omitempty"`
}

// TalkSubject is what the talk of a repository, AUTHOR-ID/REPO, is about.
func TalkSubject(repo string) digest.Digest { return digest.FromString(repo) }

// Attest is its entry.
func (t Talk) Attest() *Attest {
	b, _ := json.Marshal(t) // of plain values
	return &Attest{Name: "talk", Subject: TalkSubject(t.Repo), PredicateType: TalkPredicate, Predicate: b}
}

// TalkPlace names an entry for Thread and Reply.
func TalkPlace(author AuthorID, index uint64) string { return fmt.Sprintf("%s/%d", author, index) }

// ParseTalkPlace reads that, in this one spelling.
func ParseTalkPlace(text string) (author AuthorID, index uint64, ok bool) {
	name, number, _ := strings.Cut(text, "/")
	author, err := ParseAuthorID(name)
	index, nerr := strconv.ParseUint(number, 10, 63)
	return author, index, err == nil && nerr == nil && TalkPlace(author, index) == text
}

// TalkIn reads the predicate, and reports whether an attestation has one.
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

// CheckTalkURL wants the address of a tracker.
func CheckTalkURL(text string) error {
	u, err := url.Parse(text)
	isOdd := func(r rune) bool { return r <= ' ' || r > '~' }
	if err != nil || len(text) > maxTalkURL || strings.ContainsFunc(text, isOdd) || u.User != nil || u.Scheme != "mailto" && (u.Host == "" || u.Scheme != "https" && u.Scheme != "http") {
		return fmt.Errorf("%w: want an https, http or mailto URL of at most %d ASCII characters", ErrBadTalk, maxTalkURL)
	}
	return nil
}

// TalkText is the document that an entry names.
type TalkText struct {
	// By is its author, so that nobody can sign somebody else's text, and keep it alive after it was taken back.
	By    AuthorID      `json:"by"`
	Image digest.Digest `json:"image,omitempty"` // the release that it was written for
	Repo  string        `json:"repo"`
	Reply string        `json:"reply,omitempty"`
	At    time.Time     `json:"at,omitzero"` // only of a private one, which has no entry
	Text  string        `json:"text"`        // Markdown
	// Salt keeps a deleted sentence from being guessed by its digest.
	Salt []byte `json:"salt"`
}

// Encode gives it a salt, and makes its JSON.
func (t TalkText) Encode() []byte {
	t.Salt = make([]byte, 16)
	_, _ = rand.Read(t.Salt) // it never fails
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	_ = enc.Encode(t) // of plain values
	return b.Bytes()
}

// DecodeTalkText reads one that can be shown.
func DecodeTalkText(b []byte) (t TalkText, err error) {
	if len(b) > MaxTalkDocument || !utf8.Valid(b) || json.Unmarshal(b, &t) != nil || t.Image != "" && t.Image.Validate() != nil {
		return TalkText{}, fmt.Errorf("%w: it is no text in JSON and UTF-8", ErrBadTalk)
	}
	return t, CheckTalk(t.Text)
}

// CheckTalk says why a text cannot be shown.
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
		if r >= 0x202a && r <= 0x202e || r >= 0x2066 && r <= 0x2069 {
			return fmt.Errorf("%w: the text has %U, which turns the direction of writing", ErrBadTalk, r)
		}
	}
	return nil
}
