package config

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"

	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/zkserver/admin"
)

// This file fills the options from their sources, in order of precedence: the command line, the environment, the YAML
// file and the zoo.cfg. It records the origin of each value, and warns about values that are probably mistakes.

// Sources names the sources of options other than the command line.
type Sources struct {
	// File and ZooCfg are paths, or empty.
	File, ZooCfg string
	// Getenv looks up an environment variable, like os.LookupEnv. An empty variable counts as unset.
	Getenv func(string) (string, bool)
}

// Found holds what Fill has learned from the sources, apart from the options' values.
type Found struct {
	// maxSession is the longest session that a ZooKeeper with this zoo.cfg grants, or 0 if that is not known.
	maxSession time.Duration
	// Warnings lists the settings that were read, but have no effect in hquorum.
	Warnings []string
	// Servers is the number of servers in the zoo.cfg, or 0.
	Servers int
	// ServersKey is the setting that lists them: server.N, or hbase.zookeeper.quorum in an hbase-site.xml.
	ServersKey string
	// Ensemble holds the client addresses of the voting servers in the zoo.cfg.
	Ensemble []string
	// Origins maps an option's name to the source of its value. An option that is missing from it has its default.
	Origins map[string]string
}

// Fill sets the options that the command line has not set, from the sources. set must have been declared by Register,
// and parsed.
func (s Sources) Fill(set *pflag.FlagSet) (Found, error) {
	open, origins := map[string]bool{}, map[string]string{}
	var all []setting // the first setting of an option wins
	set.VisitAll(func(f *pflag.Flag) {
		if open[f.Name] = !f.Changed; f.Changed {
			origins[f.Name] = "--" + f.Name
		}
		variable := input.EnvName(f.Name)
		if value, _ := s.Getenv(variable); value != "" {
			all = append(all, setting{f.Name, value, variable})
		}
	})
	var warnings []string
	if s.File != "" {
		values, err := readYAML(s.File)
		if err != nil {
			return Found{}, err
		}
		if len(values) == 0 {
			warnings = append(warnings, s.File+emptyFileWarning)
		}
		for _, v := range values {
			if v.name == "config" || v.name == "zoo-cfg" { // the sources are chosen before any is read
				return Found{}, fmt.Errorf("%s: %s has no effect in this file: replace the line with the settings "+
					"themselves; `hquorum serve --zoo-cfg FILE --print-config` converts a zoo.cfg", v.origin, v.name)
			}
			if _, known := open[v.name]; !known {
				return Found{}, fmt.Errorf("%s: unknown option %q; `hquorum serve --help` lists them", v.origin, v.name)
			}
			all = append(all, setting{v.name, v.value, v.origin + ": " + v.name})
		}
	}
	zoo := &zooCfg{}
	if s.ZooCfg != "" {
		var err error
		if zoo, err = readZooCfg(s.ZooCfg); err != nil {
			return Found{}, err
		}
	}
	for _, v := range zoo.settings {
		if set.Lookup(v.name).Value.Type() == "bool" { // in Java, anything but "true" is false
			v.value = strconv.FormatBool(strings.EqualFold(v.value, "true"))
		}
		all = append(all, v)
	}
	for _, v := range all {
		if !open[v.name] {
			continue
		}
		open[v.name], origins[v.name] = false, v.origin
		if err := set.Set(v.name, v.value); err != nil {
			return Found{}, fmt.Errorf("%s: %w", v.origin, unwrapFlag(err))
		}
	}
	sizes, err := checkUnits(set, origins, zoo)
	if err != nil {
		return Found{}, err
	}
	if err := checkPlainPort(set, origins); err != nil {
		return Found{}, err
	}
	if err := zoo.followQuorumPort(set, origins); err != nil {
		return Found{}, err
	}
	if zoo.Servers > 1 && wantsMembers(set) {
		origins["members"] = zoo.origin(serverLines)
		zoo.ignored = slices.DeleteFunc(zoo.ignored, func(key string) bool { return strings.HasPrefix(key, "server.") })
		if err := set.Set("members", strings.Join(zoo.servers.members(), ",")); err != nil {
			return Found{}, fmt.Errorf("%s: %w", origins["members"], unwrapFlag(err))
		}
	}
	if keys := strings.Join(zoo.ignored, ", "); keys != "" {
		zoo.Warnings = append(zoo.Warnings, fmt.Sprintf("%s: not used by hquorum, ignored: %s", s.ZooCfg, keys))
	}
	if open["max-session-timeout"] {
		followed, err := followTick(set)
		if err != nil {
			return Found{}, err
		}
		if followed {
			origins["max-session-timeout"] = "20 times tick-time"
		}
	}
	if zoo.sasl != "" && !hasSASL(set) {
		zoo.Warnings = append(zoo.Warnings, fmt.Sprintf("%s: %s: clients cannot log in by SASL without --jaas-conf: "+
			"ZooKeeper takes that file from the JVM property java.security.auth.login.config", s.ZooCfg, zoo.sasl))
	}
	zoo.Warnings, zoo.Origins = slices.Concat(warnings, zoo.Warnings, sizes, listWarnings(set, origins)), origins
	return zoo.Found, nil
}

