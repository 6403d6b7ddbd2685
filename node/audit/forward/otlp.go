package forward

import (
	"cmp"
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
)

// OTLP messages in the specification's JSON encoding: lowerCamelCase names, 64-bit integers as strings, enums as
// numbers.
type (
	otlpRequest struct {
		ResourceLogs []resourceLogs `json:"resourceLogs"`
	}
	resourceLogs struct {
		Resource  resource    `json:"resource"`
		ScopeLogs []scopeLogs `json:"scopeLogs"`
	}
	resource struct {
		Attributes []attribute `json:"attributes"`
	}
	scopeLogs struct {
		Scope      scope             `json:"scope"`
		LogRecords []json.RawMessage `json:"logRecords"`
	}
	scope struct {
		Name    string `json:"name"`
		Version string `json:"version,omitempty"`
	}
	logRecord struct {
		Time       string      `json:"timeUnixNano"`
		Observed   string      `json:"observedTimeUnixNano"`
		Severity   int         `json:"severityNumber"`
		Level      string      `json:"severityText"`
		Body       anyValue    `json:"body"`
		Attributes []attribute `json:"attributes"`
		EventName  string      `json:"eventName"`
	}
	attribute struct {
		Key   string   `json:"key"`
		Value anyValue `json:"value"`
	}
	anyValue struct {
		String *string `json:"stringValue,omitempty"`
		Bool   *bool   `json:"boolValue,omitempty"`
		Int    *string `json:"intValue,omitempty"`
	}
	otlpResponse struct {
		Partial struct {
			Rejected json.RawMessage `json:"rejectedLogRecords"` // a JSON number or string
			Message  string          `json:"errorMessage"`
		} `json:"partialSuccess"`
	}
)

// Severity numbers of OpenTelemetry.
const (
	levelInfo  = 9
	levelWarn  = 13
	levelError = 17
)

type otlp struct {
	source, host, version string
	scope                 string // instrumentation scope; "" means "journal"
	now                   func() time.Time
}

func (otlp) contentType() string  { return "application/json" }
func (otlp) batchLimit(n int) int { return n }

func (o otlp) body(entries []json.RawMessage) any {
	about := attributes{}
	about.text("service.name", "dockchain")
	about.text("service.version", o.version)
	about.text("service.instance.id", o.source)
	about.text("host.name", o.host)
	return otlpRequest{[]resourceLogs{{
		Resource:  resource{about},
		ScopeLogs: []scopeLogs{{Scope: scope{Name: "dockchain." + cmp.Or(o.scope, "journal"), Version: o.version}, LogRecords: entries}},
	}}}
}

func (o otlp) entry(id string, e runs.Event) any {
	level := levelOf(e)
	a := attributes{}
	a.text("log.record.uid", id)
	a.text("dockchain.kind", string(e.Kind))
	a.text("dockchain.action", e.Action)
	a.text("dockchain.class", string(e.Class))
	switch {
	case e.Kind == runs.Container, e.Action == runs.Found:
		a.text("container.id", e.ID)
		a.text("container.name", e.Name)
		a.text("container.image.name", e.Image)
	case e.Kind == runs.Image:
		a.text("container.image.name", e.Name)
	default:
		a.text("dockchain.id", e.ID)
		a.text("dockchain.name", e.Name)
	}
	image := e.Config
	if image == "" && e.Kind == runs.Image {
		image = e.ID
	}
	a.text("container.image.id", image)
	a.text("dockchain.image.digest", e.Digest)
	if e.Exit != nil {
		a = append(a, attribute{"process.exit.code", intValue(int64(*e.Exit))})
	}
	if e.Privileged {
		a = append(a, attribute{"dockchain.privileged", anyValue{Bool: &e.Privileged}})
	}
	a.text("process.executable.name", e.Program)
	a.text("dockchain.health", e.Health)
	if e.Since != nil {
		a.text("dockchain.since", e.Since.UTC().Format(time.RFC3339Nano))
	}
	a.text("dockchain.why", e.Why)
	return logRecord{
		Time: nanos(e.At), Observed: nanos(o.now()), Severity: level, Level: map[int]string{levelInfo: "INFO", levelWarn: "WARN", levelError: "ERROR"}[level],
		Body: textValue(eventSummary(e)), Attributes: a, EventName: "dockchain." + string(e.Kind) + "." + e.Action,
	}
}

// levelOf returns the OpenTelemetry severity of e: error for a bad container exit, warning for other anomalies, and
// otherwise info.
func levelOf(e runs.Event) int {
	switch {
	case e.Class.IsBad():
		return levelError
	case e.Class == runs.Unknown, e.Class == runs.ChildOOM, e.Action == runs.OOM, e.Action == runs.Gap, e.Health == "unhealthy":
		return levelWarn
	}
	return levelInfo
}

// eventSummary returns a one-line description of e, such as "container web die: crash, exit 139".
func eventSummary(e runs.Event) string {
	words := []string{string(e.Kind)}
	if s := subject(e); s != "" {
		words = append(words, s)
	}
	var more []string
	if e.Class != "" {
		more = append(more, string(e.Class))
	}
	if e.Exit != nil {
		more = append(more, "exit "+strconv.Itoa(*e.Exit))
	}
	for _, s := range []string{e.Program, e.Health, e.Why} {
		if s != "" {
			more = append(more, s)
		}
	}
	text := strings.Join(append(words, e.Action), " ")
	if len(more) > 0 {
		text += ": " + strings.Join(more, ", ")
	}
	return text
}

type attributes []attribute

// text adds a string attribute, unless value is empty.
func (a *attributes) text(key, value string) {
	if value != "" {
		*a = append(*a, attribute{key, textValue(value)})
	}
}

func textValue(s string) anyValue { return anyValue{String: &s} }

func intValue(n int64) anyValue {
	s := strconv.FormatInt(n, 10)
	return anyValue{Int: &s}
}

// nanos formats t as decimal Unix nanoseconds, OTLP's JSON form of a fixed64. Times before 1970 become 0.
func nanos(t time.Time) string { return strconv.FormatInt(max(0, t.UnixNano()), 10) }

// parseRejected returns the number of rejected records and the reason from an OTLP partial-success response. The
// specification forbids retrying such a batch.
func parseRejected(b []byte) (n int64, why string) {
	var a otlpResponse
	if json.Unmarshal(b, &a) != nil {
		return 0, ""
	}
	n, err := strconv.ParseInt(strings.Trim(string(a.Partial.Rejected), `"`), 10, 64)
	if err != nil || n < 0 {
		n = 0
	}
	return n, strings.ToValidUTF8(a.Partial.Message[:min(len(a.Partial.Message), runs.MaxText)], "")
}
