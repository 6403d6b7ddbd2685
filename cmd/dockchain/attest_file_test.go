package main

import (
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"
)

func TestDescribeLargeContent(t *testing.T) {
	t.Parallel()
	const limit = 1 << 10
	filler := strings.Repeat("A", 64*limit)
	statement := `{"predicate":{"a":"` + filler + `"},"predicateType":"t","subject":[{"digest":{"sha256":"abc"}}]}`
	for name, tt := range map[string]struct {
		file              string
		hasSubject, fails bool
	}{
		"statement":       {file: statement, hasSubject: true},
		"byte order mark": {file: "\ufeff" + statement, hasSubject: true},
		"bare predicate":  {file: `{"a":"` + filler + `"}`},
		"not JSON":        {file: filler},
		"envelope":        {file: `{"payload":"` + filler + `","payloadType":"t"}`, fails: true},
	} {
		content, subjects, err := describeContent(strings.NewReader(tt.file), "text/plain", limit)
		if (err != nil) != tt.fails || strings.Contains(string(subjects), "abc") != tt.hasSubject {
			t.Errorf("%s: got %s, %v", name, subjects, err)
		}
		if err == nil && (content.Digest != digest.FromString(tt.file).String() || content.Size != int64(len(tt.file))) {
			t.Errorf("%s: got %+v", name, content)
		}
	}
}
