package healing

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/loss"
	"github.com/dockchains/dockchain/node/store/recordkind"
	"github.com/dockchains/dockchain/node/store/salvaged"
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

// reportedGroups returns the kinds of records that the user knows, grouped by their description.
func reportedGroups() (groups [][]recordkind.Kind) {
	for _, k := range recordkind.With(recordkind.Reported) {
		i := slices.IndexFunc(groups, func(g []recordkind.Kind) bool { return g[0].Description == k.Description })
		if i < 0 {
			i, groups = len(groups), append(groups, nil)
		}
		groups[i] = append(groups[i], k)
	}
	return groups
}

// linesOf names the records in set.
func linesOf(set loss.Set, isPureCache bool) (lines []Line) {
	for _, group := range reportedGroups() {
		var found []Line
		common := group[0]
		for _, k := range group {
			common.Traits &= k.Traits
			for _, r := range set.Under(k.Prefix) {
				found = append(found, Line{Kind: k.Description, From: readable(r.From), To: readable(r.To)})
			}
		}
		switch whole := (Line{Kind: common.Description}); {
		case len(found) == 0, isPureCache && !common.Has(recordkind.Disposable):
		case !common.Has(recordkind.Named), slices.Contains(found, whole):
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
