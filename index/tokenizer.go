package index

import (
	"bytes"
	"sync"

	"github.com/blevesearch/bleve/v2/analysis"
	"github.com/blevesearch/bleve/v2/registry"
)

// spaceTokenizer takes a text apart at its spaces. The tokenizer of Bleve that does so makes room for
// 1,024 words each time, which is a fifth of what folding costs.
type spaceTokenizer struct{}

const spaceTokenizerName = "dockchain-spaces"

// registerTokenizer tells Bleve of it, which finds tokenizers by their names alone.
var registerTokenizer = sync.OnceValue(func() error {
	return registry.RegisterTokenizer(spaceTokenizerName, func(map[string]any, *registry.Cache) (analysis.Tokenizer, error) {
		return spaceTokenizer{}, nil
	})
})

// Tokenize implements analysis.Tokenizer.
func (spaceTokenizer) Tokenize(text []byte) analysis.TokenStream {
	tokens := make([]analysis.Token, bytes.Count(text, []byte(" "))+1)
	all, at := make(analysis.TokenStream, 0, len(tokens)), 0
	for word := range bytes.SplitSeq(text, []byte(" ")) {
		if len(word) > 0 {
			t := &tokens[len(all)]
			*t = analysis.Token{Term: word, Start: at, End: at + len(word), Position: len(all) + 1}
			all = append(all, t)
		}
		at += len(word) + 1
	}
	return all
}
