package news

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
)

// Untrusted text is reduced to one short line.
func TestLine(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"CVE-2026-1":                            "CVE-2026-1",
		" two\r\n\tlines ":                      "two lines",
		"\x1b[31mred\x1b]0;title\x07":           "[31mred ]0;title",
		"left\u202eright\u200b\xff\x00":         "leftright",
		"<b>bold</b>":                           "<b>bold</b>", // whoever shows it escapes it
		strings.Repeat("long", 2500):            strings.Repeat("long", 30)[:119] + "…",
		strings.Repeat("ü", 119) + "\n\n\n\x00": strings.Repeat("ü", 119),
	} {
		if got := sanitizeLine(text); got != want {
			t.Errorf("%.40q becomes %q, want %q", text, got, want)
		}
	}
}

// An author who releases every minute is reported once a day, and a registry is not asked more often than
// it is allowed.
func TestReportedOnce(t *testing.T) {
	t.Parallel()
	bucket := new(kv.Mem)
	k := &stateStore{bucket: bucket, log: slog.New(slog.NewTextHandler(t.Output(), nil))}
	if err := k.load(); err != nil {
		t.Fatal(err)
	}
	now := time.Date(2026, 12, 21, 12, 0, 0, 0, time.UTC)
	reported := 0
	for minute := range 3 * 24 * 60 {
		at := now.Add(time.Duration(minute) * time.Minute)
		items := []item{{NewsItem: api.NewsItem{Kind: api.NewsNewer}, subject: "alice/app", dedupKey: at.String()}}
		if k.report(items, at) {
			reported++
		}
		if items[0].ID == "" || items[0].number != uint64(reported) {
			t.Fatalf("after %d minutes it is %+v", minute, items[0])
		}
	}
	if reported != 3 {
		t.Errorf("it was reported %d times in 3 days", reported)
	}
	k.markRead("alice/app")
	again := &stateStore{bucket: bucket, log: k.log}
	if err := again.load(); err != nil {
		t.Fatal(err)
	}
	if r := again.records["alice/app"]; !r.Read || r.Number != 3 || again.last != 3 {
		t.Errorf("after a restart, it is %+v", r)
	}
	items := []item{{NewsItem: api.NewsItem{Kind: api.NewsRevoked}, subject: "alice/app", dedupKey: "1"}}
	if !again.report(items, now.Add(3*24*time.Hour)) || items[0].Read {
		t.Errorf("that it was revoked was not reported: %+v", items[0])
	}
}
