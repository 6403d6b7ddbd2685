package typed

import (
	"bytes"
	"encoding/binary"
	"errors"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"
)

func wide(s string, order binary.AppendByteOrder) string {
	var b []byte
	for _, u := range utf16.Encode([]rune(s)) {
		b = order.AppendUint16(b, u)
	}
	return string(b)
}

// Saved yields the same text for the encodings and line endings that editors and shells produce.
func TestSaved(t *testing.T) {
	t.Parallel()
	const text = "one 1\n\ntwo “ü”\n"
	crlf := strings.ReplaceAll(text, "\n", "\r\n")
	for name, saved := range map[string]string{
		"as it is":               text,
		"byte-order mark":        "\ufeff" + text,
		"two of them":            "\ufeff\ufeff" + text,
		"UTF-16LE":               wide("\ufeff"+crlf, binary.LittleEndian),
		"UTF-16BE":               wide("\ufeff"+text, binary.BigEndian),
		"UTF-16LE without mark":  wide(text, binary.LittleEndian),
		"UTF-16BE without mark":  wide(crlf, binary.BigEndian),
		"CRLF":                   crlf,
		"CR":                     strings.ReplaceAll(text, "\n", "\r"),
		"CRLF converted twice":   strings.ReplaceAll(text, "\n", "\r\r\n"),
		"no newline at the end":  strings.TrimSuffix(text, "\n"),
		"empty lines around it":  "\n \r\n" + text + "\n\t\n",
		"spaces at line ends":    strings.ReplaceAll(text, "\n", " \t\u00a0\n"),
		"zero-width space after": strings.TrimSuffix(text, "\n") + "\u200b",
		"end of a DOS text":      crlf + "\x1a",
	} {
		if got, err := Saved([]byte(saved)); err != nil || string(got) != text {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	for _, empty := range []string{"", "\n", "\ufeff", " \r\n", "\xff\xfe"} {
		if got, err := Saved([]byte(empty)); err != nil || len(got) != 0 {
			t.Errorf("%q: %q, %v", empty, got, err)
		}
	}
}

func TestOtherEncodings(t *testing.T) {
	t.Parallel()
	for given, want := range map[string]string{
		"# f\xfcr uns\nquorum bob\n":                       "# f\ufffdr uns\nquorum bob\n",
		"a = 1 # f\xfcr uns\n":                             "a = 1 # f\ufffdr uns\n",
		`a = "# f` + "\xfcr\"":                             "line 1 is not in UTF-8",
		"a\nb\xfcro # x\n":                                 "line 2 is not in UTF-8",
		"a\nb\n\x00c\n":                                    "line 3",
		wide("abcdef", binary.LittleEndian) + "\r\n" + "x": "part in another encoding",
		`{\rtf1\ansi a = 1}`:                               "RTF",
		"PK\x03\x04 …":                                     "document",
		"<!DOCTYPE html><html>":                            "web page",
	} {
		got, err := Saved([]byte(given))
		switch {
		case err == nil && string(got) != want:
			t.Errorf("%q: %q", given, got)
		case err != nil && (!errors.Is(err, ErrNotText) || !strings.Contains(err.Error(), want)):
			t.Errorf("%q: %v, want %s", given, err, want)
		}
	}
	if _, err := Read(strings.NewReader("12345"), 4); !errors.Is(err, ErrNotText) || !strings.Contains(err.Error(), "more than 4 bytes") {
		t.Errorf("too long: %v", err)
	}
	if got, err := Read(strings.NewReader("1234"), 4); err != nil || string(got) != "1234\n" {
		t.Errorf("as long as allowed: %q, %v", got, err)
	}
}

// Saved is idempotent on any input that it accepts.
func FuzzSaved(f *testing.F) {
	for _, seed := range []string{"", "a\r\nb", "\ufeffa", "\xff\xfea\x00", "# \xfc", "a\x00b\x00", "\r\r\n\r", "\u200b", "a # '\xff"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		text, err := Read(bytes.NewReader(b), 1<<20)
		if err != nil {
			return
		}
		if !utf8.Valid(text) || strings.ContainsAny(string(text), "\r\x00") {
			t.Errorf("%q became %q", b, text)
		}
		if again, err := Saved(text); err == nil && string(again) != string(text) {
			t.Errorf("%q read again is %q", text, again)
		}
	})
}

// Document treats # as ordinary text, and reports invalid UTF-8 after it.
func TestDocument(t *testing.T) {
	t.Parallel()
	if got, err := Document([]byte("\ufeff# Über  \r\n\r\nx\t\r\n")); got != "# Über  \n\nx\t\n" || err != nil {
		t.Errorf("read as %q (%v)", got, err)
	}
	if got, err := Document([]byte("# \xdcber\n")); !errors.Is(err, ErrNotText) {
		t.Errorf("a heading in another encoding is read as %q (%v)", got, err)
	}
}
