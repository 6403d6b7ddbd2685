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

// The parser of goldmark takes time and memory in the square of a document's length where
// somebody means it to: for blocks in blocks, for tables with many columns and short rows,
// for marks that are opened and never closed. What does so is wrapped here, and takes the rest
// of a document as text when it has done enough.

const (
	maxBlocks = 10 // quotes and lists in each other
	maxCells  = MaxNodes / 2
	maxMarks  = 6000 // that may begin or end something within a paragraph
	// maxScanned bounds the bytes that lie before those who look for an end or an address.
	maxScanned = 64 << 20
)

// sourceOf is the text that is read: no more than MaxSource, in UTF-8 and without zeros.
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

// depthLimitedParser opens no block too deep in others.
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

// addUsage counts in one document what a bound is for.
func addUsage(pc parser.Context, on parser.ContextKey, more int) int {
	n, _ := pc.Get(on).(int)
	n += more
	pc.Set(on, n)
	return n
}

var cellsKey, marksKey, scannedKey = parser.NewContextKey(), parser.NewContextKey(), parser.NewContextKey()

// tableTransformer makes tables of at most maxCells. Each row is filled up to the columns of the head.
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

const linkifyPriority = 999 // the priority of those who look for them, after each space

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

// boundedParser sees a mark as text when there were too many, or too much text was after them.
type boundedParser struct {
	parser.InlineParser
	counts bool // its marks are counted
}

func (b boundedParser) Parse(parent ast.Node, block text.Reader, pc parser.Context) ast.Node {
	line, _ := block.PeekLine()
	if addUsage(pc, scannedKey, len(line)) > maxScanned || b.counts && addUsage(pc, marksKey, 1) > maxMarks {
		return nil
	}
	return b.InlineParser.Parse(parent, block, pc)
}

type boundedClosing struct {
	boundedParser
	parser.CloseBlocker
}
