//go:build !unix

package persistence

func own(string, string) error { return nil }

func foreign(string) bool { return false }
