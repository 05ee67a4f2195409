package sasl

import (
	"context"
	_ "embed"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/test/harness/peer"
)

// patience bounds every wait for something that must happen.
const patience = 30 * time.Second

//go:embed java/Sasl.java
var javaSource []byte

func progress(t *testing.T) peer.Progress { return func(line string) { t.Log(line) } }

func slow(t *testing.T) {
	t.Helper()
}

// write writes a file of the test.
func write(t *testing.T, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// pair is a ZooKeeper and an hquorum with the same JAAS file and the same settings.
type pair struct {
	ours   *peer.Hquorum
	theirs *peer.ZooKeeper
}

// settings are keys of zoo.cfg, without "zookeeper." in front.
type settings map[string]string

// hquorum starts one with these settings.
func hquorum(t *testing.T, jaas string, with settings, env ...string) *peer.Hquorum {
	t.Helper()
	slow(t)
	cfg := "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\nmaxClientCnxns=0\n4lw.commands.whitelist=*\n"
	for key, value := range with {
		cfg += key + "=" + value + "\n"
	}
	h, err := peer.StartHquorum(context.Background(), peer.HquorumOptions{ZooCfg: cfg, Args: []string{"--jaas-conf", jaas}, Env: env})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, h)
	return h
}

func zookeeper(t *testing.T, jaas, krb5 string, with settings) *peer.ZooKeeper {
	t.Helper()
	slow(t)
	properties := map[string]string{
		"java.security.auth.login.config": jaas,
		"zookeeper.authProvider.1":        "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
	}
	if krb5 != "" {
		properties["java.security.krb5.conf"] = krb5
	}
	for key, value := range with {
		properties["zookeeper."+key] = value
	}
	z, err := peer.StartZooKeeper(context.Background(), peer.ZooKeeperOptions{Properties: properties})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, z)
	return z
}

// both starts the two at the same time.
func both(t *testing.T, jaas, krb5 string, with settings) pair {
	t.Helper()
	return pair{hquorum(t, jaas, maps.Clone(with)), zookeeper(t, jaas, krb5, with)}
}

// client runs the Java client and returns what it saw.
func client(t *testing.T, address, path, jaas string, flags ...string) string {
	t.Helper()
	slow(t)
	classpath, err := peer.Classpath(t.Context(), "clients", progress(t))
	if err != nil {
		t.Fatal(err)
	}
	classes, err := peer.CompileJava(t.Context(), "Sasl.java", javaSource, classpath)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	_, port, _ := strings.Cut(address, ":")
	command := append([]string{"-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
		"-Dzookeeper.fips-mode=false", "-Djava.security.auth.login.config=" + jaas}, flags...)
	cmd := exec.CommandContext(ctx, "java", append(command, "-cp", classes+":"+classpath, "Sasl", "localhost:"+port, path)...)
	var complaints strings.Builder
	cmd.Stderr = &complaints
	out, err := cmd.Output()
	if err != nil || t.Failed() {
		t.Errorf("%v\n%s\n%s", err, out, complaints.String())
	}
	return string(out)
}

// same runs the client on both and wants the same of it, with must in it.
func (p pair) same(t *testing.T, path, jaas, must string, flags ...string) {
	t.Helper()
	got, want := client(t, p.ours.Addr(), path, jaas, flags...), client(t, p.theirs.Addr(), path, jaas, flags...)
	if got != want {
		t.Errorf("hquorum:\n%s\nZooKeeper:\n%s", got, want)
	}
	if !strings.Contains(want, must) {
		t.Errorf("ZooKeeper says nothing of %q:\n%s", must, want)
	}
}

const digestModule = "org.apache.zookeeper.server.auth.DigestLoginModule"

func digestClient(t *testing.T, dir, user, password string) string {
	t.Helper()
	return write(t, dir, user+".jaas", fmt.Sprintf("Client {\n  %s required\n  username=%q\n  password=%q;\n};\n", digestModule, user, password))
}

// kerberos is a JAAS section of that module.
func kerberos(section, keytab, principal string) string {
	return fmt.Sprintf("%s {\n  com.sun.security.auth.module.Krb5LoginModule required\n  useKeyTab=true\n  keyTab=%q\n  storeKey=true\n"+
		"  useTicketCache=false\n  principal=%q;\n};\n", section, keytab, principal)
}
