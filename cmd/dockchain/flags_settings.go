package main

import (
	"log/slog"
	"time"

	"github.com/spf13/pflag"
)

// A setting is the one declaration of a flag such as --site-zone, its variable DOCKCHAIN_SITE_ZONE, its key site_zone
// in the configuration file, and their rows in the help and the manual.
type setting struct {
	name, shorthand string
	target          any
	usage           string
	initial         string // the default, if the target does not have it yet
	key             string // TABLE.KEY, if the name and the group do not give it
	isFlagOnly      bool
	isOffline       bool
}

// A settingGroup is the settings under one heading of the help.
type settingGroup struct {
	title    string
	table    string // the table of the configuration file that has the keys; "" for the top level
	settings []setting
}

// define returns the setting with the flag name. target receives its value, and is a [pflag.Value] or a pointer of a
// type that [setting.addTo] knows. A `placeholder` in usage selects how the value is read; see [normalizerFor].
func define(name string, target any, usage string) setting {
	return setting{name: name, target: target, usage: usage}
}

func (s setting) withShorthand(letter string) setting { s.shorthand = letter; return s }
func (s setting) withDefault(value string) setting    { s.initial = value; return s }
func (s setting) withKey(key string) setting          { s.key = key; return s }

// flagOnly returns s without a variable and a key.
func (s setting) flagOnly() setting { s.isFlagOnly = true; return s }

// offline returns s as a setting that commands also apply when they open the data directory without a running node.
func (s setting) offline() setting { s.isOffline = true; return s }

// commaList is the target of a list whose flag also takes several values with commas between them.
type commaList struct{ values *[]string }

// addTo registers the flag of s. It panics if the declaration is invalid.
func (s setting) addTo(flags *pflag.FlagSet) {
	switch p := s.target.(type) {
	case *string:
		flags.StringVarP(p, s.name, s.shorthand, *p, s.usage)
	case *bool:
		flags.BoolVarP(p, s.name, s.shorthand, *p, s.usage)
	case *int:
		flags.IntVarP(p, s.name, s.shorthand, *p, s.usage)
	case *time.Duration:
		flags.DurationVarP(p, s.name, s.shorthand, *p, s.usage)
	case *[]string:
		flags.StringArrayVarP(p, s.name, s.shorthand, *p, s.usage)
	case commaList:
		flags.StringSliceVarP(p.values, s.name, s.shorthand, *p.values, s.usage)
	case *slog.LevelVar:
		flags.TextVarP(p, s.name, s.shorthand, p, s.usage)
	default:
		flags.VarP(p.(pflag.Value), s.name, s.shorthand, s.usage)
	}
	f := flags.Lookup(s.name)
	if f.Value.Type() == "bool" {
		f.NoOptDefVal = "true"
	}
	if s.initial != "" {
		if err := f.Value.Set(s.initial); err != nil {
			panic(err)
		}
		f.DefValue = s.initial
	}
	if !s.isFlagOnly {
		bindSettings(flags, s.name)
	}
}

// addSetting registers the flag of the node's setting name for another command, with its own target.
func addSetting(flags *pflag.FlagSet, name string, target any) {
	for _, group := range new(runOptions).settings() {
		for _, s := range group.settings {
			if s.name == name {
				s.target = target
				s.addTo(flags)
			}
		}
	}
}

// settingAnnotation marks a flag that takes its value from the environment or the configuration
// file when the command line does not set it. A matching name is not enough, because commands
// use the same name for different things: --site is a name for run, and a switch for status.
const settingAnnotation = "dockchain_setting"

// bindSettings marks the named flags so that, if absent from the command line, they take their value from the matching
// environment variable or configuration key. Use it only for flags that mean the same as the flag of that name on
// "dockchain run".
func bindSettings(flags *pflag.FlagSet, names ...string) {
	for _, name := range names {
		if err := flags.SetAnnotation(name, settingAnnotation, []string{"true"}); err != nil {
			panic(err) // the flag is not defined
		}
	}
}

// isSetting reports whether f takes its value from the environment or the configuration file when the command line
// does not set it.
func isSetting(f *pflag.Flag) bool { return f.Annotations[settingAnnotation] != nil }
