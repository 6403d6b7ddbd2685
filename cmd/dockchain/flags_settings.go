package main

import "github.com/spf13/pflag"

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

// bindAllSettings makes every flag in flags fall back to the environment and the configuration file. All of them must
// be flags of "dockchain run".
func bindAllSettings(flags *pflag.FlagSet) {
	flags.VisitAll(func(f *pflag.Flag) { bindSettings(flags, f.Name) })
}

// isSetting reports whether f takes its value from the environment or the configuration file when the command line
// does not set it.
func isSetting(f *pflag.Flag) bool { return f.Annotations[settingAnnotation] != nil }
