//go:build !unix

package main

func belongsToAnother(string) bool { return false }

func becomeOwner(string) error { return nil }
