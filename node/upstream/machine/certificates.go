package machine

import (
	"encoding/pem"
	"io"
	"os"
	"slices"
)

// maxCAFile limits the size of a CA file, in bytes. A system's whole bundle has a quarter of that.
const maxCAFile = 1 << 20

// readCertificates returns the certificates in a PEM file, each as PEM. ok is false if the file is unreadable.
func readCertificates(file string) (certs []string, ok bool) {
	f, err := os.Open(file)
	if err != nil {
		return nil, false
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxCAFile+1))
	if err != nil || len(text) > maxCAFile {
		return nil, false
	}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			certs = append(certs, string(pem.EncodeToMemory(&pem.Block{Type: block.Type, Bytes: block.Bytes})))
		}
	}
	return certs, true
}

// copiesAmong returns those certificates of the files copied that are also in held.
func copiesAmong(copied, held []string) (certs []string) {
	for _, file := range copied {
		if !isProtected(file) {
			continue
		}
		all, _ := readCertificates(file) // an unreadable copy gives no trust
		certs = append(certs, slices.DeleteFunc(all, func(cert string) bool { return !slices.Contains(held, cert) })...)
	}
	return certs
}
