package lanes

import "github.com/klauspost/cpuid/v2"

var cpu = cpuFeatures{
	pairs:   cpuid.CPU.Supports(cpuid.SHA, cpuid.SSSE3, cpuid.SSE4),
	sixteen: cpuid.CPU.Supports(cpuid.AVX512F, cpuid.AVX512BW),
}

// sixteen256 advances sixteen SHA-256 states by blocks (at least 1) blocks of their messages. states[j][i] is word j
// of the state of message i.
//
//go:noescape
func sixteen256(states *[8][Width]uint32, messages *[Width]*byte, blocks int)

// sixteen1 is sixteen256 for SHA-1, whose state has five words.
//
//go:noescape
func sixteen1(states *[8][Width]uint32, messages *[Width]*byte, blocks int)

// pair256 advances the SHA-256 states s and t by blocks (at least 1) blocks of messages a and b.
//
//go:noescape
func pair256(s, t *[8]uint32, a, b *byte, blocks int)
