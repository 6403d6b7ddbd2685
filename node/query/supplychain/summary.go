package supplychain

import (
	"cmp"
	"maps"
	"slices"

	"github.com/dockchains/dockchain/node/api"
)

var kindOrder = []string{api.AttachedSignature, api.AttachedSBOM, api.AttachedProvenance, api.AttachedOther}

// knownScanners is the number of scanners whose reports are understood.
const knownScanners = 2

// A series identifies the scans that replace each other.
type series struct {
	scanTarget
	scanner string
}

// summarize picks the newest scan of each scanner and platform, and counts the other attachments by kind and format.
func summarize(found []*attachment, platforms platformList, isIncomplete bool) api.Attachments {
	platforms.isSingle = platforms.isSingle && !nameSeveralPlatforms(found)
	scans, others := groupScans(found, platforms)
	var out api.Attachments
	for _, s := range slices.SortedFunc(maps.Keys(scans), compareSeries) {
		newest := newestScan(scans[s])
		row := *newest.scan
		row.Platform = s.platform
		if platforms.isSingle {
			row.Platform = newest.subject.platform
		}
		row.PlatformUnknown = row.Platform == "" && !platforms.isSingle
		out.Scans = append(out.Scans, row)
	}
	for _, platform := range platformsOfUnreadable(others, platforms, scans) {
		out.Scans = append(out.Scans, api.Scan{Platform: platform})
	}
	items := countItems(others)
	out.Items = items[:min(len(items), maxFormats)]
	out.Incomplete = isIncomplete || len(items) > maxFormats
	return out
}

// nameSeveralPlatforms reports whether the scans disagree on their platform, as when one is attached to the wrong image.
func nameSeveralPlatforms(found []*attachment) bool {
	first := ""
	for _, a := range found {
		if a.scan == nil || a.scan.Platform == "" {
			continue
		}
		first = cmp.Or(first, a.scan.Platform)
		if !mayMean(first, a.scan.Platform) && !mayMean(a.scan.Platform, first) {
			return true
		}
	}
	return false
}

func compareSeries(a, b series) int {
	return cmp.Or(cmp.Compare(a.platform, b.platform), cmp.Compare(a.scanner, b.scanner), cmp.Compare(a.id, b.id))
}

// groupScans separates the scans from the other attachments.
func groupScans(found []*attachment, platforms platformList) (scans map[series][]*attachment, others []*attachment) {
	seriesOf := func(a *attachment) series { return series{platforms.targetOf(a), a.scan.Scanner} }
	certainTypes := map[series][]string{}
	for _, a := range found {
		if a.scan != nil && !a.isAmbiguous {
			s := seriesOf(a)
			certainTypes[s] = append(certainTypes[s], a.typ)
		}
	}
	scans = map[series][]*attachment{}
	for _, a := range found {
		if a.scan == nil {
			others = append(others, a)
			continue
		}
		// If the author gives her scans another type, an ambiguous report is on something else.
		s := seriesOf(a)
		if types := certainTypes[s]; len(types) > 0 && !slices.Contains(types, a.typ) {
			others = append(others, a)
		} else {
			scans[s] = append(scans[s], a)
		}
	}
	return scans, others
}

// newestScan returns the report with the latest date. If the one that was attached last is undated, it returns that
// one, because an older report must not pass for the newest.
func newestScan(all []*attachment) *attachment {
	slices.SortStableFunc(all, func(a, b *attachment) int {
		return cmp.Or(cmp.Compare(b.entry, a.entry), cmp.Compare(a.age, b.age))
	})
	newest := all[0]
	for _, a := range all[1:] {
		if !newest.scan.Date.IsZero() && a.scan.Date.After(newest.scan.Date) {
			newest = a
		}
	}
	return newest
}

// platformsOfUnreadable returns the platforms that need a row without counts, with "" for the image. Such a row stands
// for an attachment that has a scan's type, but could not be read. Its scanner is unknown, so it replaces no scan, and
// only a later report for every scanner and platform replaces it.
//
// A report in an unknown format is listed by its type. It is often a SARIF copy, so it gets no row next to counts.
func platformsOfUnreadable(others []*attachment, platforms platformList, scans map[series][]*attachment) []string {
	counted := map[scanTarget]bool{}
	for s := range scans {
		counted[s.scanTarget] = true
		counted[scanTarget{}] = true // the image as a whole
	}
	names := map[string]bool{}
	for _, a := range others {
		isReplaced := a.ageInType >= knownScanners*platforms.countIn(a.subject)
		isNextToCounts := a.isRead && counted[platforms.targetOf(a)]
		if a.hasScanType() && !a.isKnownFormat && !isReplaced && !isNextToCounts {
			names[a.subject.platform] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// countItems counts attachments by kind and format. It leaves out the scans that were not read.
func countItems(others []*attachment) (items []api.Attachment) {
	counts := map[api.Attachment]int{}
	for _, a := range others {
		switch kind, format := classify(a.typ); {
		case kind == kindScan && !a.isRead:
		case format == "":
			counts[api.Attachment{Kind: api.AttachedOther, Format: shorten(a.typ)}]++
		default:
			counts[api.Attachment{Kind: kind, Format: format}]++
		}
	}
	for item, n := range counts {
		item.Count = n
		items = append(items, item)
	}
	slices.SortFunc(items, func(a, b api.Attachment) int {
		byKind := cmp.Compare(slices.Index(kindOrder, a.Kind), slices.Index(kindOrder, b.Kind))
		return cmp.Or(byKind, cmp.Compare(a.Format, b.Format))
	})
	return items
}
