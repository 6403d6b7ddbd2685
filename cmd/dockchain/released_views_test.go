package main

import (
	"encoding/json"
	"reflect"
	"slices"
	"time"

	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
)

// fullViews returns the views of commands for values in which every field is set. They cover the
// optional fields, which a real node prints only in special situations.
func fullViews(u *ui) map[string]view {
	return map[string]view{
		"alias ls":         full(aliasesView),
		"attest":           full(statementView),
		"author":           full(authorView),
		"author claim":     full(claimedView),
		"author create":    full(createdView),
		"author recover":   full(recoveredView),
		"author sign":      full(signedView),
		"backup":           full(backupView),
		"config list":      full(configListView),
		"diff":             diffView(filled[api.Diff](), 10),
		"doctor":           fullFor(u, doctorView),
		"events":           full(storedEventsView),
		"fetch":            fullFor(u, fetchedView),
		"fetches":          fullFor(u, fetchesView),
		"gc":               fullFor(u, collectedView),
		"images":           localImagesView(u, filled[api.ImagesHere](), false),
		"journal":          fullFor(u, journalView),
		"journal --all":    fullFor(u, allJournalsView),
		"journal share":    full(reportsView),
		"journal verify":   full(journalCheckView),
		"ledger log":       full(logView),
		"ledger prove":     full(proofView),
		"ledger show":      full(entryView),
		"ledger verify":    full(checkedView),
		"limits":           fullFor(u, limitsView),
		"load":             full(loadedView),
		"network":          networksView(u, filled[[]listedNetwork](), true),
		"news":             full(newsView),
		"peers":            fullFor(u, peersView),
		"pin":              pinsView(filled[[]api.Pin](), u.now()),
		"pin ls":           pinListView(u, filled[api.Pins](), u.now()),
		"pin oci:DIR":      {value: filled[api.StickResult]()},
		"preheat":          fullFor(u, preheatedView),
		"publish":          publishedView(publishedUnderOneName()),
		"pulls":            fullFor(u, pullsView),
		"quickstart":       filled[quickstartResult]().view(),
		"repair":           {value: filled[[]node.RepairReport]()},
		"repo show":        fullFor(u, repoView),
		"restart":          {value: filled[restartResult]()},
		"restore":          fullFor(u, restoredView),
		"revoke":           full(revokedView),
		"rm":               full(removedView),
		"run":              full(addressesView),
		"save":             full(savedView),
		"search":           fullFor(u, searchView),
		"setup":            setupView(filled[setup.Plan](), true),
		"share":            full(sharedView),
		"show":             fullFor(u, func(u *ui, s api.Shown) view { return shownView(u, s, "") }),
		"show RELEASE":     {value: shownRelease{filled[api.Shown](), filled[api.Attachments]()}},
		"standing":         full(countedView),
		"stats":            statsView(filled[[]api.RepositoryStats](), false),
		"stats --drec":     statsView(filled[[]api.RepositoryStats](), true),
		"stats REPO":       full(repositoryView),
		"stats registries": registriesView(filled[[]api.RegistryFigures](), true),
		"status":           fullFor(u, statusView),
		"status --outage":  full(forecastView),
		"status --site":    fullFor(u, membersView),
		"status --watch":   fullFor(u, activityView),
		"talk":             fullFor(u, inboxView),
		"top":              topView(filled[api.TopImages](), api.TopRequest{}),
		"trust":            full(trustView),
		"verify":           fullFor(u, verifiedView),
		"verify --all":     full(imagesView),
		"verify --file":    full(verifiedImagesView),
		"witness check":    full(witnessCheckView),
		"witness key":      full(witnessKeyView),
		"witness list":     full(cosignedView),
		"witness policy":   full(policyView),
		"witness show":     full(witnessView),
	}
}

func full[T any](viewOf func(T) view) view { return viewOf(filled[T]()) }

func fullFor[T any](u *ui, viewOf func(*ui, T) view) view { return viewOf(u, filled[T]()) }

// filled returns a T in which no exported field is empty. Lists and maps have one element.
func filled[T any]() T {
	var v T
	fill(reflect.ValueOf(&v).Elem(), "", nil)
	return v
}

// publishedUnderOneName returns a filled result as the releases knew it. Further names add lines.
func publishedUnderOneName() api.Published {
	p := filled[api.Published]()
	p.Also = nil
	return p
}

// filler begins every filled string, because some views shorten digests.
const filler = "sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

// fill sets v and everything in it. A string ends with the name of its field. The types in outer enclose v; they are
// left empty, to end recursion.
func fill(v reflect.Value, field string, outer []reflect.Type) {
	t := v.Type()
	if slices.Contains(outer, t) || !v.CanSet() && v.Kind() != reflect.Struct {
		return
	}
	outer = append(outer, t)
	switch {
	case t == reflect.TypeFor[time.Time]():
		if v.CanSet() {
			v.Set(reflect.ValueOf(time.Date(2026, 11, 20, 12, 0, 0, 0, time.UTC)))
		}
	case t == reflect.TypeFor[json.RawMessage]():
		v.SetBytes([]byte("{}"))
	case v.CanInt():
		v.SetInt(1)
	case v.CanUint():
		v.SetUint(1)
	case v.CanFloat():
		v.SetFloat(1)
	case t.Kind() == reflect.Bool:
		v.SetBool(true)
	case t.Kind() == reflect.String:
		v.SetString(filler + field)
	case t.Kind() == reflect.Pointer:
		v.Set(reflect.New(t.Elem()))
		fill(v.Elem(), field, outer)
	case t.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(t, 1, 1))
		fill(v.Index(0), field, outer)
	case t.Kind() == reflect.Map && t.Key().Kind() == reflect.String:
		element := reflect.New(t.Elem()).Elem()
		fill(element, field, outer)
		v.Set(reflect.MakeMap(t))
		v.SetMapIndex(reflect.ValueOf("KEY").Convert(t.Key()), element)
	case t.Kind() == reflect.Struct:
		for i := range t.NumField() {
			fill(v.Field(i), t.Field(i).Name, outer)
		}
	}
}
