package main

import "github.com/spf13/pflag"

// settingAnnotation marks a flag that takes its value from the environment or the configuration
// file when the command line does not set it. A matching name is not enough, because commands
// use the same name for different things: --site is a name for run, and a switch for status.
const settingAnnotation = "dockchain_setting"

// bindSettings makes the named flags fall back to the settings of the same names.
// Use it only for flags that mean the same as those of run.
func bindSettings(flags *pflag.FlagSet, names ...string) {
	for _, name := range names {
		if err := flags.SetAnnotation(name, settingAnnotation, []string{"true"}); err != nil {
			panic(err) // the flag is not defined
		}
	}
}

// bindAllSettings calls bindSettings for every flag in flags, which must all be flags of run.
func bindAllSettings(flags *pflag.FlagSet) {
	flags.VisitAll(func(f *pflag.Flag) { bindSettings(flags, f.Name) })
}

// isSetting reports whether f falls back to a setting.
func isSetting(f *pflag.Flag) bool { return f.Annotations[settingAnnotation] != nil }
