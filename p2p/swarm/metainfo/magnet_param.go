package metainfo

import (
	"regexp"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// A param is a parameter of a magnet link as it stands there.
type param struct{ key, raw string }

// knownParams are the parameters of magnet links that may stand without a value.
var knownParams = map[string]bool{
	"xt": true, "dn": true, "xl": true, "tr": true, "ws": true, "as": true, "xs": true, "kt": true, "mt": true, "so": true,
	"x.pe": true, "x.dc": true, "x.author": true,
}

var (
	keyRegexp         = lazyRegexp(`^[a-z][a-z0-9._-]*$`)
	numberedKeyRegexp = lazyRegexp(`\.[0-9]+$`) // xt.1 and x.pe.2 are the same as xt and x.pe
)

// paramsOf takes a query apart. What stands between two & and is no parameter belongs to
// the one before: "dn=Fish & Chips".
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

// valueValidators has, by key, what tells a value from one with the words after the link.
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

// maxValue is longer than any value that [accepts] takes, escaped and broken into lines.
const maxValue = 1000

// authorLength is that of an author's id, a CID in base32.
const authorLength = 59

// value reads what a parameter says. last: there may be more text after it.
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

// decodeValue reads a value that has no white space in it.
func decodeValue(raw string) string {
	s := unescape(stripSpaces(raw))
	if !strings.ContainsAny(s, ":/") { // as every value has that is escaped at all: it is so twice
		s = unescape(s)
	}
	return s
}

// decodeName reads a name, which is in Latin-1 when it is not in UTF-8.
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

// lazyRegexp compiles a regular expression when it is first needed: commands that read no magnet
// link start sooner without.
func lazyRegexp(expr string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expr) })
}
