package api

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"reflect"
	"strconv"
	"strings"
	"time"
)

// DecodeParams sets the parameters of the struct that req points to, from r's path and query. It returns a pointer to
// the value that takes r's JSON body, or nil if the request has no body.
//
// A struct without parameters is itself the body. In other structs, the body is the field Body, if there is one.
// Parameters are the fields with one of these tags, also in embedded structs:
//
//	Name  string `path:"name"`      // the pattern's {name} or {name...}
//	Limit int    `query:"limit=25"` // the manual shows this example, and leaves out a parameter that has none
//
// A query parameter is a string, []string, bool, int, uint64, time.Time or time.Duration. The client leaves out zero
// values, so use a pointer if zero differs from absent. One option can follow the example, after a comma:
//
//	required  the parameter is always sent and always parsed
//	lax       a number may be blank, and a bool is false unless it is "true"
//	positive  an int is blank or at least 1
func DecodeParams(r *http.Request, req any) (body any, _ error) {
	params, body := splitRequest(req)
	query := r.URL.Query()
	for _, p := range params {
		switch {
		case p.inPath:
			p.field.SetString(r.PathValue(p.name))
		case query.Has(p.name) || p.option == "required":
			if err := p.parse(query); err != nil {
				return nil, err
			}
		}
	}
	return body, nil
}

// encodeParams is the reverse of DecodeParams. target is the path of pattern, filled in from req, and the query.
func encodeParams(pattern string, req any) (method, target string, body any, _ error) {
	method, target, _ = strings.Cut(pattern, " ")
	params, body := splitRequest(req)
	query := url.Values{}
	for _, p := range params {
		switch {
		case p.inPath && p.field.IsZero():
			return "", "", nil, fmt.Errorf("%w: the %s is empty", ErrBadRequest, p.name)
		case p.inPath:
			value := url.PathEscape(p.field.String())
			target = strings.NewReplacer("{"+p.name+"}", value, "{"+p.name+"...}", value).Replace(target)
		case !p.field.IsZero() || p.option == "required":
			query[p.name] = p.format()
		}
	}
	return method, strings.TrimSuffix(target+"?"+query.Encode(), "?"), body, nil
}

// param is a field of a request that travels in the URL.
type param struct {
	name   string
	option string
	inPath bool
	field  reflect.Value
}

// splitRequest returns the parameters of the struct that req points to, and a pointer to its body or nil.
func splitRequest(req any) (params []param, body any) {
	v := reflect.ValueOf(req).Elem()
	for _, f := range reflect.VisibleFields(v.Type()) {
		if name, ok := f.Tag.Lookup("path"); ok {
			params = append(params, param{name: name, inPath: true, field: v.FieldByIndex(f.Index)})
		}
		if tag, ok := f.Tag.Lookup("query"); ok {
			example, option, _ := strings.Cut(tag, ",")
			name, _, _ := strings.Cut(example, "=")
			params = append(params, param{name: name, option: option, field: v.FieldByIndex(f.Index)})
		}
	}
	if len(params) == 0 && v.Type() != reflect.TypeFor[None]() {
		return nil, req
	}
	if field := v.FieldByName("Body"); field.IsValid() {
		return params, field.Addr().Interface()
	}
	return params, nil
}

func (p param) format() []string {
	switch v := reflect.Indirect(p.field).Interface().(type) {
	case []string:
		return v
	case time.Time:
		if v.IsZero() { // the zero time in another zone is not the zero value
			return nil
		}
		return []string{v.Format(time.RFC3339Nano)}
	default:
		return []string{fmt.Sprint(v)}
	}
}

// parse sets the field from query.
func (p param) parse(query url.Values) (err error) {
	field, text := p.field, query.Get(p.name)
	if field.Kind() == reflect.Pointer {
		field.Set(reflect.New(field.Type().Elem()))
		field = field.Elem()
	}
	switch into := field.Addr().Interface().(type) {
	case *[]string:
		*into = query[p.name]
	case *bool:
		*into, err = p.parseBool(text)
	case *int:
		*into, err = p.parseInt(text)
	case *uint64:
		if *into, err = strconv.ParseUint(text, 10, 64); err != nil {
			return p.invalid("a number, 0 or more", text)
		}
	case *time.Time:
		if *into, err = time.Parse(time.RFC3339Nano, text); err != nil && text != "" {
			return p.invalid("a time such as 2026-12-21T14:00:00Z", text)
		}
		return nil
	case *time.Duration:
		if *into, err = time.ParseDuration(cmp.Or(text, "0")); err != nil || *into < 0 {
			return p.invalid("a time such as 30s", text)
		}
	default:
		field.SetString(text)
	}
	return err
}

func (p param) parseBool(text string) (bool, error) {
	if text == "" || p.option == "lax" {
		return text == "true", nil
	}
	is, err := strconv.ParseBool(text)
	if err != nil {
		return false, fmt.Errorf("%w: %s must be true or false, not %.100q", ErrBadRequest, p.name, text)
	}
	return is, nil
}

func (p param) parseInt(text string) (int, error) {
	if text == "" && (p.option == "lax" || p.option == "positive") {
		return 0, nil
	}
	least := 0
	if p.option == "positive" {
		least = 1
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < least {
		return 0, p.invalid(fmt.Sprintf("a number, %d or more", least), text)
	}
	return n, nil
}

func (p param) invalid(want, text string) error {
	return fmt.Errorf("%w: %s must be %s: %.100q", ErrBadRequest, p.name, want, text)
}
