package news

import (
	"time"
	"unicode"
)

// Kinds of news.
const (
	Revoked = "revoked" // its author takes the image back
	Frozen  = "frozen"  // its author's log broke the rules
	Newer   = "newer"   // there is a newer version
	Moved   = "moved"   // its tag is another image now
)

// Kinds are all of them, the most urgent first.
func Kinds() []string { return []string{Revoked, Frozen, Newer, Moved} }

// Item is one piece of news. There is one for a repository, and one for an author whose log is frozen.
type Item struct {
	ID     string `json:"id"`
	Kind   string `json:"kind"` // revoked, frozen, newer or moved
	Ref    string `json:"ref"`  // what the user has
	Digest string `json:"digest,omitempty"`
	// Text is a part of a sentence that says what happened, in one line.
	Text   string `json:"text"`
	Reason string `json:"reason,omitempty"` // in its author's words
	Newer  string `json:"newer,omitempty"`  // what there is in its place
	// RunsAs are containers that run it on this machine, the first 10.
	RunsAs  []string  `json:"runs_as,omitempty"`
	Command string    `json:"command"` // that helps
	Since   time.Time `json:"since"`   // when this node noticed it
	Read    bool      `json:"read,omitempty"`

	number   uint64 // in the order of being reported
	subject  string // AUTHOR-ID/REPO, HOST/REPO or AUTHOR-ID
	dedupKey string // is another one when there is something else to report
}

// Request asks for news.
type Request struct {
	Since time.Time // only what was noticed since then
	// From is the next of an answer before, to get only what came after it.
	From uint64
	// Wait is how long to wait for something to come, with From.
	Wait time.Duration
}

// List is the news that there is, the most urgent first.
type List struct {
	News  []Item   `json:"news"`
	Muted []string `json:"muted"` // repositories that are left out
	// Next is what the next request says as from, to go on after these.
	Next uint64 `json:"next"`
}

// Counts say how much news there is.
type Counts struct {
	// Kinds counts by kind what was not read yet, and Running what of it is about images that run here.
	Kinds   map[string]int `json:"kinds"`
	Running map[string]int `json:"running,omitempty"`
	// RevokedRunning are revoked images that run here, even if their news is read, muted or turned off.
	RevokedRunning []Item `json:"revoked_running,omitempty"`
}

// maxLine bounds what strangers say, in letters.
const maxLine = 120

// sanitizeLine makes one short line of what a stranger wrote, without control characters.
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
