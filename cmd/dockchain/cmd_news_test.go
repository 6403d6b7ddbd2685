package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/forward"
	"github.com/dockchains/dockchain/node/audit/news"
)

func TestNewsConfig(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "c.toml")
	phone := "[[news.endpoints]]\nname = \"phone\"\nurl = \"http://127.0.0.1:9/x\"\nformat = \"text\"\n"
	for text, want := range map[string]news.Config{
		"":                                 {},
		`news = "off"`:                     {From: "off"},
		"[news]\nfrom = \"local\"\n":       {From: "local"},
		"[news]\nfrom = \"all\"\n" + phone: {From: "all", Endpoints: []forward.Endpoint{{Name: "phone", URL: "http://127.0.0.1:9/x", Format: "text"}}},
	} {
		writeFile(t, file, text)
		g, o, err := resolved(t, nil, "--config", file, "--home", filepath.Join(dir, "home"))
		if err == nil {
			err = o.configure(g)
		}
		if err != nil {
			t.Errorf("%q: %v", text, err)
		} else if d := cmp.Diff(want, o.node.News); d != "" {
			t.Errorf("%q, -want +got\n%s", text, d)
		}
	}
	for text, want := range map[string]string{
		`news = "never"`: `"never": use all, local or off`,
		strings.Replace(phone, "text", "syslog", 1): "use cloudevents, otlp or text",
	} {
		writeFile(t, file, text)
		g, o, err := resolved(t, nil, "--config", file, "--home", filepath.Join(dir, "home"))
		if err == nil {
			err = o.configure(g)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q in it", text, err, want)
		}
	}
}

func TestNewsInStatus(t *testing.T) {
	t.Parallel()
	for want, c := range map[string]*api.NewsCounts{
		"": nil,
		"1 image that you run was revoked: dockchain news":             {Kinds: map[string]int{"revoked": 3}, Running: map[string]int{"revoked": 1}},
		"2 images that you run were revoked: dockchain news":           {Kinds: map[string]int{"revoked": 2}, Running: map[string]int{"revoked": 2}},
		"1 revoked, 2 with a newer version, 1 rebuilt: dockchain news": {Kinds: map[string]int{"revoked": 1, "newer": 2, "moved": 1}},
	} {
		if got := newsStatusLine(c); got != want {
			t.Errorf("it says %q, want %q", got, want)
		}
	}
}

func TestNewsView(t *testing.T) {
	t.Parallel()
	v := newsView(api.NewsList{
		News: []api.NewsItem{
			{Kind: "newer", Ref: "bob/tool:2.0", Newer: "bob/tool:2.1", Text: "you run 2.0", Command: "a"},
			{Kind: "moved", Ref: "postgres:17", Newer: "postgres:17", Text: "its tag is another image since today", Command: "b"},
			{Kind: "moved", Ref: "old:1", Read: true},
		},
		Muted: []string{"alice/app"},
	})
	want := [][]string{{"newer", "bob/tool:2.1", "you run 2.0", "a"}, {"rebuilt", "postgres:17", "its tag is another image since today", "b"}}
	if d := cmp.Diff(want, v.rows); d != "" {
		t.Errorf("-want +got\n%s", d)
	}
	if d := cmp.Diff([]string{"muted: alice/app"}, v.lines); d != "" {
		t.Errorf("-want +got\n%s", d)
	}
}
