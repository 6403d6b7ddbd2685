package watch

import (
	"bytes"
	"encoding/json"
	"errors"
	"hash/maphash"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/dockchains/dockchain/reputation/runs"
)

func seeds(f *testing.F) {
	files, err := filepath.Glob("testdata/recorded/*.json")
	if err != nil || len(files) == 0 {
		f.Fatal("no recorded streams: ", err)
	}
	for _, name := range files {
		b, err := os.ReadFile(name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b[:min(len(b), 4<<10)])
	}
	f.Add([]byte(`{"Type":"container","Action":"exec_start: a\\b \ud83d\ude00\ud800","Actor":{"ID":"x","Attributes":{"signal":9}},"time":1}` + "\n{\n[[[]]]\n"))
}

// FuzzHear checks that each line yields an event or an error, and that retained strings are short.
func FuzzHear(f *testing.F) {
	seeds(f)
	seed := maphash.MakeSeed()
	f.Fuzz(func(t *testing.T, b []byte) {
		h := newEventDecoder(bytes.NewReader(b), seed)
		for n := 0; ; n++ {
			s, err := h.decode()
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil && !isSkippable(err) {
				t.Fatal(err)
			}
			if n > len(b) {
				t.Fatal("it goes on for ever")
			}
			if err != nil {
				continue
			}
			for _, text := range []string{s.kind, s.action, s.id, s.name, s.image, s.program, s.health, s.containerID, s.attrs.exit, s.attrs.signal} {
				if len(text) > runs.MaxText || !utf8.ValidString(text) {
					t.Errorf("%q is no text to keep", text)
				}
			}
			if s.at <= 0 || strings.Contains(s.program, " ") {
				t.Errorf("%+v", s)
			}
		}
	})
}

// FuzzAnswers checks that valid JSON in inspections and lists is read to its end.
func FuzzAnswers(f *testing.F) {
	f.Add([]byte(`{"Id":"sha256:00","State":{"Status":"exited","ExitCode":3,"Error":"x","StartedAt":"2026-12-20T07:29:07.682218136Z"},"Config":{"Shell":["a"],"Healthcheck":{"Test":["CMD","b"]},"Labels":{"signal":"x"}},"RepoDigests":["a@b"]}`))
	f.Add([]byte(`[{"Id":"x","Names":["/a","/b"],"State":"running","Labels":{}}]`))
	f.Add([]byte(`null`))
	f.Fuzz(func(t *testing.T, b []byte) {
		seed := maphash.MakeSeed()
		_, err1 := readInspection(bytes.NewReader(b), seed)
		p, err2 := readImageInfo(bytes.NewReader(b))
		_, err3 := readList(bytes.NewReader(b), 10)
		_, _ = p.configDigest(), p.manifestDigest("x")
		var object map[string]json.RawMessage
		if err := errors.Join(err1, err2); err != nil && json.Unmarshal(b, &object) == nil {
			t.Errorf("%q: %v", b, err)
		}
		var list []map[string]json.RawMessage
		if err3 != nil && json.Unmarshal(b, &list) == nil {
			t.Errorf("%q: %v", b, err3)
		}
	})
}
