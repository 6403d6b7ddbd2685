package index

import (
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/blevesearch/bleve/v2/analysis"
	"github.com/blevesearch/bleve/v2/analysis/lang/en"
)

// stem returns the term that the English forms of a word share.
func stem(word string) string {
	if len(word) < 3 || !unicode.IsLetter(rune(word[len(word)-1])) {
		return word
	}
	return string(en.NewEnglishStemmerFilter().Filter(analysis.TokenStream{{Term: []byte(word)}})[0].Term)
}

// compound returns words as one, so that "nodejs" equals "Node.js". Numbers stay apart, because 1.7 is not 17.
func compound(words []string) string {
	var joined []byte
	for i, w := range words {
		if i > 0 && unicode.IsDigit(rune(joined[len(joined)-1])) && unicode.IsDigit(rune(w[0])) {
			joined = append(joined, '.')
		}
		joined = append(joined, w...)
	}
	return string(joined)
}

// wordForms returns the terms of a text field: the stems of its words, and of the compounds of those that only
// punctuation separates or that are both capitalized. Each occurs once, so that
// repeating a word cannot raise a release's rank.
func wordForms(text string) string {
	var terms, previous []string
	for token := range strings.FieldsSeq(text) {
		words := splitWords(token)
		for i, w := range words {
			terms = append(terms, stem(w))
			if i > 0 && len(words) > 2 && len(words) <= maxCompound {
				terms = append(terms, stem(compound(words[i-1:i+1])))
			}
		}
		if token[0] < 'A' || token[0] > 'Z' || len(words) > maxCompound {
			previous = nil
		} else {
			terms, previous = append(terms, stem(compound(slices.Concat(previous, words)))), words
		}
		if len(words) > 1 && len(words) <= maxCompound {
			terms = append(terms, stem(compound(words)))
		}
	}
	slices.Sort(terms)
	return joinTerms(slices.Compact(terms)...)
}

// minPart is the least length, in bytes, at which a part of a compound word can be found.
const minPart = 3

// partTerms returns the terms for the parts of the compound words in a name and a text. A name has no capitals that
// would show the parts of openjdk, so all ends of its words count. Names are ASCII.
func partTerms(name, text string) (terms []string) {
	for _, w := range splitWords(name) {
		for i := max(minPrefix, len(w)-maxPrefix); i <= len(w)-minPart; i++ {
			terms = append(terms, wordPrefixMark+w[i:])
		}
	}
	for _, part := range splitWords(joinTerms(mixedCaseParts(text)...)) {
		terms = append(terms, textPartMark+stem(part))
	}
	return terms
}

// mixedCaseParts returns the parts of the words of text that change their case, as OpenJDK and HTTPServer do.
func mixedCaseParts(text string) (parts []string) {
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return !unicode.IsLetter(r) }) {
		letters, start := []rune(word), 0
		for i := 1; i < len(letters); i++ {
			endsAcronym := i+2 < len(letters) && unicode.IsLower(letters[i+1]) // unlike the plural in GPUs
			if unicode.IsUpper(letters[i]) && (unicode.IsLower(letters[i-1]) || endsAcronym) {
				parts, start = append(parts, string(letters[start:i])), i
			}
		}
		if start > 0 {
			parts = append(parts, string(letters[start:]))
		}
	}
	return slices.DeleteFunc(parts, func(part string) bool { return len(part) < minPart })
}

// maxCompound limits the words of a compound. Longer tokens are URLs, or sentences in a script without spaces.
const maxCompound = 4

var stopWords = sync.OnceValue(func() analysis.TokenMap {
	words := analysis.NewTokenMap()
	_ = words.LoadBytes(en.EnglishStopWords) // reading from memory cannot fail
	return words
})

// queryTokens returns the words of each space-separated part of text. It drops words such as "for" and "the", unless
// there are no others.
func queryTokens(text string) (tokens [][]string) {
	var dropped [][]string
	for token := range strings.FieldsSeq(text) {
		switch words := splitWords(token); {
		case len(words) == 1 && stopWords()[words[0]]:
			dropped = append(dropped, words)
		case len(words) > 0:
			tokens = append(tokens, words)
		}
	}
	if len(tokens) == 0 {
		return dropped
	}
	return tokens
}

// Two names are nearly equal if one adds at most maxEnding bytes to the other, which has at least minFuzzyLen.
const maxEnding = 2

// withoutEndings returns the shorter names that nearly equal name.
func withoutEndings(name string) (shorter []string) {
	for n := max(len(name)-maxEnding, minFuzzyLen); n < len(name); n++ {
		shorter = append(shorter, name[:n])
	}
	return shorter
}
