package metainfo

import (
	"encoding/hex"
	"html"
	"io"
	"mime/quotedprintable"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Users paste links from mail, chats, web pages and terminals, which add quotes, line breaks and escapes. This file
// removes those. [Magnet.String] never emits the characters that are stripped here.

// closerOf maps an opening quote or bracket to the characters that close it.
var closerOf = map[rune]string{
	'"': `"`, '\'': "'", '`': "`", '<': ">", '>': "<", '(': ")", '[': "]", '{': "}",
	'“': "”“", '„': "“”", '‘': "’‘", '‚': "‘’", '«': "»", '»': "«", '‹': "›", '›': "‹", '「': "」",
}

// openerOf maps a closing bracket to its opening bracket.
var openerOf = map[rune]rune{')': '(', ']': '[', '}': '{', '>': '<'}

const (
	surroundingChars = "\"'`<>()[]{}“”„‘’‚«»‹›「」*|" // stripped from both ends of a link
	trailingChars    = ".,;!?…\"'`>”“’‘»«›‹」*|\\"   // stripped from the end of an unquoted link
)

var (
	// schemeRegexp matches the start of a magnet link, but not an image reference such as me/magnet:1.0.
	schemeRegexp = lazyRegexp(`(?i)magnet:[\s/\\]*\?`)
	// escapedSchemeRegexp matches the start of a magnet link that is percent-encoded inside another URL.
	escapedSchemeRegexp = lazyRegexp(`(?i)magnet%(?:25)*3a`)
	escapedAmpRegexp    = lazyRegexp(`^(?i:xt=urn(?::|%3a)btih(?::|%3a)[0-9a-z]+%26)`)
	queryMarkRegexp     = lazyRegexp(`^(?i:[\s/?]|%3f)*`)
	jsonEscapeRegexp    = lazyRegexp(`\\u00[2-7][0-9a-fA-F]`)
	entityRegexp        = lazyRegexp(`&(?:#[0-9]{1,7}|#[xX][0-9a-fA-F]{1,6}|[a-zA-Z][a-zA-Z0-9]{1,10});`)
	// bareHashRegexp matches a bare infohash, even if its length is slightly off.
	bareHashRegexp = lazyRegexp(`^(?i:(?:(?:xt=)?urn:)?btih:[0-9a-z]*|[0-9a-f]{36,44})$|^[A-Z2-7]{32}$`)
)

// IsMagnet reports whether s looks like a magnet link or bare infohash, valid or not, and so should go to
// [ParseMagnet].
func IsMagnet(s string) bool { return (len(s) <= maxMagnet && len(findLinks(s)) > 0) || hasScheme(s) }

func hasScheme(s string) bool {
	const magnet = "magnet:"
	return len(s) >= len(magnet) && strings.EqualFold(s[:len(magnet)], magnet)
}

// findLinks extracts the magnet links from a text.
func findLinks(s string) []string {
	s = stripInvisible(s)
	if strings.Contains(strings.ToLower(s), "xt=3durn") { // quoted-printable mail source
		if b, err := io.ReadAll(quotedprintable.NewReader(strings.NewReader(s))); err == nil {
			s = string(b)
		}
	}
	s = jsonEscapeRegexp().ReplaceAllStringFunc(s, func(s string) string { return unescape("%" + s[len(`\u00`):]) })
	for range 3 { // entities may be nested, as in &amp;amp;
		s = entityRegexp().ReplaceAllStringFunc(s, html.UnescapeString)
	}
	if links := cutLinks(s, schemeRegexp().FindAllStringIndex(s, -1)); len(links) > 0 {
		return links
	}
	if at := escapedSchemeRegexp().FindStringIndex(s); at != nil {
		link, _, _ := strings.Cut(s[at[0]:], "&")
		for range 3 {
			if link = unescape(link); schemeRegexp().MatchString(link) {
				return cutLinks(link, [][]int{{0, 0}})
			}
		}
	}
	core := strings.TrimFunc(s, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(surroundingChars, r) })
	switch lower := strings.ToLower(core); {
	case strings.HasPrefix(lower, "magnet:"), strings.HasPrefix(lower, "?xt="), strings.HasPrefix(lower, "xt="):
		return []string{strings.TrimRight(core, trailingChars)}
	}
	if hash := strings.TrimRight(stripSpaces(core), trailingChars); bareHashRegexp().MatchString(hash) {
		return []string{"xt=urn:btih:" + hash[strings.LastIndexByte(hash, ':')+1:]}
	}
	return nil
}

