package config

import (
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/magiconair/properties"
	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/member/peers"
)

// This file lets --zoo-cfg name an hbase-site.xml. It derives the zoo.cfg that HBase would use for the ZooKeeper that
// it manages, and has the parser for Hadoop's XML configuration format.

// The settings in hbase-site.xml from which HBase configures the ZooKeeper that it runs (HQuorumPeer).
const (
	sitePrefix      = "hbase.zookeeper.property."
	siteQuorum      = "hbase.zookeeper.quorum"
	siteTimeout     = "zookeeper.session.timeout"
	siteDistributed = "hbase.cluster.distributed"
)

// fromHBaseSite returns the zoo.cfg that HBase would derive from an hbase-site.xml.
func (z *zooCfg) fromHBaseSite(text string) (*properties.Properties, error) {
	site, err := parseHadoopXML(z.path, text)
	if err != nil {
		return nil, err
	}
	cfg := map[string]string{}
	z.siteNames = map[string]string{serverLines: siteQuorum}
	for _, name := range slices.Sorted(maps.Keys(site.values)) { // siteTimeout sorts last, and so it wins
		key, ours := strings.CutPrefix(name, sitePrefix)
		if name == siteTimeout {
			key, ours = "maxSessionTimeout", true
		}
		if !ours && name != siteQuorum {
			continue
		}
		switch value := site.get(name); {
		case reference.MatchString(value):
			z.Warnings = append(z.Warnings, fmt.Sprintf("%s: %s is ignored, because the file does not define %s",
				z.path, name, reference.FindString(value)))
		case name == siteQuorum:
			if err := z.servers.addQuorum(value); err != nil {
				return nil, fmt.Errorf("%s: %w", name, err)
			}
		case value != "":
			cfg[key], z.siteNames[key] = value, name
		}
	}
	if len(cfg)+len(z.servers)+len(z.Warnings) == 0 {
		return nil, errors.New("this XML file has no ZooKeeper settings (" + sitePrefix + "*); " +
			cmp.Or(strings.Join(site.warnings, "; "),
				"give the ZooKeeper's own zoo.cfg, or leave out --zoo-cfg to use the defaults"))
	}
	z.Warnings = append(z.Warnings, site.warnings...)
	if value := site.get(siteDistributed); !strings.EqualFold(value, "true") && !reference.MatchString(value) {
		z.Warnings = append(z.Warnings, fmt.Sprintf("%s: %s is %s, so HBase's master starts a ZooKeeper of its "+
			"own: set it to true", z.path, siteDistributed, cmp.Or(value, "false by default")))
	}
	if name := z.siteNames["maxSessionTimeout"]; name == sitePrefix+"maxSessionTimeout" {
		z.Warnings = append(z.Warnings, fmt.Sprintf("%s: hquorum follows %s, but HBase's own ZooKeeper ignores it and "+
			"allows 90 s: set %s instead", z.path, name, siteTimeout))
	}
	if cfg["maxClientCnxns"] == "" {
		cfg["maxClientCnxns"], z.siteNames["maxClientCnxns"] = "300", "HBase's default"
	}
	return properties.LoadMap(cfg), nil
}

// addQuorum records the servers of hbase.zookeeper.quorum, each of which is host or host:port.
func (z zooServers) addQuorum(list string) error {
	list, _, _ = strings.Cut(list, "/") // a chroot path
	for i, entry := range strings.Split(list, ",") {
		if entry = strings.TrimSpace(entry); entry == "" {
			continue
		}
		server := zooServer{host: hostOf(entry)}
		if net.ParseIP(entry) != nil {
			server.host = entry
		} else if server.host != strings.Trim(entry, "[]") {
			_, server.quorumPort, _ = net.SplitHostPort(entry)
			if port, err := strconv.ParseUint(server.quorumPort, 10, 16); err != nil || port == 0 {
				return fmt.Errorf("%q is not a host or host:port; separate the servers with commas", entry)
			}
		}
		z[strconv.Itoa(i)] = server
	}
	return nil
}

