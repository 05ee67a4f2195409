package stack

import (
	"fmt"
	"strings"
)

// writeHadoopConf writes a Hadoop configuration directory. files maps each file's name to its settings.
func (s *scenario) writeHadoopConf(folder string, files map[string]map[string]string) {
	s.Helper()
	for file, settings := range files {
		var text strings.Builder
		for name, value := range settings {
			fmt.Fprintf(&text, "<property><name>%s</name><value>%s</value></property>\n", name, value)
		}
		s.file(folder+"/"+file, "<configuration>\n"+text.String()+"</configuration>\n")
	}
	s.file(folder+"/log4j.properties", "log4j.rootLogger=INFO,out\nlog4j.appender.out=org.apache.log4j.ConsoleAppender\n"+
		"log4j.appender.out.layout=org.apache.log4j.PatternLayout\nlog4j.appender.out.layout.ConversionPattern=%d %p %c{1} %m%n\n")
}
