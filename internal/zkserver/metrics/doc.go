// Package metrics measures the server cheaply. TimedStore measures the calls to a store. Distribution summarizes many
// measurements in little memory: their number, their sum, and their quantiles.
//
// It promises: a quantile is at most an eighth off; noting a measurement takes some
// nanoseconds and allocates nothing; a Distribution has some kilobytes, however much
// it was told.
//
// It asks for values that are not negative, in a unit of the caller's choice:
// nanoseconds, bytes, requests.
//
// A Distribution is safe for concurrent use; its zero value is empty.
//
// The truth for what a summary looks like is ZooKeeper's PrometheusMetricsProvider:
// count and sum since the start, quantiles of the recent past.
package metrics
