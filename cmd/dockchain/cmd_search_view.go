package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
)

// noHolderMark is in the past tense, because a search only repeats what the node found out earlier.
const noHolderMark = "no holder answered"

func searchView(u *ui, found []api.Found) view {
	v := view{
		value: found, list: anyList(found), tty: searchTTYLines(u, found),
		header: []string{"IMAGE", "DIGEST", "SIZE", "PLATFORMS", "AGE", "HERE", "DESCRIPTION"},
	}
	var states []*api.Cached
	for _, f := range found {
		v.names, states = append(v.names, f.Ref), append(states, f.Cached)
		text := u.quoteInline(oneLine(cmp.Or(f.Description, f.Title)))
		if f.Unwitnessed != "" {
			text = "[seen by " + f.Unwitnessed + "] " + text
		}
		text = shorten(oneLine(text), 60)
		if alike := cmp.Or(lookalikeWarnings(f.Names), imitationWarning(f)); alike != "" {
			text = "[" + alike + "] " + text
		}
		if f.Talk > 0 {
			text = "[" + plural(f.Talk, "thread") + "] " + text
		}
		age := u.age(f.Created)
		if f.Shared != nil { // never show text chosen by untrusted sharers
			text, age = f.Shared.Summary(u.now()), u.ageInDays(f.Created)
		}
		if f.NoHolder {
			text = "[" + noHolderMark + "] " + text
		}
		if len(f.Missing) > 0 {
			text = "[" + missingText(f) + "] " + text
		}
		here := yesNo(f.Local)
		if f.Cached != nil {
			if here = hereText(f); f.Shared == nil {
				text = "cached, " + cachedAccess(f.Cached)
			}
		}
		v.rows = append(v.rows, []string{
			f.Ref, shortItem(f.Digest), units.Bytes(f.Size), shorten(orDash(strings.Join(f.Platforms, ",")), 30),
			age, here, text,
		})
	}
	if u.isTableOnTerminal() {
		addCacheColumns(&v, states)
	}
	// These columns follow IMAGE, in reverse order, if any result has a value for them.
	addColumn := func(title string, cell func(api.Found) string) {
		if !slices.ContainsFunc(found, func(f api.Found) bool { return orDash(cell(f)) != "-" }) {
			return
		}
		v.header = slices.Insert(v.header, 1, title)
		for i, f := range found {
			v.rows[i] = slices.Insert(v.rows[i], 1, orDash(cell(f)))
		}
	}
	addColumn("VIA", func(f api.Found) string { return shortIDs(strings.Join(f.Via, ",")) })
	addColumn("STANDING", func(f api.Found) string { return f.Standing.String() })
	addColumn("TAGS", otherTagsText)
	return v
}

func missingText(f api.Found) string { return "missing: " + strings.Join(f.Missing, " ") }

// otherTagsText formats the number of a result's other tags, or returns "" if it has none. An index node's count has
// no proof, so it is shown as approximate.
func otherTagsText(f api.Found) string {
	switch {
	case f.OtherTags == 0:
		return ""
	case len(f.Via) > 0:
		return "about " + plural(f.OtherTags, "more tag")
	}
	return plural(f.OtherTags, "more tag")
}

// searchTTYLines formats search results for a terminal: each image's name, with its signers and details below.
func searchTTYLines(u *ui, found []api.Found) []ttyLine {
	lines, width := []ttyLine{}, tableWidth(u.out)
	for _, f := range found {
		lines = append(lines, searchNameLines(f, width)...)
		by, t := signedOrSharedBy(f)
		rest := searchResultDetails(f)
		by = truncateWidth("  "+sanitize(by), width-displayWidth(rest))
		if left := width - displayWidth(by+rest) - columnGap; f.Cached != nil && left >= minLastColumnWidth {
			rest += "  " + truncateWidth("pulled "+units.Ago(f.Cached.LastPull, u.now()), left)
		}
		lines = append(lines, ttyLine{t, by, rest})
		if f.NoHolder {
			lines = append(lines, ttyLine{toneWarn, "  " + noHolderMark, ""})
		}
		if len(f.Missing) > 0 {
			lines = append(lines, ttyLine{toneWarn, truncateWidth("  "+sanitize(missingText(f)), width), ""})
		}
		if f.Cached != nil && len(f.Cached.Members) > 0 {
			lines = append(lines, ttyLine{tonePlain, truncateWidth("  held by "+holderNames(f.Cached), width), ""})
		}
		if text := cmp.Or(shareWarnings(f.Shared), lookalikeWarnings(f.Names), imitationWarning(f)); text != "" {
			for _, line := range fitLine("  "+sanitize(text), width) {
				lines = append(lines, ttyLine{toneWarn, line, ""})
			}
		}
		// Text that untrusted sharers chose is never shown.
		if text := cmp.Or(oneLine(f.Description), oneLine(f.Title)); text != "" && f.Shared == nil {
			lines = append(lines, ttyLine{tonePlain, truncateWidth("  "+quoteBar+sanitize(text), width), ""})
		}
	}
	return lines
}

// searchNameLines formats a result's name and the number of its other tags, on one line if they fit width.
func searchNameLines(f api.Found, width int) []ttyLine {
	name := ttyLine{toneBold, shortIDs(f.Ref), ""}
	if f.OtherTags == 0 {
		return []ttyLine{name}
	}
	others := "  and " + otherTagsText(f)
	if displayWidth(name.first+others) > width {
		return []ttyLine{name, {tonePlain, others, ""}}
	}
	name.rest = others
	return []ttyLine{name}
}

// searchResultDetails formats a search result's size, local availability, origin, witnesses, number of discussion
// threads and reputation score.
func searchResultDetails(f api.Found) string {
	text := "  " + units.Bytes(f.Size)
	switch {
	case f.Cached != nil && f.Cached.Blocked:
		text += "  blocked"
	case f.Cached != nil && f.Cached.OnlyMembers && !f.Local:
		text += "  on other members"
	case f.Cached != nil && !f.Cached.Complete && !f.Local:
		text += "  incomplete"
	case f.Local, f.Cached != nil:
		text += "  here"
	case len(f.LocalPlatforms) > 0:
		text += "  partly here"
	}
	if len(f.Via) > 0 {
		text += "  remote"
	}
	if f.Unwitnessed != "" {
		text += "  seen by " + f.Unwitnessed
	}
	if f.Talk > 0 {
		text += "  " + plural(f.Talk, "thread")
	}
	if f.Standing != nil {
		text += fmt.Sprintf("  standing %d", f.Standing.Score)
	}
	return sanitize(text)
}

// ageInDays formats the age of a date-only timestamp as "today" or "N days".
func (u *ui) ageInDays(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	const day = 24 * time.Hour
	days := u.now().UTC().Truncate(day).Sub(t.UTC().Truncate(day)) / day
	if days <= 0 {
		return "today"
	}
	return plural(int(days), "day")
}

func orDash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}

func yesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}
