package main

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dockchains/dockchain/typed"
)

// What is typed for a flag is read as it is meant, wherever it comes from: the command line,
// the environment or the configuration file. How it is read says the flag's type, or the
// word for its value in the help text.

// normalizer gives what was typed as the flag wants it: one value, or several of a list.
type normalizer func(typed string) ([]string, error)

// normalizeFlags does that for the flags of a command and of all below it.
func normalizeFlags(cmd *cobra.Command) {
	for _, flags := range []*pflag.FlagSet{cmd.PersistentFlags(), cmd.Flags()} {
		flags.VisitAll(func(f *pflag.Flag) {
			read := normalizerFor(f)
			if _, done := f.Value.(interface{ asMeant() }); done || read == nil {
				return
			}
			if list, ok := f.Value.(listValue); ok {
				f.Value = &normalizedList{listValue: list, normalize: read}
				return
			}
			f.Value = &normalizedValue{Value: f.Value, normalize: read}
			if f.DefValue == "0s" { // pflag knows it for none by its own type alone
				f.DefValue = "0"
			}
		})
	}
	for _, c := range cmd.Commands() {
		normalizeFlags(c)
	}
}

// normalizerFor is nil for a flag that reads by itself, and for texts and paths.
func normalizerFor(f *pflag.Flag) normalizer {
	switch f.Value.Type() {
	case "bool":
		return singleValue(func(s string) (string, error) {
			yes, err := typed.Bool(s)
			return fmt.Sprint(yes), err
		})
	case "duration":
		plain := f.Value
		return singleValue(func(s string) (string, error) {
			d, err := typed.Duration(s)
			if err != nil && plain.Set(typed.Word(s)) == nil { // off
				return typed.Word(s), nil
			}
			return d.String(), err
		})
	case "int", "uint64", "number":
		return singleValue(normalizeWord)
	case "string", "stringArray", "":
	default:
		return nil
	}
	switch kind, _ := pflag.UnquoteUsage(f); kind {
	case "text", "file", "directory", "oci:DIR", "key=value", "bytes", "CLASS=UP[:DOWN]":
		return nil
	case "address":
		if f.Value.Type() == "stringArray" {
			return eachValue(func(s string) (string, error) { return typed.Dial(s, dhtPort) })
		}
		return singleValue(func(s string) (string, error) { return typed.Listen(s, f.DefValue) })
	case "multiaddr":
		switch f.Name {
		case "peer":
			return commaSeparated(typed.List, typed.PeerListen)
		case "bootstrap", "at":
			return eachValue(typed.JoinAddress)
		}
		return eachValue(typed.PeerAddress)
	case "URL":
		if f.Name == "web-seed" {
			return commaSeparated(typed.URLs, singleValue(typed.Folder))
		}
		return commaSeparated(typed.URLs, singleValue(typed.URL))
	case "name":
		if f.Name == "registry-host" {
			return eachValue(typed.Host)
		}
	case "registry":
		return eachValue(typed.Site)
	case "range":
		return eachValue(normalizeWord)
	case "format", "column", "asc|desc", "auto|public|private", "free|limited", "text|json", "debug|info|warn|error", "auto|always|never":
		return singleValue(normalizeChoice)
	}
	return singleValue(normalizeWord)
}

// dhtPort is where nodes of BitTorrent's DHT usually listen.
const dhtPort = "6881"

func normalizeWord(s string) (string, error) { return typed.Word(s), nil }

// normalizeChoice is one of a few words of ours.
func normalizeChoice(s string) (string, error) {
	switch s = strings.ToLower(typed.Word(s)); s {
	case "warning":
		return "warn", nil
	case "err":
		return "error", nil
	}
	return s, nil
}

func singleValue(read func(string) (string, error)) normalizer {
	return func(s string) ([]string, error) {
		v, err := read(s)
		return []string{v}, err
	}
}

// commaSeparated reads a list in one value: A,B.
func commaSeparated(split func(string) []string, read normalizer) normalizer {
	return func(s string) (all []string, err error) {
		for _, s := range split(s) {
			v, err := read(s)
			if err != nil {
				return nil, err
			}
			all = append(all, v...)
		}
		return all, nil
	}
}

func eachValue(read func(string) (string, error)) normalizer {
	return commaSeparated(typed.List, singleValue(read))
}

// normalizedValue is a flag with one value.
type normalizedValue struct {
	pflag.Value
	normalize normalizer
}

func (*normalizedValue) asMeant() {}

func (v *normalizedValue) Set(s string) error {
	all, err := v.normalize(s)
	switch {
	case err != nil:
		return err
	case len(all) > 1:
		return fmt.Errorf("%q: want one value", s)
	}
	return v.Value.Set(strings.Join(all, ""))
}

// listValue is a flag that may be given several times.
type listValue interface {
	pflag.Value
	pflag.SliceValue
}

type normalizedList struct {
	listValue
	normalize normalizer
}

func (*normalizedList) asMeant() {}

func (v *normalizedList) Set(s string) error {
	all, err := v.normalize(s)
	for _, one := range all {
		err = errors.Join(err, v.listValue.Set(one))
	}
	return err
}

// Replace sets those of the environment or the configuration file.
func (v *normalizedList) Replace(list []string) error {
	var all []string
	for _, s := range list {
		some, err := v.normalize(s)
		if err != nil {
			return err
		}
		all = append(all, some...)
	}
	return v.listValue.Replace(all)
}

// flagError names the flag alone where the error tells what was typed.
func flagError(_ *cobra.Command, err error) error {
	var bad *pflag.InvalidValueError
	if errors.As(err, &bad) && errors.Is(err, typed.ErrBadWord) {
		return fmt.Errorf("--%s: %w", bad.GetFlag().Name, bad.Unwrap())
	}
	return err
}

// explainFlagLookalike adds to the error of a command line what on it reads like a flag and is none.
func explainFlagLookalike(cmd *cobra.Command, args []string, err error) error {
	for i, arg := range args {
		name := strings.TrimLeft(arg, "–—−-")
		if first, _ := utf8.DecodeRuneInString(name); unicode.IsLetter(first) && !strings.HasPrefix(arg, "-") && name != arg {
			return fmt.Errorf("%w: %s begins with a long dash, copied from a document; write --%s", err, arg, name)
		}
		if i == 0 {
			continue
		}
		if f := cmd.Flags().Lookup(strings.TrimPrefix(args[i-1], "--")); f != nil && strings.HasPrefix(args[i-1], "--") && f.Value.Type() == "bool" {
			if _, notBool := typed.Bool(arg); notBool == nil {
				return fmt.Errorf("%w: write %s=%s, without a space", err, args[i-1], arg)
			}
		}
	}
	return err
}
