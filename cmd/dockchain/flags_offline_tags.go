package main

import (
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/internal/typed"
)

// offlineTags is the value of --offline-tags. If it is true and a registry is unreachable, the node may resolve a tag
// to the digest that people whom the user trusts have reported for it.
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
