package admin

import (
	"encoding/json"
	"strconv"
	"strings"
)

// object is a JSON object whose members keep their order.
type object []member

type member struct {
	key string
	// value is nil, a bool, an int, an int64, a float64, a string, an object or a
	// list.
	value any
}

type list []any

// print writes o as ZooKeeper's AdminServer does (Jackson's default pretty printer):
// scripts that look for `"error" : null` find it.
func (o object) print(b *strings.Builder, indent string) {
	b.WriteString("{")
	for i, m := range o {
		if i > 0 {
			b.WriteString(",")
		}
		b.WriteString("\n" + indent + "  ")
		printValue(b, m.key, "")
		b.WriteString(" : ")
		printValue(b, m.value, indent+"  ")
	}
	if len(o) == 0 {
		b.WriteString(" }")
		return
	}
	b.WriteString("\n" + indent + "}")
}

func (l list) print(b *strings.Builder, indent string) {
	b.WriteString("[ ")
	for i, e := range l {
		if i > 0 {
			b.WriteString(", ")
		}
		printValue(b, e, indent)
	}
	if len(l) > 0 {
		b.WriteString(" ")
	}
	b.WriteString("]")
}

func printValue(b *strings.Builder, v any, indent string) {
	switch v := v.(type) {
	case nil:
		b.WriteString("null")
	case bool:
		b.WriteString(strconv.FormatBool(v))
	case int:
		b.WriteString(strconv.Itoa(v))
	case int64:
		b.WriteString(strconv.FormatInt(v, 10))
	case float64:
		b.WriteString(decimal(v))
	case string:
		text, _ := json.Marshal(v) // a string has no error
		b.Write(text)
	case object:
		v.print(b, indent)
	case list:
		v.print(b, indent)
	}
}
