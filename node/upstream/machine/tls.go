package machine

import (
	"fmt"
	"os"
	"slices"
	"strings"
)

// TLS holds the TLS settings for one host.
type TLS struct {
	CAs        []string // PEM files with additional CAs
	CopiedCAs  []string // further CAs, each as PEM text
	Clients    []KeyPair
	SkipVerify bool
}

// A KeyPair names the PEM files of a client certificate and its key, which may be the same file.
type KeyPair struct{ Cert, Key string }

// Version returns a string that changes when the settings do, or when one of their files is rewritten.
func (t TLS) Version() string {
	files := slices.Clone(t.CAs)
	for _, pair := range t.Clients {
		files = append(files, pair.Cert, pair.Key)
	}
	var b strings.Builder
	fmt.Fprintln(&b, t)
	for _, file := range files {
		if info, err := os.Stat(file); err == nil {
			fmt.Fprintln(&b, info.Size(), info.ModTime().UnixNano())
		}
	}
	return b.String()
}
