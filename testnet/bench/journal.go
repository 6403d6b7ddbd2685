package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/node/audit/tally"
	"github.com/dockchains/dockchain/reputation/runs"
)

const (
	// journalBatch is the number of events in each append, as on a busy machine.
	journalBatch    = 256
	journalDuration = time.Second
	// journalLast is how many of an image's latest entries each query requests.
	journalLast = 100
	eventRate   = "events/s"
	perEvent    = "µs/event"
	eventSize   = "B/event"
)

// journalRows returns the benchmark rows for the journal of container events. Queries run on a journal of ten times
// -entries events.
func journalRows() []plannedRow {
	row := func(name, what, unit, ours string, a *aim, digits int) plannedRow {
		return plannedRow{name: "journal/" + name, what: what, unit: unit, ours: "ledger/" + ours, aim: a, digits: digits}
	}
	rate := row("append", fmt.Sprintf("durable events in batches of %d", journalBatch), eventRate, loadJournal+"/rate", &aim{least: true, bound: 5000}, 0)
	rate.who, rate.peer = "the same JSON appended to a file, synced by batch", "ledger/"+loadJournal+"/plain"
	return []plannedRow{
		rate,
		row("cpu", "CPU of writing an event", perEvent, loadJournal+"/cpu", &aim{bound: 50}, 1),
		row("bytes", "disk per event", eventSize, loadJournal+"/bytes", &aim{bound: 400}, 0),
		row("last", fmt.Sprintf("last %d events of an image, of ten times -entries", journalLast), elapsed, loadJournal+"/last", &aim{bound: 1000}, 1),
		row("top", "dockchain top over as many images as -entries", elapsed, loadJournal+"/top", &aim{bound: 50}, 1),
		row("burst", fmt.Sprintf("gaps after a burst of %d events of an Engine", burstEvents), "gaps", loadJournal+"/gaps", &aim{bound: 1}, 0),
		row("cosigned/p99", "event to cosigned by 2 of 3 witnesses, 99th percentile", elapsed, loadJournalCosign+"/p99", &aim{bound: 1500}, 0),
	}
}

// sampleEvent returns the nth synthetic container exit event, cycling through the given number of images.
func sampleEvent(n, images int) runs.Event {
	exit := n % 2
	return runs.Event{
		At: time.Unix(1_795_190_400, int64(n)*int64(time.Millisecond)).UTC(), Kind: runs.Container, Action: runs.Die, ID: fmt.Sprintf("%064x", n),
		Name: fmt.Sprintf("web-%d", n), Image: fmt.Sprintf("app-%d:1", n%images), Config: fmt.Sprintf("sha256:%064x", n%images), Exit: &exit, Class: runs.Clean,
	}
}

func sampleEvents(n, count, images int) []runs.Event {
	list := make([]runs.Event, count)
	for i := range list {
		list[i] = sampleEvent(n+i, images)
	}
	return list
}

func openBenchJournal(dir string) (*journal.Journal, error) {
	return journal.Open(journal.Config{
		Dir: dir, Origin: benchNetwork + "/l/me", Notes: &kv.Mem{}, MaySign: func() error { return nil },
		Signer: func() (ledger.Key, error) { return ledgertest.Key(1), nil }, Log: slog.New(slog.DiscardHandler),
	})
}

// measureJournal measures journal appends, and queries on a journal with ten times entries events.
func measureJournal(ctx context.Context, dir string, entries int) (s series, err error) {
	s = series{}
	for round := range appendRounds {
		if err := journalRate(ctx, filepath.Join(dir, fmt.Sprint("rate", round)), s); err != nil {
			return nil, err
		}
		if err := burst(ctx, filepath.Join(dir, fmt.Sprint("burst", round)), s); err != nil {
			return nil, err
		}
	}
	if err := readJournal(ctx, filepath.Join(dir, "many"), entries, s); err != nil {
		return nil, err
	}
	return s, countImages(ctx, filepath.Join(dir, "images"), entries, s)
}

