// Package bandwidth determines the current bandwidth limits for peer traffic. It combines three sources, in increasing
// precedence:
//
//   - the configured rates, in total and per class of peers;
//   - the schedule, which sets other rates or a pause at certain hours and days;
//   - the user's runtime overrides: other rates, a pause, or skipping a scheduled pause. They persist until reset.
//
// For example, with a configured 20 MB/s and the schedule
//
//	mon-fri 08:00-18:00 upload 1 MB/s
//	daily 02:00-03:00 pause
//
// a node uploads 1 MB/s at noon on a Tuesday. "dockchain limits --upload 5MB" overrides that, even across restarts,
// until "dockchain limits --reset".
//
// Package swarm enforces the limits. A [Governor] passes them on and measures the traffic.
package bandwidth
