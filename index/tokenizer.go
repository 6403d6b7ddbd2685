package index

import (
	"bytes"
	"sync"

	"github.com/blevesearch/bleve/v2/analysis"
	"github.com/blevesearch/bleve/v2/registry"
)

// spaceTokenizer splits text at spaces. Bleve's own tokenizer allocates 1,024 tokens per call, which took a fifth of
// the indexing time.
type spaceTokenizer struct{}

const spaceTokenizerName = "dockchain-spaces"

// registerTokenizer registers spaceTokenizer once, because Bleve looks tokenizers up by name.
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
