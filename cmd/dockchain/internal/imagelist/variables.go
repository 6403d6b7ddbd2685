package imagelist

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// maxExpanded limits a value with variables, in bytes. Each line of a .env file could double it.
const maxExpanded = 8 << 10

// variables looks up a variable.
type variables func(name string) variable

type variable struct {
	value string
	isSet bool
	err   error // why the value is unknown; it matters only if an image needs it
}

func processVariables(lookupEnv func(string) (string, bool)) variables {
	return func(name string) variable {
		value, isSet := lookupEnv(name)
		return variable{value: value, isSet: isSet}
	}
}

var (
	variableName = lazyregexp.New(`^[A-Za-z_]\w*`)
	substitution = lazyregexp.New(`(?s)^([A-Za-z_]\w*)(?:(:?)([-+?])(.*))?$`)
	assignment   = lazyregexp.New(
		`(?m)^[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*[=:](?:[ \t]*('(?:\\.|[^'])*'|"(?:\\.|[^"])*"))?(.*)`)
)

// expand replaces $NAME, ${NAME} and ${NAME[:](-|+|?)TEXT} as compose does. But an unset variable without a default is
// an error, since leaving it out would name another image. Compose's library only logs that.
func (vars variables) expand(text string) (string, error) {
	var out strings.Builder
	for {
		before, rest, found := strings.Cut(text, "$")
		if out.WriteString(before); !found {
			return out.String(), nil
		}
		value, err := "$", error(nil)
		switch name := variableName().FindString(rest); {
		case name != "":
			value, err = vars.substitute(name)
			text = rest[len(name):]
		case strings.HasPrefix(rest, "{"):
			end := closingBrace(rest)
			if end < 0 {
				return "", errors.New("${ has no closing }")
			}
			value, err = vars.substitute(rest[1:end])
			text = rest[end+1:]
		default:
			text = strings.TrimPrefix(rest, "$")
		}
		if err != nil {
			return "", err
		}
		if out.WriteString(value); out.Len() > maxExpanded {
			return "", errors.New("the value is too long")
		}
	}
}

// closingBrace returns the index of the brace that closes the one at the start of s, or -1.
func closingBrace(s string) int {
	for i, depth := 0, 0; i < len(s) && depth <= maxDepth; i++ {
		switch s[i] {
		case '{':
			depth++
		case '}':
			if depth--; depth == 0 {
				return i
			}
		}
	}
	return -1
}

// substitute returns the value of ${expr}.
func (vars variables) substitute(expr string) (string, error) {
	m := substitution().FindStringSubmatch(expr)
	if m == nil {
		return "", errors.New("write a variable as ${NAME} or ${NAME:-DEFAULT}")
	}
	name, colon, op, text := m[1], m[2], m[3], m[4]
	v := vars(name)
	switch has := v.isSet && (colon == "" || v.value != ""); {
	case v.err != nil:
		return "", v.err
	case op == "+" && has, op == "-" && !has:
		return vars.expand(text)
	case has, op == "+":
		return v.value, nil
	}
	return "", fmt.Errorf("variable %s is not set: %.100s", name, cmp.Or(text, "set it, or give it a default"))
}

// withEnvFiles returns f with the variables of those .env files that exist. The variables that f has take precedence.
func (f *file) withEnvFiles(paths ...string) *file {
	defined := map[string]variable{}
	var unreadable error
	vars := variables(func(name string) variable {
		if v := f.vars(name); v.isSet || v.err != nil {
			return v
		}
		if unreadable != nil {
			return variable{err: unreadable}
		}
		return defined[name]
	})
	for _, path := range paths {
		text, err := f.read(path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			unreadable = fmt.Errorf("reading %s: %w", path, err)
		}
		for _, m := range assignment().FindAllStringSubmatch(text, -1) {
			name, quoted := m[1], m[2]
			v := variable{value: withoutComment(m[3]), isSet: true}
			if quoted != "" {
				v.value = quoted[1 : len(quoted)-1]
			}
			if !strings.HasPrefix(quoted, "'") {
				v.value, v.err = vars.expand(v.value)
			}
			if v.err != nil {
				v.err = fmt.Errorf("%s in %s: %.300s", name, path, v.err)
			}
			defined[name] = v
		}
	}
	return &file{parser: f.parser, path: f.path, dir: f.dir, vars: vars}
}
