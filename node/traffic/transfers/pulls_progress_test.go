package transfers

import (
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

func TestRunningPullsShowProgress(t *testing.T) {
	t.Parallel()
	const repo, from = "quay.io/org/app", "127.0.0.1:1"
	d := newDesk(t)
	list := newPullList(func() time.Time { return d.now }, d.Savings)
	list.Begin(PullRequest{Target: repo + ":1", Client: "docker", From: from}, repo)
	read := func(blob digest.Digest, size int64, isStored bool) *Client {
		ctx, c := WithClient(t.Context(), "docker", from)
		c.Reads = true
		if o := list.BeginRead(ctx, repo, blob); isStored {
			list.AddDiskBytes(ctx, o, image.Descriptor{Size: size})
		}
		c.StartSending(size, isStored)
		return c
	}
	end := func(c *Client, reached, size int64) {
		c.SetRange(0, reached, size)
		c.Finish(reached == size, nil)
	}
	var stored, arriving *Client
	type progress struct{ done, total, fromDisk, rate int64 }
	for _, step := range []struct {
		name string
		do   func()
		want progress
	}{
		{"two requests", func() { stored, arriving = read("a", 120, true), read("b", 900, false) }, progress{0, 1020, 0, 0}},
		{"both send", func() { stored.AddSent(60); arriving.AddSent(240) }, progress{300, 1020, 60, 150}},
		{"a retry", func() { end(arriving, 240, 900); arriving = read("b", 900, false) }, progress{300, 1020, 60, 100}},
		{"one ends", func() { stored.AddSent(60); end(stored, 120, 120) }, progress{360, 1020, 120, 120}},
		{"a stall", func() {}, progress{360, 1020, 120, 20}},
		{"bytes sent twice", func() { arriving.AddSent(900) }, progress{1020, 1020, 120, 240}},
		{"the end", func() { end(arriving, 900, 900) }, progress{}},
	} {
		step.do()
		d.now = d.now.Add(time.Second)
		list.sampleProgress()
		running, err := (&Transfers{PullList: list}).Pulls(t.Context(), api.PullsRequest{Running: true})
		var got progress
		for _, r := range running {
			got = progress{r.Done, r.Total, r.FromDisk, r.Rate}
		}
		if err != nil || got != step.want {
			t.Errorf("%s: got %+v, %v; want %+v", step.name, got, err, step.want)
		}
	}
}
