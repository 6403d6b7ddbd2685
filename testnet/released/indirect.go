package released

import (
	"fmt"
	"go/token"
	"go/types"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// An indirect type is one that other modules can use but cannot name: it is internal or
// unexported, has no public alias, and appears in the type of a public name. It is recorded
// under a route, NAME#N, which stands for the Nth defined type in the type of NAME. Given
//
//	func Open(ctx context.Context) (*inner.File, error)
//
// inner.File is Open#2, and its method Close is Open#2.Close. A route contains neither the
// name of the type nor the path of its package, so both may change.

// existenceOnly lists the exported names that must keep existing but whose types may change. Types reachable only
// through these names may change too.
var existenceOnly = []string{"node/exchange.Exchange.Rooms"}

// routeKinds lists the kinds of exported declarations whose types can expose an internal type to other modules.
var routeKinds = []string{"const", "var", "func", "field", "promoted", "method", "valuemethod", "type", "alias"}

// addIndirect records every type that other modules can use but cannot name, such as an internal type that an exported
// function returns. Each is identified by where it appears: Open#2 is the second named type in the signature of Open.
// If there are several such references, a shortest one is used.
func (n *Names) addIndirect() {
	for found := true; found; {
		found = false
		for _, key := range slices.Sorted(maps.Keys(n.of)) {
			name, kind, _ := strings.Cut(key, " ")
			p := n.of[key]
			if p.implied || !slices.Contains(routeKinds, kind) || slices.Contains(existenceOnly, name) {
				continue
			}
			for i, t := range definedTypes(p.typ) {
				if n.public[t] == "" && !nameable(t) {
					route := fmt.Sprintf("%s#%d", name, i+1)
					n.public[t], n.routes[route], found = route, t, true
					n.addType(route, t, false)
				}
			}
		}
	}
}

// follow returns the type that route refers to, or nil. A route identifies a type by position: Open#2 is the second
// named type in the signature of Open. follow also records the type's fields and methods under this route, because an
// earlier release may have listed the type under a different route than the current code does.
func (n *Names) follow(route string) *types.TypeName {
	if t := n.routes[route]; t != nil {
		return t
	}
	name, index := cutLast(route, "#")
	i, err := strconv.Atoi(index)
	if err != nil || i < 1 {
		return nil
	}
	for _, kind := range routeKinds {
		p, ok := n.lookup(name + " " + kind)
		if all := definedTypes(p.typ); ok && i <= len(all) {
			n.routes[route] = all[i-1]
			n.addType(route, all[i-1], true)
			return all[i-1]
		}
	}
	return nil
}

// lookup returns the type and details recorded for key, which is a name and its kind, such as "node/api.Status.Peers
// field". The name may start with a reference such as Open#2, which means the second named type in the signature of
// Open.
func (n *Names) lookup(key string) (promise, bool) {
	if route := routePattern.FindString(key); route != "" {
		n.follow(route)
	}
	p, ok := n.of[key]
	return p, ok
}

// nameable reports whether other modules can refer to o by its own name.
func nameable(o types.Object) bool {
	return o.Pkg() == nil || token.IsExported(o.Name()) && !isInternal(o.Pkg().Path())
}

// definedTypes returns the defined types that t is written with, from left to right.
func definedTypes(t types.Type) []*types.TypeName {
	var all []*types.TypeName
	add := func(t types.Type) { all = append(all, definedTypes(t)...) }
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		all = append(all, t.Obj())
		for arg := range t.TypeArgs().Types() {
			add(arg)
		}
	case *types.Map:
		add(t.Key())
		add(t.Elem())
	case interface{ Elem() types.Type }: // pointer, slice, array or channel
		add(t.Elem())
	case *types.Signature:
		add(t.Params())
		add(t.Results())
	case *types.Tuple:
		for v := range t.Variables() {
			add(v.Type())
		}
	case *types.Struct:
		for f := range t.Fields() {
			add(f.Type())
		}
	case *types.Interface:
		for m := range t.Methods() {
			add(m.Type())
		}
	}
	return all
}

// cutLast slices s around the last instance of sep, which must be in s.
func cutLast(s, sep string) (before, after string) {
	i := strings.LastIndex(s, sep)
	return s[:i], s[i+len(sep):]
}
