package watch

import (
	"errors"
	"fmt"
	"hash/maphash"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
)

// A container with huge labels is recognized in events, in its inspection and in the list.
func TestHugeLabels(t *testing.T) {
	t.Parallel()
	label, seed := strings.Repeat("x", 16<<20), maphash.MakeSeed()
	line := event(time.Now(), "a", "start", map[string]string{"huge": label}) + "\n"
	if e, err := newEventDecoder(strings.NewReader(line), seed).decode(); err != nil || e.action != "start" {
		t.Errorf("the event is %+v, %v; want a start", e, err)
	}
	inspected := fmt.Sprintf(`{"Config":{"Labels":{"huge":"%s","signal":""}},"State":{"ExitCode":3}}`, label)
	i, err := readInspection(strings.NewReader(inspected), seed)
	if err != nil || i.exit != 3 || i.labels != signalAttribute {
		t.Errorf("the inspection is %+v, %v; want exit code 3 and the label signal", i, err)
	}
	list := fmt.Sprintf(`[{"Labels":{"huge":"%s"},"Id":"a"},{"Id":"b"}]`, label)
	if all, err := readList(strings.NewReader(list), 10); err != nil || len(all) != 2 || all[0].id != "a" {
		t.Errorf("the list is %v, %v; want a and b", all, err)
	}
}

func TestOverlongEventIsSkipped(t *testing.T) {
	t.Parallel()
	stream := strings.Repeat("x", maxLine) + "\n" + event(time.Now(), "a", "start", nil) + "\n"
	h := newEventDecoder(strings.NewReader(stream), maphash.MakeSeed())
	if _, err := h.decode(); !errors.Is(err, errTooLong) {
		t.Errorf("got %v, want %v", err, errTooLong)
	}
	if e, err := h.decode(); err != nil || e.action != "start" {
		t.Errorf("the next event is %+v, %v; want a start", e, err)
	}
}

// Labels that differ from attributes only in case, and fields of another type, change nothing. Long texts are cut.
func TestEventAttributes(t *testing.T) {
	t.Parallel()
	name := "a" + strings.Repeat("ü", runs.MaxText)
	line := `{"Type":"container","Action":"die","time":"x","timeNano":5,"Actor":{"Attributes":{"name":"` + name +
		`","Name":"b","exitCode":"1","exitcode":"0","Signal":"9","other":7}}}` + "\n"
	e, err := newEventDecoder(strings.NewReader(line), maphash.MakeSeed()).decode()
	if err != nil || e.name != name[:runs.MaxText-1] || e.attrs != (untrustedAttrs{exit: "1", has: exitAttribute}) {
		t.Errorf("got %+v, %v", e, err)
	}
}

// A list that is cut short must not make the missing containers look removed.
func TestTruncatedListIsAnError(t *testing.T) {
	t.Parallel()
	for _, list := range []string{"", "[", `[{"Id":"a"}`, `[{"Id":"a"},`, `[{"Id":"a"},{"Id"`, `{}`, `[1]`} {
		if all, err := readList(strings.NewReader(list), 10); err == nil {
			t.Errorf("readList(%q) = %v, want an error", list, all)
		}
	}
}
