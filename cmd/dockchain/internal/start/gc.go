// Package start delays the first garbage collection until the heap reaches 16 MB. Package initialization alone reaches
// the default of 4 MB, so every short command would otherwise collect twice.
//
// The setting must precede other packages' init functions. Go initializes packages in import path order once their
// imports are ready, so this package imports as little as possible. The default is restored after the first
// collection. $GOGC takes precedence.
package start

import (
	"os"
	"runtime"
	"runtime/debug"
)

func init() {
	if os.Getenv("GOGC") != "" {
		return
	}
	usual := debug.SetGCPercent(400)
	// The object is unreachable, so its finalizer runs after the first collection.
	runtime.SetFinalizer(&struct{ _ *int }{}, func(any) { debug.SetGCPercent(usual) })
}
