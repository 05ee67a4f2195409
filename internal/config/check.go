package config

import (
	"encoding/base64"
	"fmt"
	"net"
	"net/url"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/shim/store/etcd"
)

// sessionTimeoutLimit is the upper bound of --max-session-timeout.
const sessionTimeoutLimit = 24 * time.Hour

// Check validates the options as a whole. The error is one line that names the option. Check opens nothing.
func (o *Options) Check() error {
	if len(o.Listen) == 0 && len(o.TLS.Listen) == 0 {
		return fmt.Errorf("--listen is empty: give an address such as :2181")
	}
	for _, check := range []func() error{
		func() error { return checkValues(o.flags) },
		o.checkAddresses, o.checkTLS, o.checkSASL, o.checkPeerPort, o.checkMembers, o.checkRelay,
	} {
		if err := check(); err != nil {
			return err
		}
	}
	for _, parent := range o.ZnodeParents {
		if !strings.HasPrefix(parent, "/") || path.Clean(parent) != parent {
			return fmt.Errorf("--znode-parent %q is not the path of a znode, such as /hbase", parent)
		}
	}
	if err := doctor.CheckSilence(o.Silence); err != nil {
		return fmt.Errorf("--silence %w", err)
	}
	if err := o.checkUnreachableTimeout(); err != nil {
		return err
	}
	if _, err := o.Networks(); err != nil {
		return err
	}
	switch {
	case o.Pprof && o.AdminListen == "":
		return fmt.Errorf("--pprof needs --admin-listen: profiles are served there")
	case !traceable(o.TraceEndpoint):
		return fmt.Errorf("--trace-endpoint is not the URL of an OTLP/gRPC receiver, such as http://127.0.0.1:4317; give secrets in OTEL_EXPORTER_OTLP_HEADERS")
	case o.DataDir == "":
		return fmt.Errorf("--data-dir is empty: name a directory")
	case o.Embedded() && (o.External.TLS.CA != "" || o.External.TLS.Cert != "" || o.External.User != ""):
		return fmt.Errorf("--etcd-cacert, --etcd-cert and --etcd-user need --etcd-endpoints: the embedded etcd has no client port")
	case o.External.Password != "" && o.External.PasswordFile != "":
		return fmt.Errorf("--etcd-password and --etcd-password-file both set the password: give one of them")
	case (o.External.TLS.Cert == "") != (o.External.TLS.Key == ""):
		return fmt.Errorf("--etcd-cert and --etcd-key go together: give both or neither")
	case o.MaxSessionTimeout < o.MinSession():
		return refuseValue(o.flags.Lookup("max-session-timeout"),
			fmt.Sprintf("is shorter than the minimum of %v", o.MinSession()))
	case o.MaxSessionTimeout > sessionTimeoutLimit:
		return fmt.Errorf("--max-session-timeout %v is too long: at most 24h", o.MaxSessionTimeout)
	case o.MaxBuffer > 1<<28:
		return fmt.Errorf("--jute-maxbuffer %d is too large: at most %d", o.MaxBuffer, 1<<28)
	}
	if o.SuperDigest != "" {
		if err := checkDigest(o.SuperDigest); err != nil {
			return err
		}
	}
	return CheckPrefix(o.External.Prefix)
}

// CheckPrefix validates the value of --prefix.
func CheckPrefix(prefix string) error {
	if etcd.CheckPrefix(prefix) != nil {
		return fmt.Errorf("--prefix %q must start and end with /, such as /hquorum/", prefix)
	}
	return nil
}

// MinSession returns the shortest session timeout: the option, or two ticks.
func (o *Options) MinSession() time.Duration {
	if o.MinSessionTimeout != 0 {
		return o.MinSessionTimeout
	}
	return 2 * o.TickTime
}

// traceable reports whether endpoint is empty, or an HTTP or HTTPS URL without credentials.
func traceable(endpoint string) bool {
	if endpoint == "" {
		return true
	}
	u, err := url.Parse(endpoint)
	return err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != "" && u.User == nil
}

func (o *Options) checkAddresses() error {
	admin := []string{o.AdminListen}
	if o.AdminListen == "" {
		admin = nil
	}
	for _, option := range []struct {
		flag      string
		addresses []string
	}{{"--listen", o.Listen}, {"--listen-tls", o.TLS.Listen}, {"--admin-listen", admin}, {"--etcd-endpoints", o.External.Endpoints}} {
		for _, address := range option.addresses {
			if option.flag == "--etcd-endpoints" {
				address = strings.TrimPrefix(strings.TrimPrefix(address, "http://"), "https://")
			}
			if err := checkAddress(option.flag, address); err != nil {
				return err
			}
		}
	}
	return nil
}

func checkAddress(flag, address string) error {
	_, port, err := net.SplitHostPort(address)
	if err == nil {
		var n uint64
		if n, err = strconv.ParseUint(port, 10, 16); err == nil && n == 0 && flag == "--etcd-endpoints" {
			err = strconv.ErrRange
		}
	}
	if err != nil {
		if strings.Count(address, ":") > 1 {
			return fmt.Errorf("%s %q is not host:port; put an IPv6 address in brackets, such as [::1]:2181", flag, address)
		}
		return fmt.Errorf("%s %q is not host:port, such as 127.0.0.1:2181 or :2181", flag, address)
	}
	return nil
}

// checkDigest validates --super-digest. The error never quotes the value, which is a secret.
func checkDigest(digest string) error {
	user, hash, ok := strings.Cut(digest, ":")
	sum, err := base64.StdEncoding.DecodeString(hash)
	if !ok || user == "" || err != nil || len(sum) != 20 {
		return fmt.Errorf("--super-digest must be USER:<base64 of the SHA-1 of USER:password>, such as super:$(printf super:PASSWORD | openssl dgst -sha1 -binary | base64)")
	}
	return nil
}

// minQuotaBytes is enough for an empty database and a few batches.
const minQuotaBytes = 16 << 20
