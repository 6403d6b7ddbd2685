package news

import (
	"unicode"

	"github.com/dockchains/dockchain/node/api"
)

// Kinds returns all kinds of news, most urgent first.
func Kinds() []string { return []string{api.NewsRevoked, api.NewsFrozen, api.NewsNewer, api.NewsMoved} }

// An item is an [api.NewsItem], with what identifies it from one scan to the next.
type item struct {
	api.NewsItem

	number   uint64 // sequence number, in reporting order
	subject  string // what the item is about: AUTHOR-ID/REPO, HOST/REPO or AUTHOR-ID
	dedupKey string // changes when there is something new to report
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

func publicItems(items []item) (all []api.NewsItem) {
	for _, i := range items {
		all = append(all, i.NewsItem)
	}
	return all
}
