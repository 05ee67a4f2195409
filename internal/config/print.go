package config

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"
)

// Setting is an option and its value as text; a secret's value is hidden.
type Setting struct {
	Name, Value string
	Default     bool // the value is the default
}

// Effective returns the settings of the flags that Register has declared, in the order of declaration. It hides
// secrets.
func Effective(set *pflag.FlagSet) []Setting {
	var settings []Setting
	for _, f := range declarations() {
		s := Setting{Name: f.Name, Value: text(set.Lookup(f.Name).Value)}
		// Setting these two explicitly has an effect even at their defaults: jute-maxbuffer then limits HBase's multis,
		// and listen is required beside a TLS port.
		matters := s.Name == "jute-maxbuffer" || s.Name == "listen" && set.Changed("listen-tls")
		same := s.Value == text(f.Value) && !matters
		s.Default = same || !set.Lookup(f.Name).Changed // a default may depend on another option
		if slices.Contains(declared(secretTrait, yes), s.Name) && s.Value != "" {
			s.Value = "(hidden)"
		}
		settings = append(settings, s)
	}
	return settings
}

func text(v pflag.Value) string {
	if list, ok := v.(cobra.SliceValue); ok {
		return strings.Join(list.GetSlice(), ",")
	}
	return v.String()
}

// YAML renders settings as a file for --config. It omits secrets, and returns the names of those that are set in
// left. Defaults come last, as comments, so that the operator can add a line for any of them. A default
// max-session-timeout is omitted, so that it still follows the tick time.
func YAML(settings []Setting) (text []byte, left []string, err error) {
	defaults := []byte("\n# The other options have their defaults:\n")
	for _, s := range settings {
		if slices.Contains(declared(secretTrait, yes), s.Name) {
			if s.Value != "" {
				left = append(left, s.Name)
			}
			continue
		}
		if s.Name == "max-session-timeout" && s.Default {
			continue
		}
		line, err := yaml.Marshal(&yaml.Node{Kind: yaml.MappingNode, Content: []*yaml.Node{
			{Kind: yaml.ScalarNode, Value: s.Name},
			{Kind: yaml.ScalarNode, Value: s.Value, Style: yaml.DoubleQuotedStyle},
		}})
		switch {
		case err != nil:
			return nil, nil, err
		case s.Default:
			defaults = append(append(defaults, "# "...), line...)
		default:
			text = append(text, line...)
		}
	}
	return append(text, defaults...), left, nil
}
