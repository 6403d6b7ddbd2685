// Package tool runs other programs in scenarios: clients such as skopeo, and their daemons.
package tool
