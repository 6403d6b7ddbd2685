package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dockchains/dockchain/cmd/dockchain/doctor"
	"github.com/dockchains/dockchain/internal/typed"
)

// A unitRule finds sizes and rates whose unit was probably forgotten. The zero value finds none.
type unitRule struct {
	unit  string // the unit to suggest
	means string // what a bare number counts
	below int64  // larger numbers are taken to be bytes on purpose
	skip  int    // leading parts of a value such as 2000:4MiB that are not bytes
}

var (
	diskRule  = unitRule{unit: "GB", means: "bytes", below: 1e6}
	bytesRule = unitRule{unit: "MB", means: "bytes", below: 1e4}
	rateRule  = unitRule{unit: "MB", means: "bytes per second", below: 1e4}
)

// unitRuleFor returns the rule for the flag or key with the given name, and the given placeholder in its help.
func unitRuleFor(name, placeholder string) unitRule {
	switch name {
	case "--quota", "log_budget", "limits.request_memory", "limit_peer_bytes", "limit_author_bytes":
		return bytesRule
	case "door.upload_bytes", "door.manifest_bytes": // integer keys, so 1kB is saved as 1000
		return unitRule{unit: "MB", means: "bytes", below: 1000}
	case "upstream.bytes_per_second":
		return unitRule{unit: "MB", means: "bytes per second", below: 1000}
	}
	switch placeholder {
	case "size":
		return diskRule
	case "rate", "bytes", "CLASS=UP[:DOWN]":
		return rateRule
	case "ENTRIES:BYTES", "AUTHORS:BYTES":
		r := bytesRule
		r.skip = 1
		return r
	}
	return unitRule{}
}

// A missingUnit is a value that has a small number without a unit.
type missingUnit struct {
	name       string // of the flag, variable or key
	meaning    string // such as "50 means 50 bytes"
	suggestion string // the whole value with units
}

// check returns the values that lack a unit. They have the form [CLASS=]AMOUNT[:AMOUNT].
func (r unitRule) check(name string, values ...string) (found []missingUnit) {
	for _, value := range values {
		start := strings.IndexByte(value, '=') + 1
		parts, meaning := strings.Split(value[start:], ":"), ""
		for i, part := range parts {
			part = strings.TrimSuffix(typed.Word(part), "/s")
			n, err := typed.Size(part)
			if i < r.skip || err != nil || n <= 0 || n >= r.below || strings.ContainsFunc(part, unicode.IsLetter) {
				continue
			}
			parts[i], meaning = fmt.Sprint(n, r.unit), fmt.Sprintf("%s means %d %s", part, n, r.means)
		}
		if meaning != "" {
			found = append(found, missingUnit{name, meaning, value[:start] + strings.Join(parts, ":")})
		}
	}
	return found
}

// missingUnits checks value as a value of k. name says where the user wrote it.
func (k configKey) missingUnits(name string, value any) []missingUnit {
	return unitRuleFor(k.String(), k.placeholder()).check(name, valueWords(value)...)
}

// missingUnits checks the values that the node takes from flags, variables and file.
func (s configSources) missingUnits(file fileConfig) (found []missingUnit) {
	for _, k := range s.keys {
		if v := s.value(file, k); v.Source != "default" {
			found = append(found, k.missingUnits(cmp.Or(s.override(k), v.Key), v.Value)...)
		}
	}
	for _, w := range file.Limits.Schedule {
		found = append(found, rateRule.check("limits.schedule", append([]string{w.Upload, w.Download}, w.Class...)...)...)
	}
	return found
}

// flagsMissingUnits checks the flags in args that are not settings, such as that of "gc --to".
func flagsMissingUnits(cmd *cobra.Command, args []string) (found []missingUnit) {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.Usage = func() {}
	flags.AddFlagSet(cmd.Flags())
	_ = flags.ParseAll(args, func(f *pflag.Flag, value string) error { // cobra has accepted these arguments
		if placeholder, _ := pflag.UnquoteUsage(f); !isSetting(f) {
			found = append(found, unitRuleFor("--"+f.Name, placeholder).check("--"+f.Name, value)...)
		}
		return nil
	})
	return found
}

func (g *global) warnMissingUnits(found []missingUnit) {
	for _, m := range found {
		g.warn("%s: %s. Did you mean %s?", m.name, m.meaning, m.suggestion)
	}
}

// withMissingUnits returns doctor's lines with a warning for each value in found, in place of "ok config".
func withMissingUnits(lines []doctor.Line, found []missingUnit) []doctor.Line {
	var warnings []doctor.Line
	for _, m := range found {
		warnings = append(warnings, doctor.Line{
			Check: "config",
			State: doctor.Warn,
			Text:  m.name + " has no unit",
			Cause: m.meaning,
			Mend:  "add one, as in " + m.suggestion,
		})
	}
	return append(warnings, slices.DeleteFunc(lines, func(l doctor.Line) bool {
		return len(found) > 0 && l.Check == "config" && l.State == doctor.OK
	})...)
}
