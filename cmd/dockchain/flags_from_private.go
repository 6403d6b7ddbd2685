package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"github.com/dockchains/dockchain/internal/typed"
)

// fromPrivateFlag is --from-private[=LAYER,...], which allows publishing layers that came from a private network.
type fromPrivateFlag struct {
	all    bool
	layers []string
}

func (v *fromPrivateFlag) addTo(f *pflag.FlagSet) {
	const usage = "let layers leave a private network: those in --from-private=DIGEST,DIGEST, or else all"
	f.VarPF(v, "from-private", "", usage).NoOptDefVal = "true"
}

// Type makes the help show the flag without a value.
func (*fromPrivateFlag) Type() string { return "bool" }

// selfNormalizing marks the flag as parsing its own input, so that its value is not converted to a boolean.
func (*fromPrivateFlag) selfNormalizing() {}

func (v *fromPrivateFlag) String() string { return strings.Join(v.layers, ",") }

func (v *fromPrivateFlag) Set(s string) error {
	layers := typed.List(s)
	if len(layers) == 0 {
		return errors.New("name a layer by its digest")
	}
	if all, err := typed.Bool(s); err == nil {
		v.all = all
	} else {
		v.layers = append(v.layers, layers...)
	}
	return nil
}

// checkArgs returns an error if the user wrote "--from-private DIGEST" instead of "--from-private=DIGEST". With a
// space, the flag gets no value, which would allow publishing all private layers instead of one.
func (v *fromPrivateFlag) checkArgs(args []string) error {
	for _, arg := range args {
		isHex := len(arg) >= 12 && strings.Trim(arg, "0123456789abcdef,") == ""
		if v.all && (isHex || strings.HasPrefix(arg, "sha256:")) {
			return fmt.Errorf("write --from-private=%s, without a space", arg)
		}
	}
	return nil
}
