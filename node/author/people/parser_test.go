package people_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/people"
)

// Unambiguous variations in hand-edited files are accepted. Other mistakes are reported with their line.
func TestHandWrittenFiles(t *testing.T) {
	t.Parallel()
	person := "[[person]]\nname = \"carol\"\nkeys = [\"" + author("carol") + "\"]\n"
	for _, file := range []string{
		person + "[[rule]]\nimages = \"quay.io/org/*\"\nsignatures = 1\nof = \"carol\"\n",
		person + "[[rule]]\nimages = \"quay.io/org/*\"\nsignatures = \"1\"\nof = [\"Carol\"]\n",
		person + "[rule]\nImages = 'quay.io/org/'\nsignatures = 1\nof = 'carol'\n",
		"[people]\nname = 'Carol'\nkey = '" + author("carol") + "'\n[[rules]]\nimage = ['quay.io/org/*']\nsignatures = 1\nof = ' carol, carol '\n",
	} {
		all, err := people.Read([]byte(file))
		if err != nil {
			t.Errorf("%v in\n%s", err, file)
			continue
		}
		if r, ok := all.RuleFor("quay.io/org/app"); !ok || r.Signatures != 1 || len(r.Of) != 1 || r.Of[0] != "carol" || all.Person("carol") == nil {
			t.Errorf("%+v of\n%s", r, file)
		}
		if text, err := all.Write([]byte(file)); err != nil {
			t.Errorf("%v: it became\n%s", err, text)
		}
	}
	for file, want := range map[string]string{
		person + "[[rule]]\nimages = 'debian'\nsignatures = 'two'\n":             "line 6: signatures: use a number",
		person + "[[rule]]\nimages = 'debian'\nsignatures = 1\nfrom = 'carol'\n": "line 7: from is unknown; use images, signatures, of and as",
		person + "[[rule]]\nimages = 'debian'\n":                                 `line 4: the rule for "debian" does not say how many`,
		person + "[[rule]]\nimages = 'debian'\nsignatures = 2\n":                 "line 4: the rule cannot be fulfilled",
		person + "[[rule]]\nimages = quay.io/org/*\nsignatures = 1\n":            "line 5: a quote is missing",
		person + "[[rule]]\nimages = “debian”\nsignatures = 1\n":                 "line 5: curly quotes",
		person + person:         "line 4: this name cannot be used: carol appears twice",
		"person = 'carol'\n":    "line 1: person is not a table; write [[person]]",
		"[[rule]\nimages = 1\n": "line 1: ",
		"[[person]]\nname = 'carol'\nkeys = ['''\nsignatures = 1\n''']\n": "line 3: keys: this key cannot be used",
	} {
		if _, err := people.Read([]byte(file)); !errors.Is(err, api.ErrBadTrustFile) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "struct") {
			t.Errorf("%v, want %q, of\n%s", err, want, file)
		}
	}
}

// Truncation at any point is detected.
func TestFilesCutShort(t *testing.T) {
	t.Parallel()
	all := trusting(t, people.Rule{Images: "debian", Signatures: 1}, people.Rule{Images: "quay.io/*", Signatures: 2})
	file, err := all.Write([]byte("# mine\n"))
	if err != nil {
		t.Fatal(err)
	}
	for n := range len(file) - 1 { // the last byte is a line end
		if _, err := people.Read(file[:n]); !errors.Is(err, api.ErrBadTrustFile) {
			t.Fatalf("%d of %d bytes are taken: %v\n%s", n, len(file), err, file[:n])
		}
	}
	more := string(file) + "\n[[rule]]\nimages = 'alice/*'\nsignatures = 1\n" // by hand, below the end
	if all, err = people.Read([]byte(more)); err != nil || len(all.Rules) != 3 {
		t.Fatal(err)
	}
	const end = "# end of trust.toml\n"
	if file, err = all.Write([]byte(more)); err != nil || strings.Count(string(file), "\n"+end) != 1 || !strings.HasSuffix(string(file), end) {
		t.Errorf("%v\n%s", err, file)
	}
}

// A rule for localhost:5000/AUTHOR/app matches the author's repository, even on a node with another port.
func TestRulesOfLoopback(t *testing.T) {
	t.Parallel()
	alice := author("alice")
	all, err := people.Read([]byte("[[person]]\nname = 'alice'\nkeys = ['" + alice + "']\n[[rule]]\nimages = 'localhost:5000/" + alice + "/*'\nsignatures = 1\n"))
	if err != nil {
		t.Fatal(err)
	}
	for repository, want := range map[string]bool{
		alice + "/app": true, "localhost:5000/" + alice + "/app": true, author("bob") + "/app": false, "localhost:5000/app": false, "quay.io/" + alice + "/app": false,
	} {
		if _, ok := all.RuleFor(repository); ok != want {
			t.Errorf("%s: %v", repository, ok)
		}
	}
}
