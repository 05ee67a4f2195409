package config

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/certs"
)

const zooTLSFiles = "secureClientPort=2281\nssl.keyStore.location=/s.p12\nssl.trustStore.location=/t.jks\n"

func TestZooCfgTLS(t *testing.T) {
	o, warnings, err := fill(t, nil, nil, "", `
clientPort=2181
secureClientPort=2281
secureClientPortAddress=10.0.0.1
client.portUnification=true
serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory
authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider
zookeeper.ssl.keyStore.location=/s.p12
ssl.keyStore.password=hunter2
ssl.keyStore.type=PKCS12
ssl.trustStore.location=/t.jks
ssl.trustStore.passwordPath=/secret
ssl.trustStore.type=JKS
ssl.clientAuth=WANT
ssl.protocol=TLSv1.3
ssl.enabledProtocols=TLSv1.3, TLSv1.2,TLSv1.1
ssl.ciphersuites=TLS_A, TLS_B
ssl.hostnameVerification=true
ssl.clientHostnameVerification=true
ssl.handshakeDetectionTimeoutMillis=700
ssl.crl=false
X509AuthenticationProvider.superUser=CN=root,O=Example
netty.server.outstandingHandshake.limit=250
`)
	if err != nil {
		t.Fatal(err)
	}
	want := TLS{
		Listen: []string{"10.0.0.1:2281"}, Both: true, CAPasswordFile: "/secret", MinVersion: "TLSv1.2", MaxVersion: "TLSv1.3",
		Options: certs.Options{
			Identity: certs.Store{Path: "/s.p12", Type: "PKCS12", Password: "hunter2"}, Trust: certs.Store{Path: "/t.jks", Type: "JKS"},
			ClientAuth: certs.Want, ClientAddress: true,
		},
	}
	if o.MaxHandshakes != 250 || o.DetectTLS != 700*time.Millisecond || o.X509Super != "CN=root,O=Example" {
		t.Errorf("%d handshakes, %v, super %q", o.MaxHandshakes, o.DetectTLS, o.X509Super)
	}
	got := o.TLS
	if !slices.Equal(got.Listen, want.Listen) || !slices.Equal(got.CipherSuites, []string{"TLS_A", "TLS_B"}) {
		t.Errorf("listen %q, suites %q", got.Listen, got.CipherSuites)
	}
	got.Listen, got.CipherSuites, want.Listen = nil, nil, nil
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	if len(warnings) != 1 || !strings.Contains(warnings[0], "left out: TLSv1.1") {
		t.Errorf("warnings: %q", warnings)
	}
}

func TestZooCfgTLSAddress(t *testing.T) {
	o, _, err := fill(t, nil, nil, "", "secureClientPortAddress=[::1]\n"+zooTLSFiles)
	if err != nil || !slices.Equal(o.TLS.Listen, []string{"[::1]:2281"}) {
		t.Errorf("listen %q, %v", o.TLS.Listen, err)
	}
}

// What a ZooKeeper does not open in plaintext is not opened in plaintext here.
func TestNoPlainPortWithoutOne(t *testing.T) {
	o, _, err := fill(t, nil, nil, "", zooTLSFiles)
	if err != nil || len(o.Listen) != 0 || !slices.Equal(o.TLS.Listen, []string{":2281"}) || o.TLS.Both {
		t.Errorf("listen %q and %q, %v", o.Listen, o.TLS.Listen, err)
	}
	o, _, err = fill(t, []string{"--listen=:1"}, nil, "", zooTLSFiles)
	if err != nil || !slices.Equal(o.Listen, []string{":1"}) {
		t.Errorf("listen %q, %v", o.Listen, err)
	}
	o, _, err = fill(t, []string{"--listen="}, nil, "", zooTLSFiles)
	if err != nil || len(o.Listen) != 0 {
		t.Errorf("listen %q, %v", o.Listen, err)
	}
}

