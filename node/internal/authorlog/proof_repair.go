package authorlog

import (
	"bytes"
	"encoding/base64"
	"regexp"
	"strings"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/typed"
)

// MaxProofFile bounds a file with a proof in bytes: it may be in UTF-16.
const MaxProofFile = 2*ledger.MaxLatest + 2

// signaturePrefix is what stands before each signature of a checkpoint, at the beginning of a line:
// an em dash and a space. It is the one character of a proof that is not in ASCII, and
// becomes another one, or several, where a program takes the text for another encoding.
var signaturePrefix = regexp.MustCompile(`(^|\n|\\n)(?:[^\x00-\x7f]{1,12}|-{1,3}|\?{1,3}) `)

// repairProofText gives the text of a proof as it was before a mail broke its lines, Notepad
// saved it, or PowerShell wrote it to a file. What it restores wrongly does not verify.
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
	// lineBreakRegexp is one, with what a reply puts before the next line.
	lineBreakRegexp = regexp.MustCompile(`\n[> ]*`)
	originRegexp    = regexp.MustCompile(`"checkpoint":"([^"\\]+)\\n`)
)

// toUTF8 reads text in any encoding of Unicode, or else in Windows-1252, of which proofs
// have the em dash only.
func toUTF8(b []byte) string {
	if s, err := typed.Decode(b); err == nil {
		return s
	}
	return string(bytes.ReplaceAll(b, []byte{0x97}, []byte("—")))
}

// repairLines gives a tlog-proof its lines back: the extra data and the signatures are
// long ones, which mails and terminals break. Other text may come after it.
func repairLines(s string) string {
	var head, text, sigs []string // up to the hashes, the checkpoint without its signatures, and these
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
	if n := len(text) - 2; n > 1 { // the origin is broken: size and root are short, and nothing else is there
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
