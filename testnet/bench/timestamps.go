package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"net/http/httptest"
	"os"
	"strings"
	"time"

	"github.com/dockchains/dockchain/ledger/dated"
	"github.com/dockchains/dockchain/ledger/dated/datedtest"
	"github.com/dockchains/dockchain/node/api"
)

const datedReleases = 1000

// dateRows returns the benchmark rows for timestamps, issued by openssl ts and by a fake Bitcoin calendar with low
// difficulty.
func dateRows() []plannedRow {
	return []plannedRow{
		{name: "dates/authority", what: "verify an authority's timestamp, with its chain", unit: "ms", digits: 2, ours: "dates/authority", aim: &aim{bound: 2}},
		{name: "dates/bitcoin", what: "verify a Bitcoin timestamp", unit: "ms", digits: 3, ours: "dates/bitcoin", aim: &aim{bound: 2}},
		{name: "dates/proof", what: "size of an authority's timestamp in a proof", unit: "bytes", ours: "dates/proof", aim: &aim{bound: 8000}},
		{name: "dates/stamps", what: "stamps for 1,000 releases in an hour", unit: "stamps", ours: "dates/stamps", aim: &aim{bound: 2}},
		{name: "dates/share", what: "their share of the log", unit: "%", digits: 2, ours: "dates/share", aim: &aim{bound: 2}},
	}
}

func (r *rig) dates(ctx context.Context, s series) error {
	dir, err := os.MkdirTemp(r.dir, "authority")
	if err != nil {
		return err
	}
	a, err := datedtest.NewAuthority(dir, "Clocks")
	if err != nil {
		return err
	}
	if err := r.datedLog(ctx, a, s); err != nil {
		return err
	}
	return r.checkStamps(a, s)
}

func (r *rig) datedLog(ctx context.Context, a *datedtest.Authority, s series) error {
	server := httptest.NewServer(a)
	defer server.Close()
	n, err := r.startNode(ctx, "dates", "--timestamp", server.URL, "--timestamp-ca", a.Root())
	if err != nil {
		return err
	}
	defer n.remove()
	releases := int(r.scaled(datedReleases))
	if err := r.publishTiny(ctx, n, 1); err != nil {
		return err
	}
	var proof api.LedgerProof
	if err := until(ctx, func() bool {
		proof, err = n.ProveRelease(ctx, "me/app0:1")
		return err == nil && proof.Dates != ""
	}); err != nil {
		return err
	}
	if err := r.publishTiny(ctx, n, releases); err != nil {
		return err
	}
	var all, stamps int
	for i := range uint64(releases) + 2 {
		e, err := n.LogEntry(ctx, "me", i)
		if err != nil {
			return err
		}
		if all += len(e.Statement); strings.Contains(string(e.Statement), dated.Predicate) {
			stamps += len(e.Statement)
		}
	}
	proof, err = n.ProveRelease(ctx, "me/app0:1")
	s.add("dates/proof", float64(len(proof.Dates)))
	s.add("dates/stamps", float64(a.Asked.Load()))
	s.add("dates/share", 100*float64(stamps)/float64(all))
	return err
}

func (r *rig) checkStamps(a *datedtest.Authority, s series) error {
	const text, times = "a checkpoint", 200
	trust := dated.Trust{Authorities: dated.Authorities{Roots: a.Roots()}, Chain: dated.Chain{MinDifficulty: datedtest.Difficulty}}
	request, err := dated.Request(text)
	reply, rerr := a.Reply(request)
	signed, serr := trust.Authorities.Stamp(reply, text)
	var c datedtest.Calendar
	mined, merr := c.Stamp(sha256.Sum256([]byte(text)), time.Now())
	if err := errors.Join(err, rerr, serr, merr); err != nil {
		return err
	}
	for range r.rounds {
		for name, stamp := range map[string]dated.Stamp{"dates/authority": signed, "dates/bitcoin": mined} {
			began := time.Now()
			for range times {
				if _, _, err := trust.Check(stamp, text); err != nil {
					return err
				}
			}
			s.add(name, time.Since(began).Seconds()*1000/times)
		}
	}
	return nil
}
