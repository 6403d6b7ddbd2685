package main

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/author/keeper"
)

// Flag values are parsed leniently and normalized, whether they come from the command line, the environment or the
// configuration file. The flag's type, or the `placeholder` in its usage text, selects the normalizer.

// A normalizer converts user input to a flag's canonical value, or to several values for a list flag.
type normalizer func(typed string) ([]string, error)

// normalizeFlags wraps the flags of cmd and its subcommands so that their input is normalized.
func normalizeFlags(cmd *cobra.Command) {
	for _, flags := range []*pflag.FlagSet{cmd.PersistentFlags(), cmd.Flags()} {
		flags.VisitAll(func(f *pflag.Flag) {
			read := normalizerFor(f)
			if _, done := f.Value.(interface{ selfNormalizing() }); done || read == nil {
				return
			}
			if list, ok := f.Value.(listValue); ok {
				f.Value = &normalizedList{listValue: list, normalize: read}
				return
			}
			f.Value = &normalizedValue{Value: f.Value, normalize: read}
			if f.DefValue == "0s" { // pflag recognizes "0s" as zero only for its own duration type
				f.DefValue = "0"
			}
		})
	}
	for _, c := range cmd.Commands() {
		normalizeFlags(c)
	}
}

// normalizerFor returns the normalizer for f, or nil for free text, paths and flags with their own parser.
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
			if err != nil && plain.Set(typed.Word(s)) == nil { // a keyword such as "off"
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
		case "keeper":
			return eachValue(keeper.NormalizeSetting)
		case "bootstrap", "at":
			return eachValue(typed.JoinAddress)
		}
		return eachValue(typed.PeerAddress)
	case "URL":
		if f.Name == "proxy" {
			break // parsed later, because errors here quote the value with its password
		}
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

// normalizeChoice lower-cases the value of an enumerated flag and maps synonyms, such as "warning" to "warn".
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

// commaSeparated returns a normalizer for a list flag. It calls split to divide input such as "A,B" into elements, and
// read to normalize each.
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

// normalizedValue wraps a single-valued flag and normalizes its input.
type normalizedValue struct {
	pflag.Value
	normalize normalizer
}

func (*normalizedValue) selfNormalizing() {}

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

func (*normalizedList) selfNormalizing() {}

func (v *normalizedList) Set(s string) error {
	all, err := v.normalize(s)
	for _, one := range all {
		err = errors.Join(err, v.listValue.Set(one))
	}
	return err
}

// Replace normalizes list and makes it the flag's value. It is used for the environment and the configuration file.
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

// flagError shortens pflag's invalid-value error to "--name: cause" if the cause already quotes the input.
func flagError(_ *cobra.Command, err error) error {
	var bad *pflag.InvalidValueError
	if errors.As(err, &bad) && errors.Is(err, typed.ErrBadWord) {
		return fmt.Errorf("--%s: %w", bad.GetFlag().Name, bad.Unwrap())
	}
	return err
}

// explainFlagLookalike adds an explanation to err for two common mistakes: a typographic dash instead of --, and
// "--flag false" instead of --flag=false.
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