// quorumPorts returns the ports on which HBase may connect to this machine. It returns none unless
// hbase.zookeeper.quorum names a port.
func (z *zooCfg) quorumPorts(m peers.Machine) []string {
	portsOf := func(servers []zooServer) (ports []string) {
		for _, s := range servers {
			ports = append(ports, cmp.Or(s.quorumPort, unquote(z.values["clientPort"]), "2181"))
		}
		return slices.Compact(slices.Sorted(slices.Values(ports)))
	}
	servers := z.servers.voters()
	if !slices.ContainsFunc(servers, func(s zooServer) bool { return s.quorumPort != "" }) {
		return nil
	}
	all := portsOf(servers)
	if len(all) == 1 {
		return all
	}
	if own := slices.DeleteFunc(servers, func(s zooServer) bool { return !m.Has(s.host) }); len(own) > 0 {
		return portsOf(own)
	}
	return all
}

// followQuorumPort makes the server listen on the port that hbase.zookeeper.quorum names. If another setting has
// chosen a different port, that one stays, with a warning, because something may forward between the two.
func (z *zooCfg) followQuorumPort(set *pflag.FlagSet, origins map[string]string) error {
	ports := z.quorumPorts(peers.ThisMachine())
	hasQuorumPort := func(address string) bool {
		_, port, _ := net.SplitHostPort(address)
		return slices.Contains(ports, port)
	}
	addresses := strings.Trim(text(set.Lookup("listen").Value)+","+text(set.Lookup("listen-tls").Value), ",")
	if len(ports) == 0 || slices.ContainsFunc(strings.Split(addresses, ","), hasQuorumPort) {
		return nil
	}
	if origins["listen"] != "" || len(ports) > 1 {
		z.Warnings = append(z.Warnings, fmt.Sprintf("%s: HBase calls port %s, but this server listens on %s: "+
			"correct the port there, or set --listen", z.origin(serverLines), strings.Join(ports, " or "), addresses))
		return nil
	}
	origins["listen"] = z.origin(serverLines)
	return set.Set("listen", ":"+ports[0])
}

// hadoopXML holds the properties of an XML file and of the files that it includes. It follows the rules of Hadoop's
// class Configuration, with which HBase reads hbase-site.xml.
type hadoopXML struct {
	values   map[string]string
	final    map[string]bool
	open     []string // the files that are being read, the outermost first
	warnings []string // one message for each include that could not be read
}

// element is an XML element of any name.
type element struct {
	XMLName    xml.Name
	Attributes []xml.Attr `xml:",any,attr"`
	Text       string     `xml:",chardata"`
	Children   []element  `xml:",any"`
}

func (e element) attribute(name string) (value string, ok bool) {
	for _, a := range e.Attributes {
		if a.Name.Local == name {
			return a.Value, true
		}
	}
	return "", false
}

// field returns the text of a property's child element, or else the value of its attribute. An empty element counts
// as missing.
func (e element) field(name string) (value string, ok bool) {
	for _, child := range slices.Backward(e.Children) {
		if child.XMLName.Local == name && child.Text != "" {
			return child.Text, true
		}
	}
	return e.attribute(name)
}

func isXML(text string) bool { return strings.HasPrefix(strings.TrimSpace(text), "<") }

// parseHadoopXML parses text, which is the content of the file at path.
func parseHadoopXML(path, text string) (*hadoopXML, error) {
	h := &hadoopXML{values: map[string]string{}, final: map[string]bool{}}
	return h, h.parse(filepath.Clean(path), text)
}

func (h *hadoopXML) parse(path, text string) error {
	decoder := xml.NewDecoder(strings.NewReader(strings.ToValidUTF8(text, "?")))
	decoder.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil } // already UTF-8
	var root element
	if err := decoder.Decode(&root); errors.Is(err, io.EOF) {
		return errors.New("the file has no XML element")
	} else if err != nil {
		return err
	}
	// A property that is pasted after the end of the configuration is a common mistake.
	if err := decoder.Decode(new(element)); !errors.Is(err, io.EOF) {
		line, _ := decoder.InputPos()
		h.warnings = append(h.warnings, fmt.Sprintf("%s:%d: the XML after </%s> is ignored, and HBase rejects it: "+
			"move it before that tag", path, line, root.XMLName.Local))
	}
	h.open = append(h.open, path)
	h.walk(root)
	h.open = h.open[:len(h.open)-1]
	return nil
}

