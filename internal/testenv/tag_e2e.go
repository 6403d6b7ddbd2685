//go:build e2e

package testenv

// E2E reports whether the tests were built with the tag e2e.
const E2E = true
