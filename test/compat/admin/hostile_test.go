package admin

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// CVE-2026-24308: secrets in what is logged, or in what operators are told. None of those that the server is given,
// or makes, is in its log at debug level, in its answers, metrics or four-letter words.
func TestSecretsAreNotTold(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	digest := base64.StdEncoding.EncodeToString([]byte("marked-super-digest!"))
	server := startHquorum(t, "--log-level", "debug", "--super-digest", "super:"+digest, "--4lw-whitelist", "*")
	client := busy(t, server.Addr())
	if err := client.AddAuth("digest", []byte("somebody:marked-password")); err != nil {
		t.Fatal(err)
	}
	if err := client.AddAuth("digest", []byte("super:marked-guess")); err != nil { // one more identity, but not that of the super user
		t.Fatal(err)
	}
	acl := zk.DigestACL(zk.PermAll, "somebody", "marked-password")
	if _, err := client.Create("/closed", []byte("x"), 0, acl); err != nil {
		t.Fatal(err)
	}
	session := fmt.Sprintf("%v", client.SessionID())
	told := map[string]string{}
	for _, path := range []string{"/metrics", "/readyz?verbose", "/healthz", "/commands", "/v1/about", "/v1/sessions", "/v1/znode?path=/closed"} {
		_, told[path] = get(t, "http://"+server.AdminAddr()+path)
	}
	for _, command := range []string{
		"configuration", "connections", "dump", "environment", "initial_configuration", "monitor", "server_stats", "stats", "system_properties",
		"watches", "watches_by_path", "snapshot", "restore", "nonsense",
	} {
		_, told[command] = get(t, "http://"+server.AdminAddr()+"/commands/"+command)
	}
	for _, word := range []string{"conf", "cons", "dump", "envi", "mntr", "srvr", "stat", "wchc", "wchp"} {
		told[word] = say(t, server.Addr(), word)
	}
	log, err := os.ReadFile(filepath.Join(server.Dir, "hquorum.log"))
	if err != nil {
		t.Fatal(err)
	}
	told["the log"] = string(log)
	if !strings.Contains(told["connections"], session) {
		t.Errorf("no session %s in\n%s", session, told["connections"])
	}
	_, hash, _ := strings.Cut(acl[0].ID, ":")
	secrets := map[string]string{"the super user's digest": digest, "a guess": "marked-guess", "a password": "marked-password", "an ACL's digest": hash}
	for what, secret := range secrets {
		for where, text := range told {
			for _, form := range []string{secret, hex.EncodeToString([]byte(secret)), base64.StdEncoding.EncodeToString([]byte(secret))} {
				if strings.Contains(text, form) {
					t.Errorf("%s is in %s", what, where)
				}
			}
		}
	}
}

// CVE-2017-5637: four-letter words that cost a server much, asked by anybody. They are refused unless the whitelist
// has them; over HTTP one of them is answered at a time.
func TestExpensiveWordsAreRefused(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	server := startHquorum(t)
	for _, word := range []string{"wchp", "wchc", "wchs", "dump", "cons", "mntr", "conf", "envi", "crst", "srst", "dirs"} {
		if got, want := say(t, server.Addr(), word), word+" is not executed because it is not in the whitelist.\n"; got != want {
			t.Errorf("%s: %q", word, got)
		}
	}
	done := make(chan error)
	const askers = 50
	for range askers {
		go func() {
			answer, err := http.Get("http://" + server.AdminAddr() + "/commands/watches_by_path")
			if err == nil {
				_, err = io.Copy(io.Discard, answer.Body)
				answer.Body.Close()
			}
			done <- err
		}()
	}
	for range askers {
		if err := <-done; err != nil {
			t.Error(err)
		}
	}
	if got := say(t, server.Addr(), "ruok"); got != "imok" {
		t.Errorf("ruok: %q", got)
	}
}

// Clients that send too much, or never finish, are cut; others are answered meanwhile.
func TestAdminPortUnderAttack(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	server := startHquorum(t)
	for range 200 {
		c, err := net.Dial("tcp", server.AdminAddr())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if _, err := io.WriteString(c, "GET /rea"); err != nil {
			t.Fatal(err)
		}
	}
	if status, text := get(t, "http://"+server.AdminAddr()+"/readyz"); status != http.StatusOK {
		t.Errorf("readyz: %d %s", status, text)
	}
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+server.AdminAddr()+"/readyz", nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("X-Long", strings.Repeat("x", 1<<20))
	if answer, err := http.DefaultClient.Do(request); err == nil {
		answer.Body.Close()
		if answer.StatusCode != http.StatusRequestHeaderFieldsTooLarge {
			t.Errorf("a megabyte of header: %s", answer.Status)
		}
	}
	for path, want := range map[string]int{"/commands/restore": http.StatusMethodNotAllowed, "/metrics": http.StatusMethodNotAllowed} {
		answer, err := http.Post("http://"+server.AdminAddr()+path, "application/octet-stream", bytes.NewReader(make([]byte, 1<<20)))
		if err != nil {
			continue // it was cut
		}
		answer.Body.Close()
		if answer.StatusCode != want {
			t.Errorf("POST %s: %s", path, answer.Status)
		}
	}
}

// say asks a four-letter word.
func say(t *testing.T, address, word string) string {
	t.Helper()
	c, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if err := c.SetDeadline(time.Now().Add(20 * time.Second)); err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(c, word); err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(c)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
