package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/dockchains/dockchain/cmd/dockchain/doctor"
	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
)

// statusSummaryView returns the short status for terminals: five lines, plus one for each problem.
func statusSummaryView(u *ui, s api.Status) view {
	v := view{value: s, names: []string{s.Peer}}
	add := func(name, value string) {
		if value != "" {
			v.rows = append(v.rows, []string{name, value})
		}
	}
	state := "not running"
	if s.Addresses.Socket != "" {
		state = "running for " + u.age(s.Started)
	}
	state += ", network " + s.Network
	if s.Addresses.Registry != "" {
		state += ", registry " + localName(s.Addresses.Registry)
	}
	if len(s.FurtherNetworks) > 0 {
		state += "; also in " + strings.Join(s.FurtherNetworks, ", ")
	}
	add("state", state)
	add("access", accessText(s))
	peers := strconv.Itoa(s.Peers)
	if way := doctor.Way(s.Joined); way != "" {
		peers += ", joined by " + way
	}
	add("peers", peers)
	add("images", fmt.Sprintf("%d here, %s; %d known", s.StoredImages, units.Bytes(s.Bytes), s.Releases))
	add("left out", leftOutSummary(s.Limits))
	add("disk", diskSummary(u, s))
	today := "no pulls"
	if s.Today != nil {
		today = todaySummary(u, s.Today)
	}
	add("today", today)
	addAuthorProblems(add, s)
	addUnreachable(add, u, s)
	addProblems(add, s)
	addRevoked(add, s)
	addOnlyHere(add, s)
	addGuests(add, s)
	addTimestamps(add, s, u.now(), false)
	add("news", newsStatusLine(s.News))
	add("talk", talkStatusLine(s.Talk))
	if s.Site != nil && len(s.Site.Differ) > 0 {
		add("site", siteSummary(s.Site))
	}
	addJournalEndpoints(add, u, api.Status{
		JournalEndpoints: slices.DeleteFunc(slices.Clone(s.JournalEndpoints),
			func(e api.JournalEndpoint) bool { return e.Error == "" }),
	})
	addJournalCopies(add, u, api.Status{
		JournalCopiedTo: slices.DeleteFunc(slices.Clone(s.JournalCopiedTo), func(t api.JournalCopiedTo) bool { return t.Error == "" }),
		JournalCopies:   slices.DeleteFunc(slices.Clone(s.JournalCopies), func(c api.JournalCopy) bool { return !c.Silent && c.Wrong == "" }),
	})
	return v
}

// diskSummary formats the used and free disk space, or the storage fault if there is one.
func diskSummary(u *ui, s api.Status) string {
	if s.Storage == nil {
		return units.Bytes(s.Bytes) + " used"
	}
	if s.Storage.Fault != "" {
		return "cannot write files: " + s.Storage.Fault + "; dockchain doctor shows more"
	}
	return diskUsageText(u, s.Storage)
}

func todaySummary(u *ui, t *api.PullFigures) string {
	return fmt.Sprintf("%s, %d from registries, %s saved", plural(int(t.Pulls), "pull"), t.Asked, units.Bytes(t.Saved))
}

// addUnreachable adds a status row for each unreachable upstream registry.
func addUnreachable(add func(name, value string), u *ui, s api.Status) {
	for _, r := range s.RegistriesAway {
		text := r.Host + " has not answered for " + u.age(r.Since)
		if r.Old > 0 {
			text += "; " + plural(r.Old, "older answer") + " served"
		}
		add("away", text)
	}
}

func addRevoked(add func(name, value string), s api.Status) {
	for _, r := range s.Revoked {
		add("revoked", r.Ref+": "+r.Reason)
	}
}

func addOnlyHere(add func(name, value string), s api.Status) {
	if s.Storage != nil && len(s.Storage.OnlyHere) > 0 {
		add("only here", onlyHereText(s.Storage.OnlyHere))
	}
}
