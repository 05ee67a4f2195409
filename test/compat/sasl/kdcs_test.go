package sasl

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/base/krb5"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	krb "github.com/hquorum/hquorum/kerberos"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// kdcWithAnn starts a KDC that counts the failed logins of ann, and returns its address and her keytab.
func kdcWithAnn(t *testing.T) (k *peer.KDC, address, keys string) {
	k = kdc(t)
	keys = keytab(t, k, "ann", "ann", service)
	_, err := k.Run(t.Context(), "kadmin.local", "modprinc", "+requires_preauth", "ann")
	conf, unread := krb5.ReadConfig(k.Conf())
	if err != nil || unread != nil {
		t.Fatal(err, unread)
	}
	return k, conf.Primary(realm), keys
}

// silentKDC accepts connections, and never answers.
func silentKDC(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	peer.EndWith(t, l.Close)
	return l.Addr().String()
}

func confWithTwoKDCs(t *testing.T, first, second, primary string) string {
	return write(t, t.TempDir(), "krb5.conf", fmt.Sprintf("[libdefaults]\ndefault_realm = %s\n"+
		"[realms]\n%[1]s = {\nkdc = %s\nkdc = %s\nmaster_kdc = %s\n}\n", realm, first, second, primary))
}

func TestLoginSurvivesOneBadKDCOfTwo(t *testing.T) {
	suite.In(t, suite.Compat)
	current, good, keys := kdcWithAnn(t)
	_, lagging, _ := kdcWithAnn(t) // it has another key for ann
	silent := silentKDC(t)
	content, err := os.ReadFile(keys)
	if err != nil {
		t.Fatal(err)
	}
	logIn := func(conf, keys string) error {
		client, err := krb.Open(krb.Options{Keytab: keys, Principal: "ann", Config: conf})
		if err == nil {
			ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second) // less than one KDC's timeout
			defer cancel()
			_, err = client.Begin(ctx, "zookeeper", "localhost")
		}
		return err
	}
	for name, conf := range map[string]string{
		"the first is silent":  confWithTwoKDCs(t, silent, good, ""),
		"the second is silent": confWithTwoKDCs(t, good, silent, ""),
		"the first is down":    confWithTwoKDCs(t, peer.FreeAddress(t), good, ""),
		"the first lags":       confWithTwoKDCs(t, lagging, good, good),
		"the second lags":      confWithTwoKDCs(t, good, lagging, ""),
	} {
		for range 5 {
			if err := logIn(conf, keys); err != nil {
				t.Fatalf("%s: got %v, want a ticket", name, err)
			}
		}
	}

	err = logIn(confWithTwoKDCs(t, silent, lagging, ""), write(t, t.TempDir(), "copy", string(content)))
	if !errors.Is(err, krb.ErrKDC) || !strings.Contains(err.Error(), silent) ||
		!strings.Contains(err.Error(), lagging) {
		t.Errorf("with a silent primary: got %v, want an unconfirmed refusal that names both KDCs", err)
	}

	keytab(t, current, "newer", "ann")
	for range 5 {
		if err := logIn(confWithTwoKDCs(t, lagging, good, good), keys); !errors.Is(err, krb5.ErrWrongKey) {
			t.Errorf("with an old key: got %v, want %v", err, krb5.ErrWrongKey)
		}
	}
	account, err := current.Run(t.Context(), "kadmin.local", "getprinc", "ann")
	if !strings.Contains(account, "Failed password attempts: 1\n") {
		t.Errorf("got %s, %v; want one failed attempt", account, err)
	}
}

func TestCommandsBlameTheKDC(t *testing.T) {
	suite.In(t, suite.Compat)
	_, _, keys := kdcWithAnn(t)
	server := peer.Serve(t, 1, peer.HquorumOptions{})[0]
	blame := regexp.MustCompile("has not accepted|nothing listens|did not answer within")
	for _, address := range []string{silentKDC(t), peer.FreeAddress(t)} {
		t.Setenv("KRB5_CONFIG", confWithTwoKDCs(t, address, address, ""))
		for _, line := range []string{"zk whoami", "status"} {
			args := append(strings.Fields(line), "--timeout", "3s", "--zk", server.Addr(), "--zk-sasl-keytab", keys)
			out, err := exec.CommandContext(t.Context(), server.Binary(), args...).CombinedOutput()
			if err == nil || !strings.Contains(string(out), address) || blame.Match(out) {
				t.Errorf("%s: got %s, %v; want an error about the KDC at %s", line, out, err, address)
			}
		}
	}
}
