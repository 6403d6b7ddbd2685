package api

// MaxBody bounds a request's body, in bytes.
const MaxBody = 1 << 20