// wantsMembers reports whether --secret-file is set, but no option names the members.
func wantsMembers(set *pflag.FlagSet) bool {
	return valueOf(set, "secret-file") != "" && valueOf(set, "members") == "" && valueOf(set, "etcd-endpoints") == ""
}

// followTick raises the maximum session timeout to 20 ticks, as in ZooKeeper, if that is more than the default.
func followTick(set *pflag.FlagSet) (followed bool, err error) {
	tick, err := readMillis(set.Lookup("tick-time").Value.String())
	if err != nil {
		return false, err
	}
	most := set.Lookup("max-session-timeout")
	if usual, err := readMillis(most.DefValue); err != nil || 20*tick <= usual {
		return false, err
	}
	return true, most.Value.Set(min(20*tick, sessionTimeoutLimit).String())
}

// hasSASL reports whether the options in set let clients log in with SASL.
func hasSASL(set *pflag.FlagSet) bool {
	return slices.ContainsFunc([]string{"jaas-conf", "sasl-users", "kerberos-keytab"}, func(name string) bool {
		return set.Changed(name)
	})
}

// unwrapFlag removes pflag's prefix from an error about a value that did not come from a flag.
func unwrapFlag(err error) error {
	if inner, ok := err.(interface{ Unwrap() error }); ok && inner.Unwrap() != nil {
		return inner.Unwrap()
	}
	return err
}

// emptyFileWarning follows the path of a file that contains no settings, which may be a mistake.
const emptyFileWarning = ": there are no settings in it"

// setting is an option's raw value, and its source.
type setting struct{ name, value, origin string }

func readYAML(path string) ([]setting, error) {
	path, err := Path(path)
	if err != nil {
		return nil, fmt.Errorf("--config: %w", err)
	}
	text, err := readText("--config", path)
	if err != nil {
		return nil, err
	}
	if line, err := input.Check([]byte(text)); err != nil {
		return nil, fmt.Errorf("--config %s:%d: %w", path, line, err)
	}
	if isXML(text) {
		return nil, fmt.Errorf("--config %s is XML, not YAML; give an hbase-site.xml to --zoo-cfg", path)
	}
	top, err := onlyDocument(text)
	if err != nil {
		return nil, fmt.Errorf("%s%w", path, err)
	}
	if top == nil {
		return nil, nil
	}
	if top.Kind != yaml.MappingNode {
		return nil, fmt.Errorf("%s:%d: expected a mapping of options to values, such as `listen: :2181`; "+
			"give a zoo.cfg to --zoo-cfg", path, top.Line)
	}
	var settings []setting
	seen := map[string]bool{}
	for i := 0; i < len(top.Content); i += 2 {
		key, value := top.Content[i], top.Content[i+1]
		v := setting{name: key.Value, origin: fmt.Sprintf("%s:%d", path, key.Line)}
		if seen[v.name] {
			return nil, fmt.Errorf("%s: %s is set twice", v.origin, v.name)
		}
		seen[v.name] = true
		switch value.Kind {
		case yaml.ScalarNode:
			v.value = scalar(value)
		case yaml.SequenceNode:
			items := make([]string, 0, len(value.Content))
			for _, item := range value.Content {
				if item.Kind != yaml.ScalarNode {
					return nil, fmt.Errorf("%s: %s takes a list of plain values", v.origin, v.name)
				}
				items = append(items, scalar(item))
			}
			v.value = strings.Join(items, ",")
		default:
			return nil, fmt.Errorf("%s: %s takes a plain value or a list", v.origin, v.name)
		}
		settings = append(settings, v)
	}
	return settings, nil
}

