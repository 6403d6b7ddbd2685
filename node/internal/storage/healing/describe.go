package healing

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/author/salvaged"
	"github.com/dockchains/dockchain/node/internal/storage/loss"
	"github.com/dockchains/dockchain/node/store"
)

// A Line names records of one kind in the user's terms.
type Line struct {
	Kind string `json:"kind"`
	// From and To are the first and the last name, in byte order. An empty one leaves that end open.
	From string `json:"from,omitempty"`
	To   string `json:"to,omitempty"`
	Note string `json:"note,omitempty"` // of a loss: how much of a log is left
}

// Names describes the names of l, with its note.
func (l Line) Names() (text string) {
	switch {
	case l.From == "" && l.To == "":
		text = "any"
	case l.From == l.To:
		text = l.From
	case l.From == "":
		text = "up to " + l.To
	case l.To == "":
		text = "from " + l.From + " on"
	default:
		text = "from " + l.From + " to " + l.To
	}
	if l.Note != "" {
		text += " (" + l.Note + ")"
	}
	return text
}

// A kind is a group of records that the user knows by one name.
type kind struct {
	name     string
	prefixes string // separated by spaces
	hasNames bool   // the rest of a key means something to the user
	inCache  bool   // a pure cache can have such records
}

// kinds lacks the records that the node derives from others.
var kinds = []kind{
	{name: "pushed tags", prefixes: "registry/tag/", hasNames: true},
	{name: "pushed images without a tag", prefixes: "registry/manifest/", hasNames: true},
	{name: "publish-on-push settings", prefixes: "registry/repo/", hasNames: true},
	{name: "pushes that were not yet published", prefixes: "registry/pending/", hasNames: true},
	{name: "deletions of your releases", prefixes: "registry/gone/ storage/removed/"},
	{name: "blocks", prefixes: "storage/block/", hasNames: true},
	{name: "aliases", prefixes: "alias/", hasNames: true},
	{name: "owners of domains", prefixes: "storage/claimed/", hasNames: true},
	{name: "pins", prefixes: "storage/pin/ storage/pinnames/", hasNames: true},
	{name: "followed images", prefixes: "storage/follow/ storage/followset/ storage/followtag/", hasNames: true},
	{name: "options of pins", prefixes: "storage/load/ storage/platforms/ storage/copied/"},
	{name: "copies for peers", prefixes: "storage/lent/"},
	{name: "shared images", prefixes: "sharing/"},
	{name: "proposed releases", prefixes: "storage/proposed/"},
	{name: "the newest entries of logs", prefixes: "ledger/head/", hasNames: true, inCache: true},
	{name: "revocations and forks that peers reported", prefixes: "storage/notice/ ledger/fault/", inCache: true},
	{name: "releases of which some platforms were fetched", prefixes: "storage/part/", inCache: true},
	{name: "cached images", prefixes: "upstream/answer/ upstream/image/ upstream/tag/", hasNames: true, inCache: true},
	{
		name:     "permissions for cached images",
		prefixes: "upstream/origins/ upstream/restricted/ upstream/refused/ upstream/permit/ upstream/signed/",
		inCache:  true,
	},
	{name: "limits from dockchain limits", prefixes: "bandwidth/", inCache: true},
	{name: "known peers", prefixes: "peer/ reputation/", inCache: true},
	{name: "statistics and notifications", prefixes: "notify/ upstream/day/ upstream/pull/ storage/news/", inCache: true},
}

// linesOf names the records in set.
func linesOf(set loss.Set, isPureCache bool) (lines []Line) {
	for _, k := range kinds {
		var found []Line
		for prefix := range strings.FieldsSeq(k.prefixes) {
			for _, r := range set.Under(prefix) {
				found = append(found, Line{Kind: k.name, From: readable(r.From), To: readable(r.To)})
			}
		}
		switch whole := (Line{Kind: k.name}); {
		case len(found) == 0, isPureCache && !k.inCache:
		case !k.hasNames, slices.Contains(found, whole):
			lines = append(lines, whole)
		default:
			lines = append(lines, withoutOverlaps(found)...)
		}
	}
	return lines
}

func withoutOverlaps(all []Line) (merged []Line) {
	slices.SortFunc(all, func(a, b Line) int { return strings.Compare(a.From, b.From) })
	for _, l := range all {
		last := len(merged) - 1
		switch {
		case last < 0 || l.From > cmp.Or(merged[last].To, loss.End):
			merged = append(merged, l)
		case cmp.Or(l.To, loss.End) > cmp.Or(merged[last].To, loss.End):
			merged[last].To = l.To
		}
	}
	return merged
}

// readable returns the printable start of a bound of a range.
func readable(name string) string {
	if before, isBound := strings.CutSuffix(name, loss.End); isBound && before != "" {
		name = before + "~" // the last printable character
	}
	if i := strings.IndexFunc(name, func(r rune) bool { return r < ' ' || r > '~' }); i >= 0 {
		return name[:i]
	}
	return name
}

// Describe lists what a node may have lost.
func Describe(lost loss.Loss, db *store.Store) (lines []Line, _ error) {
	if lost.IsBehind {
		lines = append(lines, Line{Kind: "the newest changes"})
	}
	incomplete, err := salvaged.In(db.Storage()).All()
	for _, author := range slices.Sorted(maps.Keys(incomplete)) {
		head, _ := db.Ledgers().Head(author) // an unreadable log counts as empty
		if want := incomplete[author].Size; head.Size < want {
			note := fmt.Sprintf("%d of %d are usable; its releases wait for a peer or a backup", head.Size, want)
			lines = append(lines, logLine(author, note))
		}
	}
	return append(lines, linesOf(lost.Fillable(), lost.IsPureCache)...), err
}

func logLine(author ledger.AuthorID, note string) Line {
	return Line{Kind: "entries of logs", From: string(author), To: string(author), Note: note}
}

// summarize returns the report for the log, doctor and the page.
func summarize(lost loss.Loss, lines []Line) string {
	text := "the database was damaged, and was repaired"
	switch {
	case lost.WasMissing:
		text = "the database was missing"
	case lost.SetAside == "":
		text = "the database was behind, like a copy of a running node"
	}
	text += ". The node has a new witness key"
	var names []string
	for _, l := range lines {
		names = append(names, l.Kind)
	}
	if len(names) == 0 {
		return text + ", and lost nothing else"
	}
	return text + ", and may have lost: " + strings.Join(slices.Compact(names), ", ")
}
