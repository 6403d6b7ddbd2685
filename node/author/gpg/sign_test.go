package gpg

import (
	"strings"
	"testing"
)

func FuzzReadStatus(f *testing.F) {
	f.Add("[GNUPG:] SIG_CREATED D 22 10 00 1700000000 4C7F5D2BD6270D7298715D5C722EB64210F04B56\n")
	f.Add("[GNUPG:] INV_SGNR 9 nobody\n[GNUPG:] FAILURE sign 17\n")
	f.Add("[GNUPG:] FAILURE sign 99999999999999999999\n")
	f.Fuzz(func(t *testing.T, text string) {
		s := readStatus(strings.NewReader(text))
		if err := s.explain("words"); err == nil {
			t.Error("no error")
		}
		_, _ = Read([]byte(text))
	})
}
