// Package doctor has the types in which hquorum says what is wrong with an HBase cluster, why that matters, and what to
// do. Package lookout runs the checks, and package api has their results in its answers:
//
//	found, err := l.Anomalies("/hbase")
//	for _, a := range found.Rows {
//		if a.Severity == doctor.Critical {
//			fmt.Println(a.Rule, a.Message, a.Advice)
//		}
//	}
//
// docs/rules.md lists the rules. An Anomaly keeps its Rule and Subject while it lasts, but its Message may change. A
// rule that lacks evidence is listed as NotExamined, and its earlier findings stay, marked as Stale.
package doctor
