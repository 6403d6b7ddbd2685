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
		"CRLF":                   crlf,
		"CR":                     strings.ReplaceAll(text, "\n", "\r"),
		"no newline at the end":  strings.TrimSuffix(text, "\n"),
		"empty lines around it":  "\n \r\n" + text + "\n\t\n",
		"spaces at line ends":    strings.ReplaceAll(text, "\n", " \t\u00a0\n"),
		"zero-width space after": strings.TrimSuffix(text, "\n") + "\u200b",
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

// Other encodings are refused, also in comments, so that nothing is garbled.
func TestOtherEncodings(t *testing.T) {
	t.Parallel()
	utf16LE := wide("\ufeffa\nb", binary.LittleEndian)
	for given, want := range map[string]string{
		"a = 1 # f\xfcr uns\n":           "line 1 is not in UTF-8; save the file as UTF-8",
		"a\r\nb\xfcro\r\n":               "line 2 is not in UTF-8",
		"\ufeffa\nb\xfcro\n":             "line 2 is not in UTF-8",
		"\xfc":                           "line 1 is not in UTF-8",
		"a\nb\n\x00c\n":                  "line 3 is not in UTF-8",
		wide("a\n", binary.LittleEndian): "line 1 is not in UTF-8",
		wide("a\n", binary.BigEndian):    "line 1 is not in UTF-8",
		utf16LE + "x":                    "line 2 is not in UTF-8",
		utf16LE + "\x00\xd8c\x00":        "line 2 is not in UTF-8", // half of a surrogate pair
		utf16LE + "\x00\xd8":             "line 2 is not in UTF-8",
		utf16LE + "\x00\xdc":             "line 2 is not in UTF-8",
		"\xff\xfe\x00\x00a\x00\x00\x00":  "line 1 is not in UTF-8", // UTF-32
		"PK\x03\x04\x14\x00":             "line 1 is not in UTF-8",
		`{\rtf1\ansi a = 1}`:             "RTF",
		"<!DOCTYPE html><html>":          "web page",
	} {
		if got, err := Decode([]byte(given)); !errors.Is(err, ErrNotText) || !strings.Contains(err.Error(), want) {
			t.Errorf("Decode(%q) = %q, %v; want the error %q", given, got, err, want)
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

// Decode keeps white space, and a replacement character that the file really has.
func TestDecode(t *testing.T) {
	t.Parallel()
	for given, want := range map[string]string{
		"\ufeff# Über  \r\n\r\n\ufffd\t\r\n":  "# Über  \n\n\ufffd\t\n",
		wide("\ufeff🙂\r\n", binary.BigEndian): "🙂\n",
	} {
		if got, err := Decode([]byte(given)); got != want || err != nil {
			t.Errorf("Decode(%q) = %q, %v; want %q", given, got, err, want)
		}
	}
}
