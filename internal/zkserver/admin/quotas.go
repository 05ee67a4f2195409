package admin

import "github.com/prometheus/client_golang/prometheus"

// Quota sums up the quotas of a child of the root and of all below it.
type Quota struct {
	Namespace string // its name
	// Kept says that there is one; else only Refused tells of those that there were.
	Kept                   bool
	CountLimit, BytesLimit int64 // the hard limit or else the soft one, -1 for each quota without
	Count, Bytes           int64 // what there is
	Refused                int64 // writes, for a hard limit
}

// quotas shows what ZooKeeper's exporter does.
func (f *Figures) quotas(out chan<- prometheus.Metric) {
	show := func(kind prometheus.ValueType, name, help, namespace string, value int64) {
		out <- prometheus.MustNewConstMetric(prometheus.NewDesc(name, help, []string{"key"}, nil), kind, float64(value), namespace)
	}
	for _, q := range f.Quotas {
		if q.Kept {
			show(prometheus.GaugeValue, "quota_count_limit_per_namespace", "Znodes that quotas allow.", q.Namespace, q.CountLimit)
			show(prometheus.GaugeValue, "quota_bytes_limit_per_namespace", "Bytes that quotas allow.", q.Namespace, q.BytesLimit)
			show(prometheus.GaugeValue, "quota_count_usage_per_namespace", "Znodes under quotas.", q.Namespace, q.Count)
			show(prometheus.GaugeValue, "quota_bytes_usage_per_namespace", "Bytes under quotas.", q.Namespace, q.Bytes)
		}
		if q.Refused > 0 {
			show(prometheus.CounterValue, "quota_exceeded_error_per_namespace", "Writes refused for a hard limit.", q.Namespace, q.Refused)
		}
	}
}
