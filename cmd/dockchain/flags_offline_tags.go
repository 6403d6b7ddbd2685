package main

import (
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/typed"
)

// offlineTags is a flag that tells whether trusted people say what tags are, where their registry
// cannot.
type offlineTags bool

func (v *offlineTags) Type() string { return "string" }

func (v *offlineTags) String() string {
	if *v {
		return "trusted"
	}
	return ""
}

func (v *offlineTags) Set(s string) error {
	switch strings.ToLower(typed.Word(s)) {
	case "trusted":
		*v = true
	case "known":
		*v = false
	default:
		return fmt.Errorf("use known or trusted, not %.100q", s)
	}
	return nil
}