// anchorName matches the only part of a file that the YAML parser quotes in its errors. That part may be a password
// that begins with *.
var anchorName = regexp.MustCompile(`'.+' referenced`)

// onlyDocument returns the YAML document in text, or nil if text is empty. It returns an error if more than one
// document (separated by ---) contains settings.
func onlyDocument(text string) (top *yaml.Node, err error) {
	for documents := yaml.NewDecoder(strings.NewReader(text)); ; {
		var document yaml.Node
		err := documents.Decode(&document)
		switch {
		case errors.Is(err, io.EOF):
			return top, nil
		case err != nil:
			return nil, errors.New(": " +
				anchorName.ReplaceAllString(err.Error(), "(quote a value that begins with *)"))
		case len(document.Content) == 0 || document.Content[0].ShortTag() == "!!null":
		case top != nil:
			return nil, fmt.Errorf(":%d: a second document begins after ---: put all settings into one, "+
				"without that line", document.Content[0].Line)
		default:
			top = document.Content[0]
		}
	}
}

// scalar returns the value of a scalar node. It returns "" for null, which may be written as ~.
func scalar(n *yaml.Node) string {
	if n.ShortTag() == "!!null" {
		return ""
	}
	return n.Value
}

// invisibleChars replaces the invisible characters that get into text that is copied from a web page or concatenated
// from files. They would otherwise become part of the adjacent word.
var invisibleChars = strings.NewReplacer("\u00a0", " ", "\u200b", "", "\ufeff", "")

// readText reads a configuration file. flag names its source in errors.
func readText(flag, path string) (string, error) {
	text, err := input.ReadFile(path)
	var pe *fs.PathError
	if errors.As(err, &pe) {
		err = pe.Err
	}
	if err != nil {
		return "", fmt.Errorf("%s %s: %w", flag, path, err)
	}
	return invisibleChars.Replace(string(text)), nil
}

func valueOf(set *pflag.FlagSet, name string) string { return text(set.Lookup(name).Value) }

// checkUnits refuses a duration that is implausible without a unit, and warns about such a size. It skips the values
// from a zoo.cfg, which has no units.
func checkUnits(set *pflag.FlagSet, origins map[string]string, zoo *zooCfg) (warnings []string, err error) {
	set.VisitAll(func(f *pflag.Flag) {
		hint, origin := missingUnit(f), origins[f.Name]
		switch {
		case hint == "", slices.ContainsFunc(zoo.settings, func(s setting) bool { return s.origin == origin }):
		case f.Value.Type() == "duration":
			err = errors.Join(err, fmt.Errorf("%s: %s", origin, hint))
		default:
			warnings = append(warnings, origin+": "+hint)
		}
	})
	return warnings, err
}

// listWarnings returns a warning for each item of a list that is valid, but probably not what was meant.
func listWarnings(set *pflag.FlagSet, origins map[string]string) (warnings []string) {
	items := func(name string) []string { return set.Lookup(name).Value.(*list).GetSlice() }
	words := admin.NewWords(nil, nil).All()
	for _, word := range items("4lw-whitelist") {
		if word != "*" && !slices.Contains(words, word) {
			warnings = append(warnings, fmt.Sprintf("%s: hquorum has no four-letter word %q: choose from %s",
				origins["4lw-whitelist"], word, strings.Join(words, ",")))
		}
	}
	return append(warnings, doctor.SilenceWarnings(items("silence"))...)
}

// missingUnit returns a hint if an option's value is a number that is implausible without a unit, or else "".
func missingUnit(f *pflag.Flag) string {
	if f.Annotations[minUnitlessTrait] == nil {
		return ""
	}
	least, _ := strconv.ParseInt(f.Annotations[minUnitlessTrait][0], 10, 64) // minUnitless has written it
	n, err := strconv.ParseInt(unquote(f.Value.(interface{ text() string }).text()), 10, 64)
	if err != nil || n <= 0 || n >= least {
		return ""
	}
	if f.Value.Type() != "duration" {
		return fmt.Sprintf("%d has no unit, so it means %[1]d bytes: add a unit, as in %[1]dMiB", n)
	}
	unit := "s"
	if strings.HasSuffix(f.DefValue, "d") && n < 1000 { // a larger number is more likely to be seconds
		unit = "d"
	}
	return fmt.Sprintf("%d has no unit, and is implausible as milliseconds: add a unit, as in %[1]d%s", n, unit)
}
