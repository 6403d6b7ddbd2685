package authorlog

import (
	"bytes"
	"encoding/base64"
	"regexp"
	"strings"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
)

// MaxProofFile is the maximum size of a proof file in bytes, with allowance for UTF-16.
const MaxProofFile = 2*ledger.MaxLatest + 2

// signaturePrefix matches the em dash and space that start a checkpoint's signature line, also when garbled. The dash
// is the only non-ASCII character in a proof, so a wrong encoding turns it into other characters.
var signaturePrefix = regexp.MustCompile(`(^|\n|\\n)(?:[^\x00-\x7f]{1,12}|-{1,3}|\?{1,3}) `)

// repairProofText undoes the line wrapping and re-encoding that mail clients, Notepad or PowerShell apply to a proof.
// This is safe, because a wrongly repaired proof does not verify.
func repairProofText(b []byte) []byte {
	s := toUTF8(b)
	s = strings.NewReplacer("\r\n", "\n", "\r", "\n", "\ufeff", "", "\u00a0", " ").Replace(s)
	s = signaturePrefix.ReplaceAllString(s, "$1— ")
	if i := strings.Index(s, tlogHeader); i >= 0 && !strings.Contains(s[:i], "{") {
		return []byte(repairLines(s[i:]))
	}
	if from, to := strings.IndexByte(s, '{'), strings.LastIndexByte(s, '}'); from >= 0 && from < to {
		s = s[from : to+1]
	}
	s = lineBreakRegexp.ReplaceAllString(s, "")
	var broken, twice []string // lines are broken at spaces, which only signatures have
	for _, m := range originRegexp.FindAllStringSubmatch(s, -1) {
		broken = append(broken, `\n—`+m[1], `\n— `+m[1]+" ", `\n— `+m[1], `\n— `+m[1]+" ")
		twice = append(twice, m[1]+"  ", m[1]+" ")
	}
	s = strings.NewReplacer(broken...).Replace(s)
	s = strings.NewReplacer(twice...).Replace(s)
	return []byte(s)
}

var (
	// lineBreakRegexp matches a newline and any mail quoting after it.
	lineBreakRegexp = regexp.MustCompile(`\n[> ]*`)
	originRegexp    = regexp.MustCompile(`"checkpoint":"([^"\\]+)\\n`)
)

// toUTF8 decodes text in any Unicode encoding. It falls back to Windows-1252, where only the em dash needs converting.
func toUTF8(b []byte) string {
	if s, err := typed.Decode(b); err == nil {
		return s
	}
	return string(bytes.ReplaceAll(b, []byte{0x97}, []byte("—")))
}

// repairLines rejoins the long lines of a tlog-proof (extra data and signatures) that a mail client or terminal has
// wrapped. It drops any text after the proof.
func repairLines(s string) string {
	var head, text, sigs []string // header and hashes; checkpoint body; signature lines
	for line := range strings.SplitSeq(s, "\n") {
		line = strings.Trim(line, "> ")
		switch signed := len(sigs) > 0; {
		case strings.HasPrefix(line, "—"):
			sigs = append(sigs, line)
		case signed && (line == "" || strings.HasSuffix(sigs[len(sigs)-1], "=")):
			return proofOfLines(head, text, sigs)
		case line == "":
		case signed:
			sigs[len(sigs)-1] += " " + line
		case len(head) == 2 && strings.HasPrefix(head[1], "extra") && !strings.HasPrefix(line, "index "):
			head[1] += " " + line
		case len(text) == 0 && (len(head) < 2 || strings.HasPrefix(line, "index ") || isHash(line)):
			head = append(head, line)
		default:
			text = append(text, line)
		}
	}
	return proofOfLines(head, text, sigs)
}

func isHash(line string) bool {
	b, err := base64.StdEncoding.DecodeString(line)
	return err == nil && len(b) == tlog.HashSize
}

func proofOfLines(head, text, sigs []string) string {
	if len(head) > 1 && strings.HasPrefix(head[1], "extra") {
		head[1] = "extra " + stripSpaces(head[1][len("extra"):])
	}
	if n := len(text) - 2; n > 1 { // the origin was wrapped; the last two lines are size and root
		text = append([]string{strings.Join(text[:n], "")}, text[n:]...)
	}
	for i, sig := range sigs {
		name, raw, _ := strings.Cut(strings.TrimLeft(sig, "— "), " ")
		if whole := name + stripSpaces(raw); len(text) > 0 && strings.HasPrefix(whole, text[0]) {
			name, raw = text[0], whole[len(text[0]):]
		}
		sigs[i] = "— " + name + " " + stripSpaces(raw)
	}
	return strings.Join(head, "\n") + "\n\n" + strings.Join(text, "\n") + "\n\n" + strings.Join(sigs, "\n") + "\n"
}

func stripSpaces(s string) string { return strings.ReplaceAll(s, " ", "") }
