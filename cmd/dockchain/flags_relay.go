package main

import (
	"cmp"
	"math"

	"github.com/dockchains/dockchain/internal/typed"
)

// relayBudget is a size flag like spaceLimit, whose zero value means the default.
type relayBudget int64

func (v *relayBudget) Type() string { return "size" }

func (v *relayBudget) String() string {
	if *v == math.MaxInt64 {
		return "unlimited"
	}
	return (*byteCount)(v).String()
}

func (v *relayBudget) Set(s string) error {
	n, err := typed.Limit(s)
	if err == nil {
		*v = relayBudget(cmp.Or(n, math.MaxInt64))
	}
	return err
}
