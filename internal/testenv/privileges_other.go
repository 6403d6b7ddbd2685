//go:build !linux

package testenv

import "testing"

// Unprivileged calls f. Only Linux can drop root's privileges for one thread.
func Unprivileged(_ testing.TB, f func()) { f() }
