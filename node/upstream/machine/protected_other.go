//go:build !unix

package machine

func isProtected(string) bool { return false }
