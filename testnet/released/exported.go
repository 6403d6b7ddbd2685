package released

import (
	"fmt"
	"go/token"
	"go/types"
	"reflect"
	"slices"
)

// add records the public API of the exported object o.
func (n *Names) add(name string, o types.Object) {
	switch o := o.(type) {
	case *types.Const:
		n.of[name+" const"] = promise{typ: types.Default(o.Type()), more: " = " + o.Val().ExactString()}
	case *types.Var:
		n.of[name+" var"] = promise{typ: o.Type()}
	case *types.Func:
		n.of[name+" func"] = promise{typ: n.instance(name, o.Type(), o.Signature().TypeParams())}
	case *types.TypeName:
		t := named(o)
		n.of[name+" alias"] = promise{typ: types.Unalias(o.Type()), implied: n.public[t] == name}
		if n.public[t] != "" {
			n.addType(name, t, n.public[t] != name)
		}
	}
}

// instance instantiates a generic type or function with the placeholder types T1, T2 and so on, and records their
// constraints.
func (n *Names) instance(name string, generic types.Type, params *types.TypeParamList) types.Type {
	var args []types.Type
	for p := range params.TypeParams() {
		arg := fmt.Sprint("T", len(args)+1)
		n.of[name+" "+arg] = promise{typ: p.Constraint()}
		o := types.NewTypeName(token.NoPos, n.reader, arg, nil)
		types.NewNamed(o, types.NewStruct(nil, nil), nil)
		if was := n.reader.Scope().Insert(o); was != nil {
			args = append(args, was.Type())
		} else {
			args = append(args, o.Type())
		}
	}
	if args == nil {
		return generic
	}
	t, err := types.Instantiate(nil, generic, args, false)
	if err != nil {
		panic(err) // only the number of arguments is checked, and it matches
	}
	return t
}

func (n *Names) addType(name string, o *types.TypeName, implied bool) {
	t := n.instance(name, o.Type(), o.Type().(*types.Named).TypeParams())
	add := func(key string, p promise) {
		p.implied = implied
		n.of[name+key] = p
	}
	switch u := t.Underlying().(type) {
	case *types.Struct:
		if types.Comparable(u) {
			add(" comparablestruct", promise{})
		} else {
			add(" struct", promise{})
		}
		addFields(t, add)
	case *types.Interface:
		if !hidden(u) { // other modules may implement it, so it must not gain methods
			add(" type", promise{typ: flat(u)})
			return
		}
		add(" sealed", promise{})
	default:
		add(" type", promise{typ: u})
	}
	ofValues, methods := types.NewMethodSet(t), types.NewMethodSet(types.NewPointer(t))
	if types.IsInterface(t) {
		methods = ofValues
	}
	for m := range methods.Methods() {
		switch o := m.Obj(); {
		case !o.Exported():
		case ofValues.Lookup(o.Pkg(), o.Name()) != nil:
			add("."+o.Name()+" valuemethod", promise{typ: m.Type()})
		default:
			add("."+o.Name()+" method", promise{typ: m.Type()})
		}
	}
}

// flat returns i with its embedded interfaces replaced by their methods.
func flat(i *types.Interface) types.Type {
	if !i.IsMethodSet() {
		return i
	}
	return types.NewInterfaceType(slices.Collect(i.Methods()), nil).Complete()
}

// hidden reports whether i has an unexported method, so that other packages cannot implement it.
func hidden(i *types.Interface) bool {
	for m := range i.Methods() {
		if !m.Exported() {
			return true
		}
	}
	return false
}

// addFields records the exported fields of a struct. Promoted fields get a separate kind, because composite literals
// cannot name them.
func addFields(of types.Type, add func(string, promise)) {
	seen := map[types.Type]bool{}
	var walk func(t types.Type, kind string)
	walk = func(t types.Type, kind string) {
		if p, ok := t.Underlying().(*types.Pointer); ok {
			t = p.Elem()
		}
		s, ok := t.Underlying().(*types.Struct)
		if !ok || seen[t] {
			return
		}
		seen[t] = true
		for i := range s.NumFields() {
			f := s.Field(i)
			if o, _, _ := types.LookupFieldOrMethod(of, true, f.Pkg(), f.Name()); o == f && f.Exported() {
				p := promise{typ: f.Type()}
				if tag := reflect.StructTag(s.Tag(i)).Get("json"); tag != "" && tag != "-" {
					p.more = fmt.Sprintf(" json:%q", tag)
				}
				add("."+f.Name()+kind, p)
			}
			if f.Embedded() {
				walk(f.Type(), " promoted")
			}
		}
	}
	walk(of, " field")
}
