// Package scenarios tests whole nodes together, to check that their parts are connected.
package scenarios
