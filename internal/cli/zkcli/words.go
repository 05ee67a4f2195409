package zkcli

import (
	"fmt"
	"strings"
)

// split takes a line apart as zkCli does: words are separated by blanks; one that
// begins with a quote ends with it and may hold blanks. A quote within a word is
// nothing special, and there is no escape.
func split(line string) ([]string, error) {
	var words []string
	for {
		line = strings.TrimLeft(line, blanks)
		if line == "" {
			return words, nil
		}
		if quote := line[0]; quote == '"' || quote == '\'' {
			end := strings.IndexByte(line[1:], quote)
			if end < 0 {
				return nil, fmt.Errorf("a %c is not closed: %s", quote, line)
			}
			words, line = append(words, line[1:1+end]), line[end+2:]
			continue
		}
		end := strings.IndexAny(line, blanks)
		if end < 0 {
			end = len(line)
		}
		words, line = append(words, line[:end]), line[end:]
	}
}

const blanks = " \t\r\n\v\f"
