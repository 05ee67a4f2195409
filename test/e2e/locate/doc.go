// Package locate tests region look-ups end to end. They must agree with HBase's Java client while tables are reshaped,
// keep working during faults, and fail at once with a reason when hquorum has lost its etcd. The package also checks
// that hbasetest behaves like a real HBase.
package locate
