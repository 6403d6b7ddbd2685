package lanes

import "github.com/klauspost/cpuid/v2"

var cpu = cpuFeatures{
	pairs:   cpuid.CPU.Supports(cpuid.SHA, cpuid.SSSE3, cpuid.SSE4),
	sixteen: cpuid.CPU.Supports(cpuid.AVX512F, cpuid.AVX512BW),
}

// sixteen256 runs SHA-256 on sixteen messages in parallel, updating states. blocks is the number of 64-byte blocks to
// hash from each message, and must be at least 1. states[j][i] is word j of the state of message i.
//
//go:noescape
func sixteen256(states *[8][Width]uint32, messages *[Width]*byte, blocks int)

// sixteen1 is sixteen256 for SHA-1, whose state has five words.
//
//go:noescape
func sixteen1(states *[8][Width]uint32, messages *[Width]*byte, blocks int)

// pair256 runs SHA-256 on the messages a and b in parallel, updating their states s and t. blocks is the number of
// 64-byte blocks to hash from each message, and must be at least 1.
//
//go:noescape
func pair256(s, t *[8]uint32, a, b *byte, blocks int)
