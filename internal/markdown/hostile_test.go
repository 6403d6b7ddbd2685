package markdown

import (
	"strings"
	"testing"
)

func fill(s string) string { return strings.Repeat(s, MaxSource/len(s)) }

func halves(a, b string) string {
	n := MaxSource / (len(a) + len(b))
	return strings.Repeat(a, n) + strings.Repeat(b, n)
}

func fingers() string {
	var b strings.Builder
	for i := 1; b.Len() < MaxSource-500; i++ {
		b.WriteString("e" + strings.Repeat("`", i))
	}
	return b.String()
}

// hostile are documents for which simple readers take minutes, or all memory.
var hostile = map[string]string{
	"quotes":            fill(">"),
	"quotes by line":    strings.Repeat(strings.Repeat(">", 250)+"a\n", 250),
	"quotes then blank": strings.Repeat(">", MaxSource/2) + fill("\n"),
	"lists":             strings.Repeat("- ", MaxSource/4) + "x" + fill("\n"),
	"lists by line":     fill("- - - - - - - a\n"),
	"numbered lists":    strings.Repeat("1. ", MaxSource/6) + "x" + fill("\n"),
	"indented lists": func() string {
		var b strings.Builder
		for i := 0; b.Len() < MaxSource; i++ {
			b.WriteString(strings.Repeat("  ", i) + "- a\n")
		}
		return b.String()
	}(),
	"table":            strings.Repeat("|a", 8000) + "\n" + strings.Repeat("|-", 8000) + "\n" + fill("|\n"),
	"tables":           fill(strings.Repeat("|a", 100) + "\n" + strings.Repeat("|-", 100) + "\n" + strings.Repeat("|\n", 100) + "\n"),
	"table code":       "|a|\n|-|\n" + fill("`\\|`"),
	"table codes":      "|a|\n|-|\n" + fill("|`\\|`\n"),
	"emphasis":         halves("*a **a ", "b** b* "),
	"emphasis closers": fill("a_ "),
	"emphasis openers": fill("_a "),
	"mismatch":         fill("*a_ "),
	"mismatch halves":  halves("*a ", "a_ "),
	"mismatch 3":       "a" + fill("**b") + fill("c* "),
	"stars":            fill("*"),
	"a stars":          fill("a***"),
	"underscores":      fill("_a"),
	"brackets":         fill("["),
	"closed brackets":  halves("[", "]"),
	"nested brackets":  halves("[a", "](b)"),
	"open links":       fill("[a]("),
	"open links 2":     fill("[a](<b"),
	"open pictures":    fill("![a]("),
	"open pictures 2":  fill("![["),
	"many links":       fill("[a](http://b) "),
	"link closers":     fill("a]"),
	"link titles":      fill("[a](b \""),
	"references":       "[a]: http://e.org/" + strings.Repeat("b", MaxSource/2) + "\n\n" + fill("[a]"),
	"references 2":     "[a]: http://e.org/" + strings.Repeat("b", 1800) + "\n\n" + fill("[a]"),
	"reference defs":   fill("[a]: u\n"),
	"reference defs 2": fill("[a]:\n"),
	"reference labels": fill("[a\\]"),
	"backticks":        fingers(),
	"backticks 2":      fill("`a``"),
	"html":             fill("<a "),
	"html 2":           fill("<a b='"),
	"html 3":           fill("<"),
	"comments":         fill("a<!--"),
	"declarations":     fill("a<!A "),
	"instructions":     fill("a<?"),
	"cdata":            fill("a<![CDATA["),
	"html blocks":      fill("<div>\n\n"),
	"mail":             fill("_a"),
	"mail 2":           fill(" a@"),
	"mail 3":           fill("a@a.a_"),
	"mail 4":           "_" + fill("a.b_"),
	"web":              fill(" http://"),
	"web 2":            fill(" www."),
	"web 3":            fill("(http://a.b"),
	"web 4":            " http://a.b/" + fill(")"),
	"web 5":            " http://a.b/" + fill("&a;"),
	"entities":         fill("&#1;"),
	"entities 2":       fill("&"),
	"entities 3":       fill("&a"),
	"escapes":          fill("\\"),
	"lines":            fill("a\n"),
	"setext":           fill("a\n=\n"),
	"setext 2":         fill("a\n") + "=",
	"breaks":           fill("a\\\n"),
	"blank":            fill(" "),
	"tabs":             fill("\t"),
	"tab lists":        fill("-\t"),
	"fences":           fill("```\n"),
	"fence":            fill("~~~ a\n> "),
	"rules":            fill("---\n"),
	"rules 2":          fill("* * "),
	"headings":         fill("# #"),
	"zeros":            fill("\x00"),
	"marks by line":    fill("*a_ *a_\n"),
	"links by line":    halves("[a\n", "a]\n"),
}

// Hostile documents parse quickly into small trees.
func TestHostile(t *testing.T) {
	t.Parallel()
	for name, document := range hostile {
		check(t, name, document)
	}
}
