// Package cache holds the pull-through cache for other registries, and the sharing of cached images within a site.
//
// Start with mirror, and then read site. Package tags keeps pulls working in an outage.
package cache
