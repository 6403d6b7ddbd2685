// Package filetype recognizes files that people get in place of the one they wanted, such as a saved error page or a
// Git LFS pointer (https://github.com/git-lfs/git-lfs/blob/main/docs/spec.md).
package filetype

import (
	"bytes"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// HeadSize is the number of leading bytes that [Detect] examines.
const HeadSize = 512

// A Mistake says what a file is, and how to get the right one.
type Mistake string

func (m Mistake) Error() string { return string(m) }

// The mistakes that [Detect] recognizes.
const (
	LFSPointer  Mistake = "it is a Git LFS pointer: get the file itself with git lfs pull"
	WebPage     Mistake = "it is a web page: download the file again from its direct link"
	RichText    Mistake = "it is an RTF document: save it as plain text"
	ServerError Mistake = "it is an error message from the server: download the file again"
	Zip         Mistake = "it is a zip file: unzip it first, and use its content"
)

// Detect returns the mistake that the start of content shows, or "". A [ServerError] can also be valid JSON, XML or
// prose, so readers of these formats must try to parse the file first.
func Detect(content []byte) Mistake {
	head := content[:min(len(content), HeadSize)]
	if bytes.HasPrefix(head, []byte("PK\x03\x04")) {
		return Zip
	}
	text := fold(head)
	switch {
	case strings.Contains(text, "\x00"): // binary, such as a tar, which starts with any file name
		return ""
	case strings.HasPrefix(text, "versionhttps://git-lfs.github.com/"):
		return LFSPointer
	case strings.HasPrefix(text, `{\rtf`):
		return RichText
	case hasAnyPrefix(skipProlog(text), "<!doctypehtml", "<html", "<head>"):
		return WebPage
	case hasAnyPrefix(skipProlog(text), "<error>", `{"error`, `{"message"`, "notfound", "404:", "404pagenotfound"):
		return ServerError
	}
	return ""
}

// fold returns ASCII text in lower case, without white space or a byte order mark. It also accepts UTF-16, which
// Windows PowerShell writes when output is redirected.
func fold(head []byte) string {
	text, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), head) // head may end within a character
	return strings.ToLower(strings.Join(strings.Fields(string(text)), ""))
}

// skipProlog removes the XML declaration and comments that precede the first element.
func skipProlog(text string) string {
	if strings.HasPrefix(text, "<?xml") {
		_, text, _ = strings.Cut(text, "?>")
	}
	for strings.HasPrefix(text, "<!--") {
		_, text, _ = strings.Cut(text, "-->")
	}
	return text
}

func hasAnyPrefix(s string, prefixes ...string) bool {
	for _, p := range prefixes {
		if strings.HasPrefix(s, p) {
			return true
		}
	}
	return false
}

// Explain returns err, the result of parsing content. If parsing failed and content is a known [Mistake], the error
// gets that message instead, and wraps both.
func Explain(content []byte, err error) error {
	if err == nil {
		return nil
	}
	if m := Detect(content); m != "" {
		return &explainedError{m, err}
	}
	return err
}

type explainedError struct {
	Mistake
	cause error
}

func (e *explainedError) Unwrap() []error { return []error{e.Mistake, e.cause} }
