//go:build !unix

package main

func belongsToAnother(string) bool { return false }

func becomeOwner(string) error { return nil }

func actAsOwner(string) (resume func() error, _ error) { return func() error { return nil }, nil }
