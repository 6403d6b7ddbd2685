package main

import (
	"slices"

	"github.com/dockchains/dockchain/node/image"
)

// platformFlag is a --platform that takes one platform, and notices if it gets several.
type platformFlag struct {
	value string   // the last one
	all   []string // normalized, without empty and repeated ones
}

func (*platformFlag) Type() string     { return "string" }
func (v *platformFlag) String() string { return v.value }

func (v *platformFlag) Set(s string) error {
	v.value = s
	if p, err := image.ParsePlatform(s); err == nil {
		s = image.FormatPlatform(p)
	}
	if s != "" && !slices.Contains(v.all, s) {
		v.all = append(v.all, s)
	}
	return nil
}

// dropsSome reports whether the last platform has replaced another.
func (v *platformFlag) dropsSome() bool { return v.value != "" && len(v.all) > 1 }

func (g *global) warnDroppedPlatforms(v platformFlag) {
	if v.dropsSome() {
		g.warn("--platform takes one platform, so only the last applies: %s", v.value)
	}
}
