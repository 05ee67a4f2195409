package znodes

import (
	"strconv"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/codec"
)

// describe says what bytes look like that were not decoded. It shows text, and
// of anything else only how much there is.
func describe(body []byte) string {
	switch formOf(body) {
	case payload.FormNull:
		return "null"
	case payload.FormEmpty:
		return "empty"
	case payload.FormPBUF:
		return "PBUF and " + countOf(len(body)-len(codec.Magic), "byte", "bytes") + " of protobuf"
	case payload.FormText:
		return `text "` + codec.Clean(string(body)) + `"`
	}
	return countOf(len(body), "byte", "bytes") + " of binary"
}

func countOf(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return strconv.Itoa(n) + " " + many
}

func onOff(on bool) string {
	if on {
		return "on"
	}
	return "off"
}
