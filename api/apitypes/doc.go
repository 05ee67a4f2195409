// Package apitypes has the parts of package api's answers that are not views of hbasemodel: sessions, watches, the
// history of znodes, incidents, and the locations of regions. A client decodes them from JSON:
//
//	var answer api.Incident
//	err := json.NewDecoder(response.Body).Decode(&answer)
//	for _, outage := range answer.Outages {
//		fmt.Println(outage.Time, outage.Text)
//	}
//
// /v1/openapi.json describes the same fields. Those with the tag json:"-" are not sent.
package apitypes
