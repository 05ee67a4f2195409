package config

import (
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// hadoopXML holds the properties of an XML file and of the files that it includes. It follows the rules of Hadoop's
// class Configuration, with which HBase reads hbase-site.xml.
type hadoopXML struct {
	values map[string]string
	final  map[string]bool
	open   []string // the files that are being read, the outermost first
	unread []string // one message for each include that could not be read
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
		h.unread = append(h.unread, fmt.Sprintf("%s:%d: the XML after </%s> is ignored, and HBase rejects it: "+
			"move it before that tag", path, line, root.XMLName.Local))
	}
	h.open = append(h.open, path)
	h.walk(root)
	h.open = h.open[:len(h.open)-1]
	return nil
}

// walk takes the properties and includes in the order of the file, at any depth.
func (h *hadoopXML) walk(elements ...element) {
	for _, e := range elements {
		switch e.XMLName.Local {
		case "include":
			h.include(e)
		case "property":
			h.take(e)
			fallthrough
		default:
			h.walk(e.Children...)
		}
	}
}

// take records a property. It replaces an earlier value, unless that one is final.
func (h *hadoopXML) take(property element) {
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
		h.unread = append(h.unread, fmt.Sprintf("%s: the settings in the include %q are missing: %v",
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
