// Package locate tests that look-ups fail at once, and say why, when hquorum has lost its etcd. Package views compares
// them with those of HBase's own client.
package locate
