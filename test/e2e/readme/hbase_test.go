package readme

import (
	"encoding/xml"
	"fmt"
	"net"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestHBaseOnOneMachine starts HBase with the hbase-site.xml and the processes that the README shows. HBase's
// scripts are not among its jars, so the test runs the main classes that hbase-daemon.sh runs.
func TestHBaseOnOneMachine(t *testing.T) {
	suite.In(t, suite.HBase)
	steps := section(t, "### HBase on one machine")
	server, err := peer.StartHquorum(t.Context(), peer.HquorumOptions{Admin: true})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, server)

	// The test changes only the home directory, the ports and the addresses, to stay on loopback and out of the way
	// of other tests. It turns the web pages off, because the jars come without them.
	dir := peer.Folder(t)
	properties := siteProperties(t, strings.ReplaceAll(steps, "${user.home}", dir))
	_, properties["hbase.zookeeper.property.clientPort"], _ = net.SplitHostPort(server.Addr())
	properties["hbase.master.hostname"], properties["hbase.unsafe.regionserver.hostname"] = "localhost", "localhost"
	for _, role := range []string{"master", "regionserver"} {
		properties["hbase."+role+".ipc.address"], properties["hbase."+role+".info.port"] = "127.0.0.1", "-1"
		if command := "\nbin/hbase-daemon.sh start " + role; strings.Count(steps, command) != 1 {
			t.Fatalf("got these steps:\n%s\nwant them to run %q once", steps, command)
		}
	}
	cluster, err := peer.StartHBase(t.Context(), peer.HBaseOptions{
		Version: peer.HBase26, Dir: dir, Properties: properties, OnlyProperties: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	peer.EndWith(t, cluster.KillAll)

	healthy := regexp.MustCompile(`(?m)^HEALTHY`)
	poll.UntilNil(t, time.Minute, "HEALTHY", func() error {
		status := exec.CommandContext(t.Context(), server.Binary(), "status", "--admin", "http://"+server.AdminAddr())
		output, err := status.CombinedOutput()
		if !healthy.Match(output) {
			return fmt.Errorf("got %s", output)
		}
		return err
	})
	putAndGet(t, cluster)
}

func putAndGet(t *testing.T, cluster *peer.HBase) {
	t.Helper()
	client, err := cluster.Driver(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := client.Create(t.Context(), "myTable2", "cf1"); err != nil {
		t.Fatal(err)
	}
	if err := client.Put(t.Context(), "myTable2", "row1", "cf1:a", "hello"); err != nil {
		t.Fatal(err)
	}
	if rows, err := client.Scan(t.Context(), "myTable2"); err != nil || rows["row1"] != "hello" {
		t.Errorf("Scan = %v, %v; want hello in row1", rows, err)
	}
}

// section returns the README's text from a heading to the next one.
func section(t *testing.T, heading string) string {
	t.Helper()
	readme, err := os.ReadFile("../../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	_, text, found := strings.Cut(string(readme), heading+"\n")
	if !found {
		t.Fatalf("the README has no heading %q", heading)
	}
	text, _, _ = strings.Cut(text, "\n##")
	return text
}

// siteProperties returns the properties in the block of XML in text.
func siteProperties(t *testing.T, text string) map[string]string {
	t.Helper()
	_, block, _ := strings.Cut(text, "```xml\n")
	block, _, _ = strings.Cut(block, "```")
	var file struct {
		XMLName    xml.Name `xml:"configuration"`
		Properties []struct {
			Name  string `xml:"name"`
			Value string `xml:"value"`
		} `xml:"property"`
	}
	if err := xml.Unmarshal([]byte(block), &file); err != nil {
		t.Fatalf("got %v for the README's XML:\n%s\nwant a whole hbase-site.xml", err, block)
	}
	properties := map[string]string{}
	for _, p := range file.Properties {
		properties[p.Name] = p.Value
	}
	return properties
}