func TestBadTLS(t *testing.T) {
	const files, plain = " --tls-cert-file=c --tls-client-ca-file=a", "listen: :2181"
	for name, c := range map[string]struct{ args, zoo, want string }{
		"address":                  {"--listen-tls=2281" + files, "", `--listen-tls "2281" is not host:port`},
		"no certificate":           {"--listen-tls=:1", "", "need --tls-cert-file"},
		"no authorities":           {"--listen-tls=:1 --tls-cert-file=c", "", "needs --tls-client-ca-file"},
		"files for nothing":        {"--tls-cert-file=c", "", "give one of these"},
		"who shows what":           {"--listen-tls=:1 --tls-client-auth=maybe" + files, "", "use need, want or none"},
		"old version":              {"--listen-tls=:1 --tls-min-version=TLS1.1" + files, "", "use TLS1.2 or TLS1.3"},
		"versions":                 {"--listen-tls=:1 --tls-min-version=1.3 --tls-max-version=1.2" + files, "", "is below"},
		"handshakes":               {"--listen-tls=:1 --tls-max-handshakes=0" + files, "", "at least 1"},
		"detection":                {"--listen-tls=:1 --tls-detection-timeout=0" + files, "", "--tls-detection-timeout 0s is too small: at least 1ms"},
		"crl":                      {"", zooTLSFiles + "ssl.crl=true", "not checked for revocation"},
		"ocsp":                     {"", zooTLSFiles + "ssl.ocsp=true", "not checked for revocation"},
		"a class":                  {"", zooTLSFiles + "ssl.context.supplier.class=a.B", "Java classes cannot be loaded"},
		"another scheme":           {"", zooTLSFiles + "ssl.authProvider=mine", "Java classes cannot be loaded"},
		"other names":              {"", zooTLSFiles + "ssl.x509.clientCertIdType=SAN", "by the subject of their certificate"},
		"only old versions":        {"", zooTLSFiles + "ssl.enabledProtocols=TLSv1.1", "supports only TLSv1.2 and TLSv1.3"},
		"an address without port":  {"", "secureClientPortAddress=a", "secureClientPort is not"},
		"a port without files":     {"", "secureClientPort=2281", "need --tls-cert-file"},
		"a port without authority": {"", "secureClientPort=2281\nssl.keyStore.location=/s.pem", "needs --tls-client-ca-file"},
	} {
		_, _, err := fill(t, strings.Fields(c.args), nil, plain, c.zoo)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
	// None of these is a fault.
	for name, c := range map[string]struct{ args, zoo string }{
		"nobody shows anything":  {"--listen-tls=:1 --tls-cert-file=c --tls-client-auth=none", ""},
		"both on one port":       {"--port-unification" + files, ""},
		"no limit in ZooKeeper":  {"", zooTLSFiles + "netty.server.outstandingHandshake.limit=-1"},
		"what is always so":      {"", zooTLSFiles + "client.certReload=true\nssl.authProvider=x509\nssl.x509.clientCertIdType=SDN\nfips-mode=false"},
		"names of hosts are off": {"", zooTLSFiles + "ssl.hostnameVerification=false\nssl.clientHostnameVerification=true"},
	} {
		if o, _, err := fill(t, strings.Fields(c.args), nil, plain, c.zoo); err != nil || o.TLS.ClientAddress {
			t.Errorf("%s: %v, %+v", name, err, o.TLS)
		}
	}
}

func TestPlainPortBesideTLS(t *testing.T) {
	files := map[string]string{"HQUORUM_TLS_CERT_FILE": "c", "HQUORUM_TLS_CLIENT_AUTH": "none"}
	for _, c := range []struct{ args, variable, yaml, zoo, want string }{
		{args: "--listen-tls=:2281 --listen="},
		{zoo: "secureClientPort=2281"},
		{zoo: "secureClientPort=2281\nclientPort=2181", want: ":2181"},
		{args: "--listen-tls=:2281 --listen=:2181", want: ":2181"},
		{variable: ":2281", yaml: "listen: :2181", want: ":2181"},
		{args: "--listen-tls=:2281", zoo: "clientPort=2181", want: ":2181"},
		{args: "--port-unification", want: ":2181"},
		{args: "--port-unification --listen-tls=", want: ":2181"},
	} {
		files["HQUORUM_LISTEN_TLS"] = c.variable
		o, _, err := fill(t, strings.Fields(c.args), files, c.yaml, c.zoo)
		if got := strings.Join(o.Listen, ","); err != nil || got != c.want {
			t.Fatalf("%+v: got the plain port %q, %v; want %q", c, got, err, c.want)
		}
		printed, _, err := YAML(Effective(o.flags))
		again, _, failed := fill(t, nil, nil, string(printed), "")
		if got := strings.Join(again.Listen, ","); err != nil || failed != nil || got != c.want {
			t.Errorf("%+v, printed and read again: got %q, %v, %v; want %q", c, got, err, failed, c.want)
		}
	}
}

// The refusal has both lines in the form of the source, and each works as a shell or an editor passes it on.
func TestTLSPortAlone(t *testing.T) {
	const files = "tls-cert-file: c\ntls-client-auth: none\n"
	for name, try := range map[string]func(line string) (*Options, []string, error){
		"flag": func(line string) (*Options, []string, error) {
			args := strings.Fields("--listen-tls=:2281 " + line)
			for i := range args {
				args[i] = unquote(args[i])
			}
			return fill(t, args, nil, files, "tickTime=2000")
		},
		"variable": func(line string) (*Options, []string, error) {
			name, value, _ := strings.Cut(line, "=")
			return fill(t, nil, map[string]string{"HQUORUM_LISTEN_TLS": ":2281", name: unquote(value)}, files, "")
		},
		"file": func(line string) (*Options, []string, error) {
			return fill(t, nil, nil, files+"listen-tls: :2281\n"+line, "")
		},
	} {
		_, _, err := try("")
		parts := strings.Split(fmt.Sprint(err), "`")
		if len(parts) != 5 {
			t.Fatalf("%s: got %v; want a refusal with two lines", name, err)
		}
		for line, want := range map[string]string{parts[1]: ":2181", parts[3]: ""} {
			if o, _, err := try(line); err != nil || strings.Join(o.Listen, ",") != want {
				t.Errorf("%s with %s: got the plain port %q, %v; want %q", name, line, o.Listen, err, want)
			}
		}
	}
}
