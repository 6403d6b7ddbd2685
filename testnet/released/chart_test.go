package released_test

import (
	"encoding/json"
	"fmt"
	"path"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/testnet/released"
)

// The Helm chart accepts every released value, with the same type and choices. Helm refuses values that the chart's
// schema lacks.
func TestReleasedChartValues(t *testing.T) {
	t.Parallel()
	var root schema
	if err := json.Unmarshal(readFile(t, "../../cmd/release/chart/values.schema.json"), &root); err != nil {
		t.Fatal(err)
	}
	released.CompareLines(t, "testdata/chart.txt", *update, root.values("", root.Definitions))
}

// schema is the part of JSON Schema that gives values their names and types.
type schema struct {
	Ref                  string `json:"$ref"`
	Type                 string
	Enum                 []any
	AllOf                []schema
	Items                *schema
	Properties           map[string]schema
	AdditionalProperties json.RawMessage // a schema or a boolean
	Definitions          map[string]schema
}

// values describes the value called name and all below it, in lines such as "ports.api integer" or
// "distribution = k3s".
func (s schema) values(name string, definitions map[string]schema) (lines []string) {
	add := func(name string, s schema) {
		lines = append(lines, s.values(strings.TrimPrefix(name, "."), definitions)...)
	}
	if s.Type != "" && name != "" {
		lines = append(lines, name+" "+s.Type)
	}
	for _, choice := range s.Enum {
		lines = append(lines, fmt.Sprintf("%s = %v", name, choice))
	}
	if s.Ref != "" {
		add(name, definitions[path.Base(s.Ref)])
	}
	for _, part := range s.AllOf {
		add(name, part)
	}
	if s.Items != nil {
		add(name+"[]", *s.Items)
	}
	for key, property := range s.Properties {
		add(name+"."+key, property)
	}
	var others schema
	if json.Unmarshal(s.AdditionalProperties, &others) == nil {
		add(name+".*", others)
	}
	return lines
}
