package overview

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/traffic/peers"
)

func TestHistoryIsBounded(t *testing.T) {
	t.Parallel()
	var all history
	for i := range 2 * maxUsed {
		r := report{Platform: ownPlatform, nameLists: nameLists{Used: []usedImage{{Name: fmt.Sprintf("quay.io/%0240d:1", i), Digest: one, At: now}}}}
		r.Hours, r.Days = emptyPeriods(now)
		for day := range 3 {
			r.Days[day].FromDisk, r.Days[day].FromPeers, r.Days[day].FromUpstream = 1e12, 1e12, 1e12
		}
		h := historyOf(fmt.Sprintf("%050d", i), r)
		all.Uses, all.Totals = append(all.Uses, h.Uses...), append(all.Totals, h.Totals...)
	}
	b := peers.Encode(all.merge(all, now))
	if h, err := decodeHistory(b); err != nil || len(b) > MaxReport || len(h.Totals) != maxTotals {
		t.Errorf("%d totals in %d bytes: %v", len(h.Totals), len(b), err)
	}
	if h := all.merge(all, now.Add(usedWithin)); len(h.Uses)+len(h.Totals) != 0 {
		t.Error("old entries stay")
	}
}

func FuzzHistory(f *testing.F) {
	f.Add(peers.Encode(historyOf("a", sampleReport())), peers.Encode(historyOf("b", sampleReport())))
	f.Fuzz(func(t *testing.T, first, second []byte) {
		a, _ := decodeHistory(first)
		b, _ := decodeHistory(second)
		merged, again := a.merge(b, now), b.merge(a, now).merge(a, now)
		if len(merged.Uses) != len(again.Uses) || !slices.Equal(merged.Totals, again.Totals) {
			t.Errorf("the order matters: %v, %v", merged, again)
		}
		newSummary(now).addAbsent(merged, nil)
	})
}

func FuzzOutlooks(f *testing.F) {
	f.Add([]byte(`{"images":[{"name":"quay.io/a:1","obstacle":"login","offer":{"refusal":"deleted","age":5}}]}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		if q, _ := decodeOutlookRequest(b); len(q.Images) > 0 && len(firstBatch(q.Images)) == 0 {
			t.Error("an empty batch")
		}
		a, _ := decodeOutlookResponse(b, 1)
		if offer := newestOffer(a.Images); !isOptionalDigest(offer.Digest) {
			t.Errorf("the offer is %+v", offer)
		}
	})
}

func FuzzHandlers(f *testing.F) {
	f.Add([]byte(sendHistory))
	f.Add([]byte(`{"images":[{"digest":"x"}],"now":"never"}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		r := NewReader(Deps{Now: time.Now})
		if _, invalid := decodeReportRequest(b); invalid != nil {
			if got, err := r.handleReport(t.Context(), "member", b); err == nil {
				t.Errorf("a report: %s", got)
			}
		}
		if _, invalid := decodeOutlookRequest(b); invalid != nil {
			if got, err := r.handleOutlook(t.Context(), "member", b); err == nil {
				t.Errorf("outlooks: %s", got)
			}
		}
		if string(b) != fetchHistory {
			if got, err := r.handleHistory(t.Context(), "member", b); err != nil || string(got) != "{}" {
				t.Errorf("the empty history is %s, %v", got, err)
			}
		}
	})
}
