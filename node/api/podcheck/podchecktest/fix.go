// Package podchecktest follows the pod's advice in tests, as an engineer would.
package podchecktest

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/pelletier/go-toml/v2"
)

var (
	deleteStep = regexp.MustCompile("^in (\\S+), delete `(.+)` with all its tables$")
	addStep    = regexp.MustCompile("^add to (\\S+) the lines `(.+)`$")
	setStep    = regexp.MustCompile("^in (\\S+), set `(.+) = \"(.+)\"` in the table `\\[(.+)\\]`$")
	keyPart    = regexp.MustCompile(`"[^"]*"|[^."]+`)
)

// Apply edits the files of the machine at root as fix says. It leaves the restart of containerd to the caller.
func Apply(t testing.TB, root, fix string) {
	t.Helper()
	for step := range strings.SplitSeq(fix, "; ") {
		var err error
		if m := deleteStep.FindStringSubmatch(step); m != nil {
			err = setKey(filepath.Join(root, m[1]), m[2], "")
		} else if m := setStep.FindStringSubmatch(step); m != nil {
			err = setKey(filepath.Join(root, m[1]), m[4]+"."+m[2], m[3])
		} else if m := addStep.FindStringSubmatch(step); m != nil {
			err = appendText(filepath.Join(root, m[1]), strings.ReplaceAll(m[2], "`, `", "\n")+"\n")
		} else if step != "restart containerd" {
			err = errors.ErrUnsupported
		}
		if err != nil {
			t.Fatalf("%s: %v", step, err)
		}
	}
}

// setKey sets a dotted key in a TOML file, or deletes it if value is empty.
func setKey(file, key, value string) error {
	doc := map[string]any{}
	text, err := os.ReadFile(file)
	if err = errors.Join(err, toml.Unmarshal(text, &doc)); err != nil {
		return err
	}
	table, parts := doc, keyPart.FindAllString(key, -1)
	for _, part := range parts[:len(parts)-1] {
		part = strings.Trim(part, `"`)
		if table[part] == nil {
			table[part] = map[string]any{}
		}
		table = table[part].(map[string]any)
	}
	if last := parts[len(parts)-1]; value == "" {
		delete(table, last)
	} else {
		table[last] = value
	}
	if text, err = toml.Marshal(doc); err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o644)
}

func appendText(file, text string) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	f, err := os.OpenFile(file, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Close())
}
