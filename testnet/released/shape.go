package released

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

// shape maps each path in a JSON document to the type of its value, such as "pins[].size" to "number".
type shape map[string]string

// add records the types of the JSON value v and its descendants under path. It skips nulls.
func (s shape) add(path string, v any) {
	switch v := v.(type) {
	case map[string]any:
		s[path] = "object"
		for name, field := range v {
			s.add(strings.TrimPrefix(path+"."+name, "."), field)
		}
	case []any:
		s[path] = "list"
		for _, element := range v {
			s.add(path+"[]", element)
		}
	case string:
		s[path] = "string"
	case float64:
		s[path] = "number"
	case bool:
		s[path] = "bool"
	}
}

// Compare checks that each JSON document still has every field that file lists for it, with the same type. The file
// has a line with each document's name, followed by indented lines for its root and fields:
//
//	pin ls
//		. object
//		pins[].size number
//		pins[].holders number?
//
// A question mark marks an optional field. If update is set, new fields are added to the file.
func Compare(t testing.TB, file string, update bool, documents map[string][]byte) {
	t.Helper()
	promised, err := read(file)
	if err != nil {
		t.Fatal(err)
	}
	if len(promised) == 0 && !update {
		t.Errorf("%s promises nothing", file)
	}
	for _, name := range slices.Sorted(maps.Keys(promised)) {
		if documents[name] == nil {
			t.Errorf("%s: there is none any more", name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(documents)) {
		is := shape{}
		var v any
		if err := json.Unmarshal(documents[name], &v); err != nil {
			t.Errorf("%s: %v in %s", name, err, documents[name])
		}
		is.add("", v)
		if whole, ok := is[""]; ok {
			is["."] = whole
			delete(is, "")
		}
		for _, path := range slices.Sorted(maps.Keys(promised[name])) {
			was, sometimes := strings.CutSuffix(promised[name][path], "?")
			if is[path] != was && !(sometimes && is[path] == "") {
				t.Errorf("%s: %s is %q, and was released as %s", name, path, is[path], was)
			}
		}
		if promised[name] == nil {
			promised[name] = shape{}
		}
		maps.Copy(is, promised[name])
		promised[name] = is
	}
	if update && !t.Failed() {
		if err := os.WriteFile(file, write(promised), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func read(file string) (map[string]shape, error) {
	b, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	promised := map[string]shape{}
	var name string
	for line := range strings.Lines(string(b)) {
		field, ok := strings.CutPrefix(strings.TrimSuffix(line, "\n"), "\t")
		if !ok {
			name = field
			promised[name] = shape{}
			continue
		}
		i := strings.LastIndexByte(field, ' ')
		if i < 0 || promised[name] == nil {
			return nil, fmt.Errorf("%s: what is %q?", file, field)
		}
		promised[name][field[:i]] = field[i+1:]
	}
	return promised, nil
}

func write(promised map[string]shape) []byte {
	var b []byte
	for _, name := range slices.Sorted(maps.Keys(promised)) {
		b = fmt.Appendln(b, name)
		for _, path := range slices.Sorted(maps.Keys(promised[name])) {
			b = fmt.Appendf(b, "\t%s %s\n", path, promised[name][path])
		}
	}
	return b
}
