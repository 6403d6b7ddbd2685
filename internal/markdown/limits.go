package markdown

import (
	"bytes"
	"strings"

	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/parser"
	"github.com/yuin/goldmark/text"
	"github.com/yuin/goldmark/util"
)

// Crafted input can make goldmark use quadratic time and memory: nested blocks, tables with many columns and short
// rows, or unclosed inline delimiters. The affected parsers are wrapped, and treat the rest as plain text once these
// limits are reached.

const (
	maxBlocks = 10 // nesting depth of quotes and lists
	maxCells  = MaxNodes / 2
	maxMarks  = 6000 // maximum number of inline delimiters, such as * and [, parsed per document
	// maxScanned limits the total bytes that inline parsers may scan for closing delimiters and URLs.
	maxScanned = 64 << 20
)

// sourceOf truncates document to MaxSource bytes, and removes invalid UTF-8 and NUL bytes.
func sourceOf(document string) []byte {
	s := strings.ToValidUTF8(document[:min(len(document), MaxSource)], "")
	return []byte(strings.ReplaceAll(s, "\x00", ""))
}

func parse(source []byte) ast.Node {
	p := parser.NewParser(
		parser.WithBlockParsers(blockParsers()...),
		parser.WithInlineParsers(inlineParsers()...),
		parser.WithParagraphTransformers(append(parser.DefaultParagraphTransformers(),
			util.Prioritized(tableTransformer{extension.NewTableParagraphTransformer()}, 200))...),
		parser.WithASTTransformers(util.Prioritized(extension.NewTableASTTransformer(), 0)),
	)
	return p.Parse(text.NewReader(source))
}

func blockParsers() []util.PrioritizedValue {
	all := parser.DefaultBlockParsers()
	for i, p := range all {
		switch b := p.Value.(parser.BlockParser); b {
		case parser.NewListParser(), parser.NewBlockquoteParser():
			all[i].Value = depthLimitedParser{b}
		}
	}
	return all
}

// depthLimitedParser refuses to open blocks nested deeper than maxBlocks.
type depthLimitedParser struct{ parser.BlockParser }

func (s depthLimitedParser) Open(parent ast.Node, r text.Reader, pc parser.Context) (ast.Node, parser.State) {
	depth := 0
	for n := parent; n != nil; n = n.Parent() {
		if n.Kind() != ast.KindListItem {
			depth++
		}
	}
	if depth > maxBlocks {
		return nil, parser.NoChildren
	}
	return s.BlockParser.Open(parent, r, pc)
}

// addUsage increases a counter that pc keeps for the current document, and returns the new total. on is the counter's
// key, and more is the amount to add.
func addUsage(pc parser.Context, on parser.ContextKey, more int) int {
	n, _ := pc.Get(on).(int)
	n += more
	pc.Set(on, n)
	return n
}

var cellsKey, marksKey, scannedKey = parser.NewContextKey(), parser.NewContextKey(), parser.NewContextKey()

// tableTransformer limits a document's tables to maxCells cells. It counts every row at full width, because goldmark
// pads short rows.
type tableTransformer struct{ parser.ParagraphTransformer }

func (t tableTransformer) Transform(p *ast.Paragraph, r text.Reader, pc parser.Context) {
	columns := 0
	for i := range p.Lines().Len() {
		line := p.Lines().At(i)
		columns = max(columns, bytes.Count(line.Value(r.Source()), []byte("|"))+1)
	}
	if columns > 1 && addUsage(pc, cellsKey, columns*p.Lines().Len()) <= maxCells {
		t.ParagraphTransformer.Transform(p, r, pc)
	}
}

const linkifyPriority = 999 // goldmark priority that identifies the bare-URL parser, which runs after every space

func inlineParsers() []util.PrioritizedValue {
	all := append(parser.DefaultInlineParsers(), util.Prioritized(extension.NewLinkifyParser(), linkifyPriority))
	for i, p := range all {
		in := boundedParser{p.Value.(parser.InlineParser), p.Priority != linkifyPriority}
		if closing, ok := p.Value.(parser.CloseBlocker); ok {
			all[i].Value = boundedClosing{in, closing}
		} else {
			all[i].Value = in
		}
	}
	return all
}

// boundedParser treats inline delimiters as plain text once maxMarks or maxScanned is exceeded.
type boundedParser struct {
	parser.InlineParser
	counts bool // each call counts toward the document's limit of inline delimiters (maxMarks)
}

func (b boundedParser) Parse(parent ast.Node, block text.Reader, pc parser.Context) ast.Node {
	line, _ := block.PeekLine()
	if addUsage(pc, scannedKey, len(line)) > maxScanned || (b.counts && addUsage(pc, marksKey, 1) > maxMarks) {
		return nil
	}
	return b.InlineParser.Parse(parent, block, pc)
}

type boundedClosing struct {
	boundedParser
	parser.CloseBlocker
}