// stripInvisible removes control and zero-width characters and normalizes white space to ' ' or '\n'.
func stripInvisible(s string) string {
	s = strings.ReplaceAll(s, "\r\n", "\n")
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\n', r == '\r', r == '\u2028', r == '\u2029':
			return '\n'
		case unicode.IsSpace(r):
			return ' '
		case unicode.Is(unicode.Cf, r), unicode.IsControl(r):
			return -1
		}
		return r
	}, s)
}

// cutLinks returns the links that start at the given match positions in s, without trailing text.
func cutLinks(s string, begins [][]int) []string {
	var links []string
	for i, at := range begins {
		end := len(s)
		if i+1 < len(begins) {
			end = begins[i+1][0]
		}
		before := strings.TrimRight(s[:at[0]], " \n")
		opener, width := utf8.DecodeLastRuneInString(before)
		alone := len(begins) == 1 && strings.TrimSpace(before[:len(before)-width]) == ""
		links = append(links, trimTrailing(s[at[0]:end], opener, alone))
	}
	return links
}

// trimTrailing removes text and punctuation after a link. opener is the character before the link, and alone is true
// if nothing precedes opener.
func trimTrailing(link string, opener rune, alone bool) string {
	closers := closerOf[opener]
	if trimmed := strings.TrimRight(link, " \n.,;"); alone && closers != "" {
		if r, n := utf8.DecodeLastRuneInString(trimmed); strings.ContainsRune(closers, r) {
			return trimmed[:len(trimmed)-n]
		}
	}
	depth := 0
	for i, r := range link {
		switch {
		case r == opener && !strings.ContainsRune(closers, r):
			depth++
		case closers != "" && strings.ContainsRune(closers, r):
			if depth--; depth < 0 {
				return link[:i]
			}
		}
	}
	for {
		link = strings.TrimRight(link, " \n")
		r, n := utf8.DecodeLastRuneInString(link)
		open, pair := openerOf[r]
		if n == 0 || (!strings.ContainsRune(trailingChars+"([{<", r) && !(pair && strings.Count(link, string(open)) < strings.Count(link, string(r)))) {
			return link
		}
		link = link[:len(link)-n]
	}
}

var (
	shellEscapeRegexp = lazyRegexp(`\\([^0-9A-Za-z])|\^([&\n])`)
	lineBreakRegexp   = lazyRegexp(`( ?) *\n[ >|]*`)
	blankLinesRegexp  = lazyRegexp(`\n+&`)
)

// joinLines removes shell escapes and mail quoting from a wrapped link and drops following prose. It keeps each '\n',
// so that the parser can still cut off trailing text.
func joinLines(link string) string {
	link = shellEscapeRegexp().ReplaceAllString(link, "$1$2")
	link = lineBreakRegexp().ReplaceAllString(link, "$1\n")
	lines := strings.Split(blankLinesRegexp().ReplaceAllString(link, "\n&"), "\n")
	for i, line := range lines[1:] {
		text := strings.TrimSpace(line)
		if text == "" || (strings.Contains(text, " ") && !strings.ContainsAny(text, "&=")) { // a paragraph, or a sentence
			return strings.Join(lines[:i+1], "\n")
		}
	}
	return strings.Join(lines, "\n")
}

// stripSpaces leaves out white space.
func stripSpaces(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) {
			return -1
		}
		return r
	}, s)
}

// unescape decodes percent-encoding and leaves invalid escapes unchanged.
func unescape(s string) string {
	if !strings.Contains(s, "%") {
		return s
	}
	var b strings.Builder
	for i := 0; i < len(s); i++ {
		if s[i] == '%' && i+2 < len(s) {
			if c, err := hex.DecodeString(s[i+1 : i+3]); err == nil {
				b.Write(c)
				i += 2
				continue
			}
		}
		b.WriteByte(s[i])
	}
	return b.String()
}
