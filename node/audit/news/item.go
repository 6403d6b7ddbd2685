package news

import (
	"time"
	"unicode"
)

// Kinds of news.
const (
	Revoked = "revoked" // the author revoked the image
	Frozen  = "frozen"  // the author's log is frozen
	Newer   = "newer"   // there is a newer version
	Moved   = "moved"   // the tag now points to another image
)

// Kinds returns all kinds of news, most urgent first.
func Kinds() []string { return []string{Revoked, Frozen, Newer, Moved} }

// Item is a notification about a local image. There is at most one per repository, or per author if the author's log
// is frozen.
type Item struct {
	ID     string `json:"id"`
	Kind   string `json:"kind"` // revoked, frozen, newer or moved
	Ref    string `json:"ref"`  // the affected local image
	Digest string `json:"digest,omitempty"`
	// Text is a one-line description of what happened.
	Text   string `json:"text"`
	Reason string `json:"reason,omitempty"` // the reason for the revocation or freeze
	Newer  string `json:"newer,omitempty"`  // the image to use instead
	// RunsAs names up to 10 local containers that run the image.
	RunsAs  []string  `json:"runs_as,omitempty"`
	Command string    `json:"command"` // suggested command
	Since   time.Time `json:"since"`   // when this node noticed the change
	Read    bool      `json:"read,omitempty"`
}

// An item is an [Item], with what identifies it from one scan to the next.
type item struct {
	Item

	number   uint64 // sequence number, in reporting order
	subject  string // what the item is about: AUTHOR-ID/REPO, HOST/REPO or AUTHOR-ID
	dedupKey string // changes when there is something new to report
}

// Request asks for news.
type Request struct {
	Since time.Time // only items noticed at or after this time
	// From is the Next of an earlier List. Only newer items are returned.
	From uint64
	// Wait is how long to wait for a matching notification if there is none yet.
	Wait time.Duration
}

// List holds the current news items, most urgent first.
type List struct {
	News  []Item   `json:"news"`
	Muted []string `json:"muted"` // muted repositories
	// Next is the value to pass as from in the next request, to get only newer items.
	Next uint64 `json:"next"`
}

// Counts summarizes the unread news.
type Counts struct {
	// Kinds counts the unread items by kind. Running counts only the items about running images.
	Kinds   map[string]int `json:"kinds"`
	Running map[string]int `json:"running,omitempty"`
	// RevokedRunning are revoked images that run here, even if their news is read, muted or turned off.
	RevokedRunning []Item `json:"revoked_running,omitempty"`
}

// maxLine is the maximum length, in runes, of untrusted text in an item.
const maxLine = 120

// sanitizeLine reduces untrusted text to one short line without control characters.
func sanitizeLine(text string) string {
	out, space := make([]rune, 0, maxLine), false
	for _, r := range text {
		switch {
		case unicode.IsSpace(r) || unicode.IsControl(r):
			space = len(out) > 0
			continue
		case !unicode.IsPrint(r) || r == unicode.ReplacementChar:
			continue
		}
		if space {
			out, space = append(out, ' '), false
		}
		if out = append(out, r); len(out) >= maxLine {
			return string(out[:maxLine-1]) + "…"
		}
	}
	return string(out)
}

func publicItems(items []item) (all []Item) {
	for _, i := range items {
		all = append(all, i.Item)
	}
	return all
}
