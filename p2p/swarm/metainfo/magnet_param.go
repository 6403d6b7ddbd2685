package metainfo

import (
	"regexp"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// A param is a magnet link parameter with its undecoded value.
type param struct{ key, raw string }

// knownParams lists the keys that count as parameters even without a value.
var knownParams = map[string]bool{
	"xt": true, "dn": true, "xl": true, "tr": true, "ws": true, "as": true, "xs": true, "kt": true, "mt": true, "so": true,
	"x.pe": true, "x.dc": true, "x.author": true,
}

var (
	keyRegexp         = lazyRegexp(`^[a-z][a-z0-9._-]*$`)
	numberedKeyRegexp = lazyRegexp(`\.[0-9]+$`) // xt.1 and x.pe.2 are the same as xt and x.pe
)

// paramsOf splits a query into parameters. A segment that is not a parameter continues the previous value, as in
// "dn=Fish & Chips".
func paramsOf(query string) []param {
	var out []param
	for part := range strings.SplitSeq(query, "&") {
		key, raw, valued := strings.Cut(part, "=")
		name := numberedKeyRegexp().ReplaceAllString(strings.ToLower(stripSpaces(unescape(key))), "")
		oneWord := !strings.Contains(strings.TrimSpace(key), " ")
		switch {
		case knownParams[name], valued && oneWord && keyRegexp().MatchString(name):
			out = append(out, param{name, raw})
		case len(out) > 0 && part != "":
			out[len(out)-1].raw += "&" + part
		}
	}
	return out
}

// valueValidators maps a key to a check of its value, used to find where the last value ends and following text
// begins.
var valueValidators = map[string]func(string) bool{
	"xt": func(s string) bool {
		const btih = "urn:btih:"
		_, err := topicInfohash(s[min(len(s), len(btih)):])
		return err == nil
	},
	"xl":       isDigits,
	"x.pe":     ValidHostPort,
	"x.author": func(s string) bool { return len(s) == authorLength },
}

// maxValue limits the bytes searched for the end of a magnet link's last parameter, which other text may follow. It
// exceeds the length of any value that valueValidators accepts, even if escaped and wrapped.
const maxValue = 1000

// authorLength is the length of an author ID, a base32 CID.
const authorLength = 59

// value returns the decoded value of a magnet link parameter. last is true for the link's final parameter, from which
// any text that follows the link is cut off.
func (p param) value(last bool) string {
	if p.key == "dn" {
		return decodeName(p.raw)
	}
	whole := decodeValue(p.raw)
	if !last {
		return whole
	}
	if accept := valueValidators[p.key]; accept != nil {
		for raw := p.raw[:min(len(p.raw), maxValue)]; raw != ""; raw = raw[:max(0, strings.LastIndexAny(raw, " \n&"))] {
			if v := decodeValue(raw); accept(v) {
				return v
			}
		}
		return whole
	}
	raw, _, _ := strings.Cut(strings.TrimSpace(strings.ReplaceAll(p.raw, " \n", "\n")), " ")
	return decodeValue(raw)
}

// decodeValue strips white space from raw and percent-decodes it.
func decodeValue(raw string) string {
	s := unescape(stripSpaces(raw))
	if !strings.ContainsAny(s, ":/") { // values that need escaping contain ':' or '/', so try double decoding
		s = unescape(s)
	}
	return s
}

// decodeName decodes a display name, treating invalid UTF-8 as Latin-1.
func decodeName(raw string) string {
	s := unescape(strings.ReplaceAll(strings.ReplaceAll(raw, "\n", ""), "+", " "))
	if !utf8.ValidString(s) {
		runes := make([]rune, len(s))
		for i := range len(s) {
			runes[i] = rune(s[i])
		}
		s = string(runes)
	}
	return strings.TrimSpace(strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, s))
}

// lazyRegexp compiles expr on first use, which speeds up commands that parse no magnet link.
func lazyRegexp(expr string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expr) })
}
