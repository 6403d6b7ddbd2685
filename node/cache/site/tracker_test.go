package site

import (
	"reflect"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger/cosign"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

func TestRankPeersIsConsistentAndEven(t *testing.T) {
	t.Parallel()
	all, firsts := []peer.ID{"a", "b", "c", "d", "e"}, map[peer.ID]int{}
	for i := range 1000 {
		ranked := peers.Rank(strconv.Itoa(i), slices.Clone(all))
		firsts[ranked[0]]++
		want := slices.DeleteFunc(ranked, func(p peer.ID) bool { return p == all[0] })
		if got := peers.Rank(strconv.Itoa(i), slices.Clone(all[1:])); !slices.Equal(got, want) {
			t.Fatalf("without one peer, the order is %v, want %v", got, want)
		}
	}
	for _, p := range all {
		if firsts[p] < 150 {
			t.Errorf("%s is first for %d of 1000 keys", p, firsts[p])
		}
	}
}

func TestQueueKeepsTheLatestNodesOnce(t *testing.T) {
	t.Parallel()
	queues, key := newTrackerQueues(), queueKey{members: true}
	var joined []queueEntry
	for i := range 2 * maxQueueLength {
		e := queueEntry{peer.ID(strconv.Itoa(i)), 2}
		queues.join(key, queueEntry{e.Peer, 1})
		queues.join(key, e)
		queues.join(key, queueEntry{Peer: "reader"})
		joined = append(joined, e)
	}
	if got := queues.join(key, queueEntry{}); !slices.Equal(got, joined[maxQueueLength:]) {
		t.Errorf("the queue is %v", got)
	}
	if got := queues.join(queueKey{}, queueEntry{}); len(got) > 0 {
		t.Errorf("other neighbours see the members' queue: %v", got)
	}
}

func TestStrangersLearnNothingFromTrackers(t *testing.T) {
	seeds(t, 1, func(t *testing.T, seed uint64) {
		v := newSimulatedSite(t, seed, 9, 10)
		ids := v.ids()
		s := v.all[ids[0]].site
		requests := map[string]any{
			peers.OpTrack:    trackRequest{queueName: queueName{Key: aDigest}},
			peers.OpTrackers: trackersRequest{aDigest},
			peers.OpCard:     cardRequest{ids[2]},
			peers.OpSurvey:   surveyRequest{Signed: aDigest},
		}
		for _, op := range s.Operations() {
			if q, ok := requests[op.Name]; ok {
				if _, err := op.Answer(t.Context(), ids[1], peers.Encode(q)); err != nil {
					t.Errorf("%s from a member: %v", op.Name, err)
				}
				if b, err := op.Answer(t.Context(), "stranger", peers.Encode(q)); err == nil {
					t.Errorf("%s from a stranger: %s", op.Name, b)
				}
			}
		}
		before := v.requests.Load()
		if err := s.connect(t.Context(), referral{peer: "other", via: "stranger"}); err == nil || v.requests.Load() != before {
			t.Errorf("a stranger's referral was followed: %v", err)
		}
	})
}

func TestSurveyFindsTheNewestTag(t *testing.T) {
	const tag = "quay.io/org/app:1"
	seeds(t, 4, func(t *testing.T, seed uint64) {
		v := newSimulatedSite(t, seed, 20, 10)
		all := v.ranked(surveyRequest{Tag: tag}.key())
		root := image.Descriptor{MediaType: "application/vnd.oci.image.manifest.v1+json", Digest: v.blob.Digest, Size: 10}
		for i, m := range all {
			m.respond(peers.OpAnswer, map[string]any{"root": root, "age": 100 - i})
		}
		[]func(){func() {}, all[0].kill, all[0].refuseTracking, all[0].stop}[seed]()
		var wg sync.WaitGroup
		for _, m := range all[1:19] {
			wg.Go(func() {
				got := m.site.MembersWithTag(t.Context(), tag)
				if hangs := seed == 3; !slices.Contains(got, all[19].id) || !hangs && len(got) > surveyCopies+1 {
					t.Errorf("%s would ask %v", m.id, got)
				}
			})
			time.Sleep(time.Second)
		}
		wg.Wait()
		v.wantRequestsPerNode(3)
	})
}

func TestSurveyFindsARareSignature(t *testing.T) {
	seeds(t, 1, func(t *testing.T, seed uint64) {
		v := newSimulatedSite(t, seed, 20, 10)
		signed := func(by string) any {
			return map[string][]cosign.Signature{"signatures": {{Form: cosign.Bare, Signature: []byte(by)}}}
		}
		all := v.ranked(surveyRequest{Signed: aDigest}.key())
		for _, m := range all {
			m.respond(peers.OpSigned, signed("common"))
		}
		all[19].respond(peers.OpSigned, signed("rare"))
		for _, m := range all[:19] {
			got := m.site.RequestSignatures(t.Context(), aDigest)
			if !slices.ContainsFunc(got, func(b []byte) bool { return slices.Equal(b, peers.Encode(signed("rare"))) }) {
				t.Errorf("%s gets %s", m.id, got)
			}
		}
		v.wantRequestsPerNode(7)
	})
}

func FuzzTrackerMessages(f *testing.F) {
	const id = `"12D3KooWGVoz2gua6GDFAkVFz6njFucdfzjvNf7G2YQnpaRSG9Zc"`
	f.Add([]byte(`{"key":"` + aDigest + `","zone":"a","registry":true,"ticket":7}`))
	f.Add([]byte(`{"digest":"` + aDigest + `","at":5,"ticket":7}`))
	f.Add([]byte(`{"ahead":[{"peer":` + id + `,"ticket":3}],"peers":[` + id + `],"peer":` + id + `,"asked":9}`))
	f.Add([]byte(`{"ahead":[{}],"peers":[null]}`))
	f.Add([]byte(`{"tag":"quay.io/org/app:1"}`))
	f.Add([]byte(`{"signed":"` + aDigest + `"}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		checkRoundTrip[trackRequest](t, b)
		checkRoundTrip[trackResponse](t, b)
		checkRoundTrip[trackersRequest](t, b)
		checkRoundTrip[relayRequest](t, b)
		checkRoundTrip[cardRequest](t, b)
		checkRoundTrip[surveyRequest](t, b)
		checkRoundTrip[surveyResponse](t, b)
	})
}

// checkRoundTrip checks that an accepted message survives being encoded and decoded again.
func checkRoundTrip[M interface{ Validate() error }](t *testing.T, b []byte) {
	if m, err := peers.DecodeMessage[M](b); err == nil {
		if again, err := peers.DecodeMessage[M](peers.Encode(m)); err != nil || !reflect.DeepEqual(m, again) {
			t.Errorf("%q is read as %+v, and then as %+v: %v", b, m, again, err)
		}
	}
}
