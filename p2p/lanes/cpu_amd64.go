package lanes

import "github.com/klauspost/cpuid/v2"

var here = ways{
	pairs:   cpuid.CPU.Supports(cpuid.SHA, cpuid.SSSE3, cpuid.SSE4),
	sixteen: cpuid.CPU.Supports(cpuid.AVX512F, cpuid.AVX512BW),
}

// sixteen256 goes on with SHA-256 of sixteen messages, of which at least one block is there.
// The states are word by word: the first of all messages, then the second.
//
//go:noescape
func sixteen256(states *[8][Width]uint32, messages *[Width]*byte, blocks int)

// sixteen1 does so for SHA-1, whose state has five words.
//
//go:noescape
func sixteen1(states *[8][Width]uint32, messages *[Width]*byte, blocks int)

// pair256 goes on with SHA-256 of two messages, of which at least one block is there.
//
//go:noescape
func pair256(s, t *[8]uint32, a, b *byte, blocks int)
