package released

import (
	"strings"
	"testing"
)

// indirectExample is a public package that exposes internal types through an alias and through signatures.
var indirectExample = map[string]string{
	"node/exchange": `package exchange
		import inner "` + module + `/internal/logs"
		type Status = inner.Report
		type Exchange struct{}
		func (*Exchange) Open(name string) (*inner.Handle, error) { return nil, nil }
		func (*Exchange) Rooms() *inner.Room { return nil }
		func Use(h *inner.Handle, to inner.Sink) {}`,
	"internal/logs": `package logs
		type Report struct { Parts map[string][]Piece; Page Paged[Piece] }
		type Piece struct { Size int64 ` + "`json:\"size\"`" + `; Next *Piece; State Phase }
		type Phase string
		type Paged[T any] struct { Items []T }
		type Handle struct { Path string }
		func (*Handle) Stat() Nickname { return Nickname{} }
		type Nickname = Detail
		type Detail struct { Mode int }
		type Sink interface { Put(Chunk) }
		type Chunk struct { Data []byte }
		type Room struct { Keeper *Keeper; Detail Detail }
		type Keeper struct { Pins int }`,
}

// Internal packages and types may be renamed. Their publicly reachable fields and methods may not change.
func TestIndirectTypes(t *testing.T) {
	t.Parallel()
	promised := namesOf(t, indirectExample).Text()
	internalNames := []string{"logs", "Report", "Piece", "Phase", "Paged", "Handle", "Nickname", "Detail", "Sink", "Chunk"}
	var renames []string
	for _, name := range internalNames {
		if strings.Contains(string(promised), name) {
			t.Errorf("the record mentions %s:\n%s", name, promised)
		}
		renames = append(renames, name, name+"2")
	}
	for name, tt := range map[string]struct {
		replace []string // pairs of old and new text
		breaks  string   // "" if all promises are kept
	}{
		"nothing":            {},
		"everything renamed": {replace: renames},
		"alias added":        {replace: []string{"type Status", "type A = inner.Handle; type B = inner.Piece; type Status"}},
		"route added":        {replace: []string{"type Status", "var A inner.Detail; var B *inner.Handle; type Status"}},
		"field added":        {replace: []string{"Mode int", "Mode, More int"}},
		"Rooms changed":      {replace: []string{"Rooms() *inner.Room", "Rooms() *struct{}", "Pins int", ""}},

		"Rooms removed":   {[]string{"Rooms()", "rooms()"}, "Exchange.Rooms method is gone"},
		"field removed":   {[]string{"Path string", ""}, "Open#1.Path field is gone"},
		"field renamed":   {[]string{"Size int64", "Bytes int64"}, ".Size field is gone"},
		"field retyped":   {[]string{"Size int64", "Size int32"}, ".Size field is now int32"},
		"JSON name":       {[]string{`"size"`, `"bytes"`}, ".Size field is now"},
		"method renamed":  {[]string{"Stat()", "Info()"}, "Open#1.Stat method is gone"},
		"method retyped":  {[]string{"Stat()", "Stat(int)"}, "Open#1.Stat method is now"},
		"two steps away":  {[]string{"Mode int", "Mode uint"}, "Open#1.Stat#1.Mode field is now uint"},
		"in an interface": {[]string{"Data []byte", "Data string"}, "Use#2#1.Data field is now string"},
		"generic type":    {[]string{"Items []T", "All []T"}, "Page#1.Items field is gone"},
		"underlying type": {[]string{"Phase string", "Phase int"}, ".State#1 type is now int"},
		"container":       {[]string{"map[string][]Piece", "[]Piece"}, "Status.Parts field is now"},
		"no pointer":      {[]string{"h *inner.Handle", "h inner.Handle"}, "Use func is now"},
		"type split": {
			[]string{"h *inner.Handle", "h *inner.Twin", "type Phase", "type Twin Handle; type Phase"},
			"Use func is now",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := strings.NewReplacer(tt.replace...)
			now := map[string]string{}
			for path, text := range indirectExample {
				now[r.Replace(path)] = r.Replace(text)
			}
			broken := strings.Join(namesOf(t, now).Broken(promised), "\n")
			if (broken == "") != (tt.breaks == "") || !strings.Contains(broken, tt.breaks) {
				t.Errorf("broken promises:\n%s\nwant %q. The record is:\n%s", broken, tt.breaks, promised)
			}
		})
	}
}
