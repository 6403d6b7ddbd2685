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

// reader gives what was typed as the flag wants it: one value, or several of a list.
type reader func(typed string) ([]string, error)

// readAsMeant does that for the flags of a command and of all below it.
func readAsMeant(cmd *cobra.Command) {
	for _, flags := range []*pflag.FlagSet{cmd.PersistentFlags(), cmd.Flags()} {
		flags.VisitAll(func(f *pflag.Flag) {
			read := readerOf(f)
			if _, done := f.Value.(interface{ asMeant() }); done || read == nil {
				return
			}
			if list, ok := f.Value.(listValue); ok {
				f.Value = &meantList{listValue: list, read: read}
				return
			}
			f.Value = &meantValue{Value: f.Value, read: read}
			if f.DefValue == "0s" { // pflag knows it for none by its own type alone
				f.DefValue = "0"
			}
		})
	}
	for _, c := range cmd.Commands() {
		readAsMeant(c)
	}
}

// readerOf is nil for a flag that reads by itself, and for texts and paths.
func readerOf(f *pflag.Flag) reader {
	switch f.Value.Type() {
	case "bool":
		return one(func(s string) (string, error) {
			yes, err := typed.Bool(s)
			return fmt.Sprint(yes), err
		})
	case "duration":
		plain := f.Value
		return one(func(s string) (string, error) {
			d, err := typed.Duration(s)
			if err != nil && plain.Set(typed.Word(s)) == nil { // off
				return typed.Word(s), nil
			}
			return d.String(), err
		})
	case "int", "uint64", "number":
		return one(word)
	case "string", "stringArray", "":
	default:
		return nil
	}
	switch kind, _ := pflag.UnquoteUsage(f); kind {
	case "text", "file", "directory", "oci:DIR", "key=value", "bytes", "CLASS=UP[:DOWN]":
		return nil
	case "address":
		if f.Value.Type() == "stringArray" {
			return each(func(s string) (string, error) { return typed.Dial(s, dhtPort) })
		}
		return one(func(s string) (string, error) { return typed.Listen(s, f.DefValue) })
	case "multiaddr":
		switch f.Name {
		case "peer":
			return listed(typed.List, typed.PeerListen)
		case "bootstrap", "at":
			return each(typed.JoinAddress)
		}
		return each(typed.PeerAddress)
	case "URL":
		if f.Name == "web-seed" {
			return listed(typed.URLs, one(typed.Folder))
		}
		return listed(typed.URLs, one(typed.URL))
	case "name":
		if f.Name == "registry-host" {
			return each(typed.Host)
		}
	case "registry":
		return each(typed.Site)
	case "range":
		return each(word)
	case "format", "column", "asc|desc", "auto|public|private", "free|limited", "text|json", "debug|info|warn|error", "auto|always|never":
		return one(choice)
	}
	return one(word)
}

// dhtPort is where nodes of BitTorrent's DHT usually listen.
const dhtPort = "6881"

func word(s string) (string, error) { return typed.Word(s), nil }

// choice is one of a few words of ours.
func choice(s string) (string, error) {
	switch s = strings.ToLower(typed.Word(s)); s {
	case "warning":
		return "warn", nil
	case "err":
		return "error", nil
	}
	return s, nil
}

func one(read func(string) (string, error)) reader {
	return func(s string) ([]string, error) {
		v, err := read(s)
		return []string{v}, err
	}
}

// listed reads a list in one value: A,B.
func listed(split func(string) []string, read reader) reader {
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

func each(read func(string) (string, error)) reader { return listed(typed.List, one(read)) }

// meantValue is a flag with one value.
type meantValue struct {
	pflag.Value
	read reader
}

func (*meantValue) asMeant() {}

func (v *meantValue) Set(s string) error {
	all, err := v.read(s)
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

type meantList struct {
	listValue
	read reader
}

func (*meantList) asMeant() {}

func (v *meantList) Set(s string) error {
	all, err := v.read(s)
	for _, one := range all {
		err = errors.Join(err, v.listValue.Set(one))
	}
	return err
}

// Replace sets those of the environment or the configuration file.
func (v *meantList) Replace(list []string) error {
	var all []string
	for _, s := range list {
		some, err := v.read(s)
		if err != nil {
			return err
		}
		all = append(all, some...)
	}
	return v.listValue.Replace(all)
}

// badFlag names the flag alone where the error tells what was typed.
func badFlag(_ *cobra.Command, err error) error {
	var bad *pflag.InvalidValueError
	if errors.As(err, &bad) && errors.Is(err, typed.ErrBadWord) {
		return fmt.Errorf("--%s: %w", bad.GetFlag().Name, bad.Unwrap())
	}
	return err
}

// misread adds to the error of a command line what on it reads like a flag and is none.
func misread(cmd *cobra.Command, args []string, err error) error {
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
