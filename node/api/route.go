package api

import "reflect"

// Route declares a route that answers with JSON. routes.go lists all routes. The client calls them, node/serve/httpapi
// serves them, and docs/http-api.md is generated from them.
//
// Req is a struct. It is the request's JSON body, unless it has parameters: see [DecodeParams]. Res is the response's
// body. Either can be [None].
//
// Route, Stream and Raw have no methods, because Go would compile them again in every package that imports this one.
type Route[Req, Res any] struct {
	Pattern string // as http.ServeMux takes it: "GET /api/v1/search"
}

// Stream declares a route that answers with lines of [Progress], and then with Res.
type Stream[Req, Res any] struct{ Pattern string }

// Raw declares a route whose answer is not JSON.
type Raw[Req any] struct{ Pattern string }

// None is a request without parameters and body, or the response 204 No Content.
type None struct{}

// Endpoint describes a declared route without type parameters, for the manual.
type Endpoint struct {
	Pattern  string
	Request  reflect.Type
	Result   reflect.Type // nil for a Raw route
	IsStream bool
	Answer   string // what a Raw route answers, in words
}

// Endpoints has all routes by pattern. It does not change after the package's variables are initialized.
var Endpoints = map[string]Endpoint{}

func newRoute[Req, Res any](pattern string) Route[Req, Res] {
	declare(Endpoint{Pattern: pattern, Request: reflect.TypeFor[Req](), Result: reflect.TypeFor[Res]()})
	return Route[Req, Res]{pattern}
}

func newStream[Req, Res any](pattern string) Stream[Req, Res] {
	declare(Endpoint{Pattern: pattern, Request: reflect.TypeFor[Req](), Result: reflect.TypeFor[Res](), IsStream: true})
	return Stream[Req, Res]{pattern}
}

func newRaw[Req any](pattern, answer string) Raw[Req] {
	declare(Endpoint{Pattern: pattern, Request: reflect.TypeFor[Req](), Answer: answer})
	return Raw[Req]{pattern}
}

func declare(e Endpoint) { Endpoints[e.Pattern] = e }
