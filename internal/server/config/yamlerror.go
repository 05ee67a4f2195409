package config

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

const indentedOption = "this line is indented: remove the blanks before the option's name"

var (
	// optionName matches the name at the start of a line that sets an option, or tries to.
	optionName = regexp.MustCompile(`^[\w-]+:`)
	// optionLine matches a line that has the form `name: value`.
	optionLine = regexp.MustCompile(`^[\w-]+ *:(\s|$)`)
	// parserDetails matches what to leave out of the parser's errors: a line number, which is often that of an earlier
	// line, and the name of an anchor, which may be a password that begins with *.
	parserDetails = regexp.MustCompile(`^yaml: (line \d+: )?| '.+' referenced`)
)

// locateYAMLError returns an error that names the line at which text stops being valid, and the likely mistake. It
// never quotes a value, which may be a secret.
func locateYAMLError(text string, err error) error {
	const maxLines = 2000 // the search parses the text once for each line
	lines := slices.Collect(strings.Lines(text))
	if len(lines) > maxLines {
		return fmt.Errorf(": %w", err)
	}
	at := len(lines) - 1
	for at > 0 && !isMappings(strings.Join(lines[:at], "")) {
		at--
	}
	// If only the first option is indented, the parser stumbles over the next one.
	first := slices.IndexFunc(lines, func(line string) bool { return optionLine.MatchString(strings.TrimSpace(line)) })
	if first >= 0 && first < at && !optionLine.MatchString(lines[first]) && optionLine.MatchString(lines[at]) {
		at = first
	}
	name := optionName.FindString(strings.TrimSpace(lines[at]))
	return fmt.Errorf(":%d: %s", at+1, strings.TrimSpace(name+" "+yamlMistake(lines[at], err)))
}

// isMappings reports whether text is valid YAML whose documents are all mappings or empty.
func isMappings(text string) bool {
	for documents := yaml.NewDecoder(strings.NewReader(text)); ; {
		var document yaml.Node
		if err := documents.Decode(&document); err != nil {
			return errors.Is(err, io.EOF)
		}
		if !isEmpty(&document) && document.Content[0].Kind != yaml.MappingNode {
			return false
		}
	}
}

func isEmpty(document *yaml.Node) bool {
	return len(document.Content) == 0 || document.Content[0].ShortTag() == "!!null"
}

// yamlMistake says what is wrong with the line that has caused err.
func yamlMistake(line string, err error) string {
	const invalid = "this is not valid YAML: "
	parses := func(text string) bool { return yaml.Unmarshal([]byte(text), new(yaml.Node)) == nil }
	trimmed := strings.TrimSpace(line)
	isOption, isItem := optionLine.MatchString(trimmed), strings.HasPrefix(trimmed, "- ")
	switch indent := line[:len(line)-len(strings.TrimLeft(line, " \t"))]; {
	case isOption && indent != "" && parses(trimmed):
		return indentedOption
	case strings.Contains(indent, "\t"):
		return invalid + "indent with blanks, not with tabs"
	case isItem && parses(trimmed):
		return invalid + "the items of a list follow a line with only `name:`, and all have the same indentation"
	case !isOption && !isItem:
		return invalid + "write `name: value`, with a blank after the colon, or begin a comment with #"
	case parses(trimmed + `"`), parses(trimmed + "'"):
		return invalid + "the closing quote is missing"
	case parses(trimmed + "]"):
		return invalid + "the list needs commas between its items, and a ] at its end"
	}
	return fmt.Sprintf(invalid+"a value that begins with a sign, such as [::1]:2181 or *, or that has a blank after a "+
		"colon, needs quotes (%s)", parserDetails.ReplaceAllString(err.Error(), ""))
}
