package tomlfile

import (
	"strings"
	"testing"
)

var syntaxErrors = map[string]string{
	`a = 5MB`:                        "a quote is missing",
	`a = 127.0.0.1:5001 # “mine”`:    "a quote is missing",
	`a = http://me:hunter2@example`:  "a quote is missing",
	`a = "http://me:hunter2@example`: "a quote is missing",
	`a = x"`:                         "a quote is missing",
	`a = 'x`:                         "a quote is missing",
	`a = [10.0.0.0/8]`:               "a quote is missing",
	`a = “hunter2”`:                  "curly quotes",
	`a = "x”`:                        "curly quotes",
	`a = ["x", ‘y’]`:                 "curly quotes",
	`a = "C:\dockchain"`:             "key = 'value'",
	`a: "x"`:                         `want key = "value"`,
	`first = true`:                   "already defined",
}

func TestSyntaxErrorsNameLineAndCause(t *testing.T) {
	t.Parallel()
	for line, want := range syntaxErrors {
		for _, end := range []string{"", "\nlast = 1\n", "\r\nlast = 1\r\n"} {
			_, _, err := Read("first = 1\n" + line + end)
			if err == nil {
				t.Fatalf("Read accepts %s", line)
			}
			got := err.Error()
			if !strings.HasPrefix(got, "line 2: ") || !strings.Contains(got, want) || strings.Contains(got, "hunter2") {
				t.Errorf("%q: got %q, want line 2 and %q, without the value", line+end, got, want)
			}
		}
	}
}

func TestLineNumbers(t *testing.T) {
	t.Parallel()
	_, lines, err := Read("s = '''\nb = 1\n'''\na.b = 1\nl = [{ x = 1 }]\n[[t.u]]\n[[t.u]]\nx = 1\n[t.u.v]\n'y' = 1\n")
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{
		"b": "", "a": "line 4: ", "a.b": "line 4: ", "l[0].x": "line 5: ", "t.u": "line 6: ", "t.u[0].x": "line 6: ",
		"t.u[1]": "line 7: ", "t.u[1].x": "line 8: ", "t.u[1].v.y": "line 10: ",
	} {
		if got := lines.Prefix(path); got != want {
			t.Errorf("Prefix(%q) = %q, want %q", path, got, want)
		}
	}
}

func FuzzRead(f *testing.F) {
	for line := range syntaxErrors {
		f.Add(line)
	}
	f.Add("[[t]]\na = { b.c = [\n1, # c\n], d = {} }\n")
	f.Fuzz(func(t *testing.T, text string) {
		doc, lines, err := Read(text)
		for key := range doc {
			if err == nil && lines[key] == 0 {
				t.Errorf("%q has no line in %q", key, text)
			}
		}
	})
}
