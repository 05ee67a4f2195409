// Package site compares what hquorum and HBase read from an hbase-site.xml.
package site
