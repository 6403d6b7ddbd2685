package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"testing"

	"github.com/dockchains/dockchain/internal/tomlfile"
)

// The decoder reads back every key that the config command can write.
func TestEveryKeyRoundTrips(t *testing.T) {
	t.Parallel()
	keys := newConfigKeys()
	for _, k := range keys {
		if k.isTableArray() {
			continue
		}
		if k.typ.Kind() == reflect.Map {
			k = k.entry("hub.example:5000")
		}
		changes, err := keys.parseChanges([]string{k.String(), cmp.Or(k.fallback, "1")}, verbatim)
		if err != nil {
			t.Fatal(err)
		}
		text := ""
		for _, c := range []configChange{changes[0], {key: k}} {
			if text, err = keys.apply(text, c); err != nil {
				t.Fatal(err)
			}
			file, err := decodeConfig(text)
			if got := valueAt(file.values, k.path); err != nil || !reflect.DeepEqual(got, c.value) {
				t.Errorf("%s is %v in %q, want %v: %v", k, got, text, c.value, err)
			}
		}
	}
}

func TestSaveKeepsTheFile(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ name, before, pair, after string }{
		{"Windows", "\ufeff# Büro\r\n", "mdns=off", "\ufeff# Büro\r\nmdns = false\r\n"},
		{"UTF-16", "\xff\xfe#\x00\n\x00", "mdns=off", "#\nmdns = false\n"},
		{"another table", "[storage]\nMDNS = true\n", "mdns=off", "[storage]\nMDNS = false\n"},
		{"short form", "news = 'all'\n", "news.from=off", "news = \"off\"\n"},
		{"set twice", "log-level = 'warn'\nlog_level = 'warn'\n", "log_level=info", "log-level = \"info\"\n"},
		{"empty list", "", "peer=", "peer = []\n"},
	} {
		dir := t.TempDir()
		s, target := configSources{keys: newConfigKeys(), home: dir}, filepath.Join(dir, "target")
		s.File = filepath.Join(dir, "link")
		writeFile(t, target, tt.before)
		if err := os.Symlink("target", s.File); err != nil {
			t.Fatal(err)
		}
		err := s.saveEffective(t.Context(), []string{tt.pair})
		if got, _ := os.ReadFile(target); err != nil || string(got) != tt.after {
			t.Errorf("%s: got %q, %v; want %q", tt.name, got, err, tt.after)
		}
	}
}

func TestConcurrentSavesLoseNothing(t *testing.T) {
	t.Parallel()
	s := configSources{keys: newConfigKeys(), home: t.TempDir()}
	s.File = filepath.Join(s.home, "config.toml")
	names := strings.Fields("mdns relay port_mapping find_peers encrypt_lan watch_docker")
	var saves sync.WaitGroup
	for _, name := range names {
		saves.Go(func() {
			if err := s.saveEffective(t.Context(), []string{name + "=false"}); err != nil {
				t.Error(err)
			}
		})
	}
	saves.Wait()
	if file, err := s.read(); err != nil || len(file.values) != len(names) {
		t.Errorf("got %v, %v; want %v", file.values, err, names)
	}
}

// Whatever config set accepts from standard input gives a file with that value.
func FuzzConfigSet(f *testing.F) {
	f.Add("proxy", "http://ann:p\"#'\\@proxy.example\r\n")
	f.Add("serve", "\ufeff10.0.0.0/8, 192.168.0.0/16")
	f.Add("upstream.instead.docker.io", "a\n[storage]\nquota = 1")
	keys := newConfigKeys()
	f.Fuzz(func(t *testing.T, key, input string) {
		changes, err := keys.parseChanges([]string{key, "-"}, func(k configKey, _ string) (string, error) {
			return new(global).readValue(strings.NewReader(input), k)
		})
		if err != nil {
			return
		}
		text, err := keys.apply("", changes[0])
		if err != nil {
			return
		}
		doc, _, err := tomlfile.Read(text)
		if got := valueAt(doc, changes[0].key.path); err != nil || len(doc) != 1 || fmt.Sprint(got) != fmt.Sprint(changes[0].value) {
			t.Errorf("%q has the value %v, want %v; error: %v", text, got, changes[0].value, err)
		}
	})
}