// walk processes the properties and includes in the order of the file, at any depth.
func (h *hadoopXML) walk(elements ...element) {
	for _, e := range elements {
		switch e.XMLName.Local {
		case "include":
			h.include(e)
		case "property":
			h.addProperty(e)
			fallthrough
		default:
			h.walk(e.Children...)
		}
	}
}

// addProperty records a property. It replaces an earlier value, unless that one is final.
func (h *hadoopXML) addProperty(property element) {
	name, _ := property.field("name")
	name = strings.TrimSpace(name)
	if value, ok := property.field("value"); ok && !h.final[name] {
		h.values[name] = strings.TrimSpace(value)
	}
	if final, _ := property.field("final"); final == "true" {
		h.final[name] = true
	}
}

// include reads the file that an XInclude names, or its fallback if there is no such file.
func (h *hadoopXML) include(e element) {
	href, _ := e.attribute("href")
	err := h.read(href)
	fallback := slices.IndexFunc(e.Children, func(child element) bool { return child.XMLName.Local == "fallback" })
	switch {
	case errors.Is(err, fs.ErrNotExist) && fallback >= 0:
		h.walk(e.Children[fallback])
	case err != nil:
		h.warnings = append(h.warnings, fmt.Sprintf("%s: the settings in the include %q are missing: %v",
			h.open[len(h.open)-1], href, err))
	}
}

// read parses an included file.
func (h *hadoopXML) read(href string) error {
	path, err := h.locate(href)
	if err != nil {
		return err
	}
	const maxDepth = 20 // a loop through a symbolic link never repeats a path
	if slices.Contains(h.open, path) || len(h.open) > maxDepth {
		return errors.New("the file includes itself")
	}
	text, err := readText("cannot read", path)
	if err != nil {
		return err
	}
	return h.parse(path, text)
}

// locate returns the path of an included file. Newer versions of Hadoop look for a relative path in HBase's conf
// directory, and older ones next to the file that includes it.
func (h *hadoopXML) locate(href string) (string, error) {
	if u, err := url.Parse(href); err == nil && u.Scheme == "file" {
		href = cmp.Or(u.Path, u.Opaque)
	} else if err == nil && u.Scheme != "" {
		return "", errors.New("hquorum reads only local files, so include a copy of it")
	}
	if filepath.IsAbs(href) {
		return filepath.Clean(href), nil
	}
	inConf := filepath.Join(filepath.Dir(h.open[0]), href)
	if _, err := os.Stat(inConf); err == nil {
		return inConf, nil
	}
	return filepath.Join(filepath.Dir(h.open[len(h.open)-1]), href), nil
}

var (
	reference = regexp.MustCompile(`\$\{[^${} ]+\}`)
	// envReference matches env.NAME, env.NAME-default and env.NAME:-default.
	envReference = regexp.MustCompile(`^env\.(.+?)(?:(:?-)(.*))?$`)
)

// get returns the value of a property, with its ${references} replaced. It leaves unknown references as they are.
func (h *hadoopXML) get(name string) string {
	const maxDepth, maxValueBytes = 20, 1 << 16
	value := h.values[name]
	for i := 0; i < maxDepth && len(value) < maxValueBytes; i++ {
		value = reference.ReplaceAllStringFunc(value, func(whole string) string {
			if found, ok := h.lookUp(whole[2 : len(whole)-1]); ok {
				return found
			}
			return whole
		})
	}
	return value
}

// lookUp returns the value of a reference. As in a shell, the default after :- also replaces an empty variable.
func (h *hadoopXML) lookUp(name string) (value string, ok bool) {
	if match := envReference.FindStringSubmatch(name); match != nil {
		variable, operator, fallback := match[1], match[2], match[3]
		value, ok = os.LookupEnv(variable)
		if operator == "-" && !ok || operator == ":-" && value == "" {
			return fallback, true
		}
		if ok {
			return value, true
		}
	}
	value, ok = h.values[name]
	return value, ok
}
