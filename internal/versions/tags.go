// Package versions reads image tags as versions, for search. Tags are not semantic versions: they have any number of
// components, and a suffix such as "-alpine" names a variant, not a prerelease.
//
// A line is a shortened version: 17.6-alpine belongs to the lines 17, 17.6, 17-alpine and 17.6-alpine.
package versions

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"unicode"
)

type kind int

// The kinds of tags, from the least to the most representative of a repository.
const (
	attachment kind = iota // such as cosign's sha256-….sig
	other                  // branches, code names, dates and commits
	prerelease
	stable
	latest
)

// maxMajorDigits separates versions from dates and commits.
const maxMajorDigits = 5

const digits = "0123456789"

var prereleaseWords = []string{"alpha", "beta", "rc", "pre", "preview", "dev", "nightly", "snapshot", "canary", "ea"}

type version struct {
	kind            kind
	numbers, suffix string // such as "17.6" and "-alpine"
}

func parse(tag string) version {
	switch {
	case tag == "latest":
		return version{kind: latest}
	case tag == "stable":
		return version{kind: stable}
	case strings.HasPrefix(tag, "sha256-"):
		return version{kind: attachment}
	}
	tag = Line(tag)
	numbers := strings.TrimRight(tag[:len(tag)-len(strings.TrimLeft(tag, digits+"."))], ".")
	suffix := tag[len(numbers):]
	major, _, hasMinor := strings.Cut(numbers, ".")
	isCommit := !hasMinor && suffix != "" && strings.Trim(tag[:min(len(tag), 7)], digits+"abcdef") == ""
	switch {
	case major == "", len(major) > maxMajorDigits, isCommit:
		return version{kind: other}
	case isPrerelease(suffix):
		return version{prerelease, numbers, suffix}
	}
	return version{stable, numbers, suffix}
}

func isPrerelease(suffix string) bool {
	if len(suffix) > 1 && (suffix[0] == 'a' || suffix[0] == 'b') && unicode.IsDigit(rune(suffix[1])) { // PEP 440
		return true
	}
	for word := range strings.FieldsFuncSeq(strings.ToLower(suffix), func(r rune) bool { return !unicode.IsLetter(r) }) {
		if slices.Contains(prereleaseWords, word) {
			return true
		}
	}
	return false
}

// Compare returns a positive number if a represents its repository better than b, and a negative one if b does. The
// best tag is latest, then the highest stable version, plain before its variants, then the highest prerelease.
// Variants of one version are equal, and so are tags that are not versions.
func Compare(a, b string) int {
	var v, w [32]byte
	return bytes.Compare(AppendKey(v[:0], a), AppendKey(w[:0], b))
}

// AppendKey appends a sort key for tag to key. The byte order of such keys is that of [Compare].
func AppendKey(key []byte, tag string) []byte {
	v := parse(tag)
	key = append(key, byte(v.kind))
	for rest := v.numbers; rest != ""; {
		var number string
		number, rest, _ = strings.Cut(rest, ".")
		number = strings.TrimLeft(number, "0")
		key = append(append(key, byte(len(number)+1)), number...) // a tag has at most 128 bytes
	}
	if v.suffix == "" {
		return append(key, 0, 1)
	}
	return append(key, 0, 0)
}

// Line returns the line that tag names, spelled as by [Lines].
func Line(tag string) string { return strings.TrimPrefix(tag, "v") }

// maxComponents limits the numbers in a line.
const maxComponents = 4

// Lines returns the lines that tag belongs to. A tag that is not a version has none.
func Lines(tag string) (lines []string) {
	v := parse(tag)
	if v.numbers == "" {
		return nil
	}
	numbers := strings.Split(v.numbers, ".")
	for i := range min(len(numbers), maxComponents) {
		line := strings.Join(numbers[:i+1], ".")
		lines = append(lines, line)
		if v.suffix != "" {
			lines = append(lines, line+v.suffix)
		}
	}
	return lines
}

// CompareNames orders image names for a list: by repository, and then the best tag first. See [Compare].
func CompareNames(a, b string) int {
	i, j := strings.LastIndexByte(a, ':')+1, strings.LastIndexByte(b, ':')+1
	return cmp.Or(strings.Compare(a[:i], b[:j]), Compare(b[j:], a[i:]), strings.Compare(a, b))
}
