package own

import (
	"context"
	"embed"
	"encoding/xml"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

//go:embed java
var sources embed.FS

// The test classes in org.apache.zookeeper. Select one like any subtest: -run TestZooKeepersOwn/StatTest.
var (
	classes = []string{
		"GetAllChildrenNumberTest", "GetEphemeralsTest", "test.ACLRootTest", "test.ChrootTest", "test.CreateModeTest", "test.CreateTest",
		"test.DigestAuthDisabledTest", "test.EnforceQuotaTest", "test.EventTypeTest", "test.GetChildren2Test", "test.MaxCnxnsTest",
		"test.MultiAsyncTransactionTest", "test.NullDataTest", "test.SaslClientTest", "test.SessionInvalidationTest", "test.StatTest", "test.SyncCallTest",
		"RemoveWatchesTest", "ZooKeeperTest", "test.ACLTest", "test.AsyncOpsTest", "test.AuthTest", "test.ChrootAsyncTest", "test.ChrootClientTest",
		"test.ClientRetryTest", "test.ClientTest", "test.DisconnectedWatcherTest", "test.MultiOperationTest", "test.PersistentRecursiveWatcherTest",
		"test.PersistentWatcherACLTest", "test.PersistentWatcherTest", "test.SaslSuperUserTest", "test.SessionTest",
		"test.SessionTimeoutTest", "test.WatcherFuncTest", "test.WatcherTest", "test.ZooKeeperQuotaTest",
	}
)

// expectedFailures lists the tests that cannot pass, because they manipulate or inspect the ZooKeeper server
// in their own process.
var expectedFailures = map[string][]string{
	"ChrootClientTest":  {"testPathValidation"},
	"ClientTest":        {"testPathValidation"},
	"SaslSuperUserTest": {"testOtherSuperIsSuper"},
	"SessionTest":       {"testMaximumCnxnPerIP", "testMinMaxSessionTimeout"},
	"WatcherTest":       {"testWatcherCount"},
	"RemoveWatchesTest": {
		"testRemoveAllChildWatchesOnAPath", "testRemoveAllDataWatchesOnAPath", "testRemoveAllPersistentRecursiveWatchesOnAPath",
		"testRemoveAllPersistentWatchesOnAPath", "testRemoveAllPersistentWatchesOnAPathPartially", "testRemoveAllWatchesOnAPath",
		"testRemovePersistentWatchesOnAPathPartially",
	},
	"ZooKeeperQuotaTest": {
		"testDeleteBytesQuota", "testDeleteCountQuota", "testSetQuotaWhenCreateNodeExceedBytesQuota",
		"testSetQuotaWhenExceedBothBytesAndCountHardQuota", "testSetQuotaWhenExceedBytesHardQuota", "testSetQuotaWhenExceedBytesHardQuotaExtend",
		"testSetQuotaWhenExceedCountHardQuota", "testSetQuotaWhenExceedCountHardQuotaExtend", "testSetQuotaWhenSetChildDataExceedBytesQuota",
		"testSetQuotaWhenSetQuotaLessThanExistBytes", "testSetQuotaWhenSetQuotaLessThanExistCount",
	},
}

func TestZooKeepersOwn(t *testing.T) {
	suite.In(t, suite.Compat)
	classpath, err := peer.Classpath(t.Context(), "zookeeper-tests", func(line string) { t.Log(line) })
	if err != nil {
		t.Fatal(err)
	}
	server, err := peer.StartHquorum(t.Context(), peer.HquorumOptions{Progress: func(line string) { t.Log(line) }})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, server)
	classpath = compile(t, classpath) + ":" + classpath
	for i, class := range classes {
		t.Run(class, func(t *testing.T) {
			t.Parallel()
			dir := peer.Folder(t)
			run(t, dir, "java", "-Xmx512m", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "-Dbuild.test.dir="+dir, "-Dzookeeper.admin.enableServer=false",
				// ZooKeeper's build sets this for its tests.
				"-Dzookeeper.DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=",
				"-Dzookeeper.serverCnxnFactory=HquorumFactory", "-Dhquorum="+server.Binary(),
				// The thread id gives each class its own range of ports. The first third is below those of porttest.
				fmt.Sprint("-Dtest.junit.threads=", 3*len(classes)), fmt.Sprint("-Dzookeeper.junit.threadid=", i+1),
				"-cp", classpath, "org.junit.platform.console.ConsoleLauncher", "--details=none", "--reports-dir="+dir,
				"--select-class=org.apache.zookeeper."+class)
			checkReport(t, filepath.Join(dir, "TEST-junit-jupiter.xml"))
		})
	}
}

func compile(t *testing.T, classpath string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, sources); err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(dir, "java", "*.java"))
	if err != nil {
		t.Fatal(err)
	}
	run(t, dir, "javac", append([]string{"-nowarn", "-proc:none", "-d", dir, "-cp", classpath}, files...)...)
	return dir
}

// run runs a command. It ignores the exit code, except javac's, because some tests are expected to fail.
func run(t *testing.T, dir, name string, args ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if ctx.Err() != nil || err != nil && name == "javac" {
		t.Fatalf("%s: %v\n%s", name, err, out)
	}
}

// checkReport checks JUnit's report: exactly the tests in expectedFailures must fail.
func checkReport(t *testing.T, file string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var report struct {
		Cases []struct {
			Name    string    `xml:"name,attr"`
			Class   string    `xml:"classname,attr"`
			Time    string    `xml:"time,attr"`
			Failure *struct{} `xml:"failure"`
			Error   *struct{} `xml:"error"`
			Text    string    `xml:",innerxml"`
		} `xml:"testcase"`
	}
	if err := xml.Unmarshal(text, &report); err != nil {
		t.Fatal(err)
	}
	passed := 0
	for _, c := range report.Cases {
		method, _, _ := strings.Cut(c.Name, "(")
		failed := c.Failure != nil || c.Error != nil
		exempt := slices.Contains(expectedFailures[c.Class[strings.LastIndexByte(c.Class, '.')+1:]], method)
		switch {
		case failed && !exempt:
			t.Errorf("%s: %.600s", method, c.Text)
		case exempt && !failed:
			t.Errorf("%s passes", method)
		case !failed:
			passed++
		}
	}
	if t.Logf("%d pass", passed); passed == 0 {
		t.Error("none passes")
	}
}