// journalRate measures the append rate of the journal, and then of a plain JSON file as the baseline.
func journalRate(ctx context.Context, dir string, s series) (err error) {
	j, err := openBenchJournal(filepath.Join(dir, "journal"))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, j.Close()) }()
	write := func(f func([]runs.Event) error) (perSecond, micros float64, err error) {
		before, err := ownCPU()
		if err != nil {
			return 0, 0, err
		}
		n, began := 0, time.Now()
		for time.Since(began) < journalDuration {
			if err := f(sampleEvents(n, journalBatch, 1000)); err != nil {
				return 0, 0, err
			}
			n += journalBatch
		}
		took := time.Since(began)
		after, err := ownCPU()
		return float64(n) / took.Seconds(), float64((after - before).Microseconds()) / float64(n), err
	}
	rate, cpu, err := write(func(list []runs.Event) error { return j.Append(ctx, list) })
	if err != nil {
		return err
	}
	s.add("rate", rate)
	s.add("cpu", cpu)
	f, err := os.Create(filepath.Join(dir, "plain"))
	if err != nil {
		return err
	}
	defer f.Close()
	rate, _, err = write(func(list []runs.Event) error {
		var b bytes.Buffer
		for _, e := range list {
			if err := json.NewEncoder(&b).Encode(e); err != nil {
				return err
			}
		}
		if _, err := f.Write(b.Bytes()); err != nil {
			return err
		}
		return f.Sync()
	})
	s.add("plain", rate)
	return err
}

// readJournal fills a large journal and measures queries for the latest events of one image.
func readJournal(ctx context.Context, dir string, entries int, s series) (err error) {
	j, err := openBenchJournal(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, j.Close()) }()
	const images = 1000
	total := max(10*entries, journalLast*images)
	for n := 0; n < total; n += 20_000 {
		if err := j.Append(ctx, sampleEvents(n, min(20_000, total-n), images)); err != nil {
			return err
		}
	}
	size, err := bytesOf(dir)
	if err != nil {
		return err
	}
	s.add("bytes", float64(size)/float64(total))
	for n := range 20 {
		began := time.Now()
		list, err := j.Last(ctx, journal.Filter{Image: fmt.Sprintf("app-%d", 31*n)}, 0, journalLast)
		if err != nil || len(list) != journalLast {
			return errors.Join(err, fmt.Errorf("%d entries were found", len(list)))
		}
		s.add("last", milliseconds(time.Since(began)))
	}
	return nil
}

func bytesOf(dir string) (total int64, err error) {
	err = filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		info, err := d.Info()
		if err == nil {
			total += info.Size()
		}
		return err
	})
	return total, err
}

// countImages measures the query behind "dockchain top", which ranks images by days with failures.
func countImages(ctx context.Context, dir string, images int, s series) (err error) {
	j, err := openBenchJournal(filepath.Join(dir, "journal"))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, j.Close()) }()
	for n := 0; n < images; n += 20_000 {
		if err := j.Append(ctx, sampleEvents(n, min(20_000, images-n), images)); err != nil {
			return err
		}
	}
	today := func() time.Time { return sampleEvent(images, images).At }
	t := tally.Open(j, filepath.Join(dir, "tally"), nil, today, slog.New(slog.DiscardHandler))
	counting, stop := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() { defer close(done); t.Run(counting) }()
	defer func() { stop(); <-done }()
	for {
		began := time.Now()
		_, total := t.Top(api.TopRequest{Limit: 20})
		took := milliseconds(time.Since(began))
		if total < images {
			if !retry.Sleep(ctx, 10*time.Millisecond) {
				return ctx.Err()
			}
			continue
		}
		if s.add("top", took); len(s["top"]) == 20 {
			return nil
		}
	}
}

// dockerEvents returns a Docker event stream, one JSON object per line, of containers that are created, run and removed.
func dockerEvents(events int) string {
	var b strings.Builder
	at := time.Now().UnixNano()
	for n := range events {
		action := []string{"create", "start", "die", "destroy"}[n%4]
		fmt.Fprintf(&b, `{"Type":"container","Action":%q,"Actor":{"ID":"%064x",`+
			`"Attributes":{"exitCode":"0","image":"app:1","name":"web-%d"}},"timeNano":%d}`+"\n",
			action, n/4, n/4, at+int64(n))
	}
	return b.String()
}
