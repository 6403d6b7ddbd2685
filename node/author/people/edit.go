package people

import (
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/internal/typed"
)

// section is the text of a [[person]] or [[rule]] table, and the comments above it.
type section struct{ above, body string }

var headingRegexp = lazyregexp.New(`^\s*\[\[\s*(person|rule)\s*\]\]`)

// edit updates the trust file text to match t, preserving unchanged sections and comments. ok is false if text is not
// laid out as this package writes it.
func (t *Trust) edit(text []byte) (edited []byte, ok bool) {
	old, err := Read(text)
	if err != nil || len(old.People)+len(old.Rules) == 0 {
		return nil, false
	}
	plain, err := typed.Decode(text)
	if err != nil {
		return nil, false
	}
	people, rules, ok := sections(stripFrame(plain))
	if !ok || len(people) != len(old.People) || len(rules) != len(old.Rules) {
		return nil, false
	}
	people = merge(people, old.personTexts(), t.personTexts())
	rules = merge(rules, old.ruleTexts(), t.ruleTexts())
	var b strings.Builder
	for _, s := range append(people, rules...) {
		if b.Len() > 0 && !strings.HasSuffix(b.String(), "\n\n") {
			b.WriteString("\n")
		}
		b.WriteString(s.above + s.body)
	}
	edited = []byte(addFrame(b.String()))
	again, err := Read(edited)
	return edited, err == nil && again.equal(t)
}

// sections splits a trust file into its tables. ok is false if a rule precedes a person, or a setting is outside any
// table.
func sections(text string) (people, rules []section, ok bool) {
	var all []section
	above := ""
	for line := range strings.Lines(text) {
		if !strings.HasSuffix(line, "\n") {
			line += "\n"
		}
		trimmed := strings.TrimSpace(line)
		switch {
		case headingRegexp().MatchString(line):
			all = append(all, section{above, line})
			above = ""
		case trimmed == "" || strings.HasPrefix(trimmed, "#"):
			above += line // belongs to the next section, unless this one continues
		case len(all) == 0:
			return nil, nil, false
		default:
			all[len(all)-1].body += above + line
			above = ""
		}
	}
	if above != "" && len(all) > 0 {
		all[len(all)-1].body += above
	}
	for _, s := range all {
		if strings.Contains(headingRegexp().FindString(s.body), "person") {
			if len(rules) > 0 {
				return nil, nil, false
			}
			people = append(people, s)
		} else {
			rules = append(rules, s)
		}
	}
	return people, rules, true
}

// merge returns the sections of an updated trust file, preserving the user's formatting and comments. old and now are
// the generated TOML tables before and after the update, and stood[i] is the file's actual text for old[i]. An
// unchanged table keeps that text. A changed table keeps only the comments above it.
func merge(stood []section, old, now []string) []section {
	out := make([]section, 0, len(now))
	for _, text := range now {
		if i := slices.Index(old, text); i >= 0 {
			out = append(out, stood[i])
			continue
		}
		s := section{body: text}
		for i, was := range old { // a changed table keeps the comments above it
			if keyLine(was) == keyLine(text) {
				s.above = stood[i].above
			}
		}
		out = append(out, s)
	}
	return out
}

// keyLine returns a rendered table's first setting, which identifies the person or rule.
func keyLine(text string) string {
	_, rest, _ := strings.Cut(text, "\n")
	line, _, _ := strings.Cut(rest, "\n")
	return line
}
