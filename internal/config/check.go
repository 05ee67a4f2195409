package config

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"path"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/shim/store/etcd"
)

// This file validates the options as a whole, after all sources have been read. Single values are parsed in values.go.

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
	case !isTraceEndpoint(o.TraceEndpoint):
		return fmt.Errorf("--trace-endpoint is not the URL of an OTLP/gRPC receiver, such as http://127.0.0.1:4317; " +
			"give secrets in OTEL_EXPORTER_OTLP_HEADERS")
	case o.DataDir == "":
		return fmt.Errorf("--data-dir is empty: name a directory")
	case o.Embedded() && (o.External.TLS.CA != "" || o.External.TLS.Cert != "" || o.External.User != ""):
		return fmt.Errorf("--etcd-cacert, --etcd-cert and --etcd-user need --etcd-endpoints: the embedded etcd has " +
			"no client port")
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

// isTraceEndpoint reports whether endpoint is empty, or an HTTP or HTTPS URL without credentials.
func isTraceEndpoint(endpoint string) bool {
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
	}{
		{"--listen", o.Listen}, {"--listen-tls", o.TLS.Listen}, {"--admin-listen", admin},
		{"--etcd-endpoints", o.External.Endpoints},
	} {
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
			return fmt.Errorf("%s %q is not host:port; put an IPv6 address in brackets, such as [::1]:2181", flag,
				address)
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
		return fmt.Errorf("--super-digest must be USER:<base64 of the SHA-1 of USER:password>, such as " +
			"super:$(printf super:PASSWORD | openssl dgst -sha1 -binary | base64)")
	}
	return nil
}

// minQuotaBytes is enough for an empty database and a few batches.
const minQuotaBytes = 16 << 20

// Networks parses --crash-detection-networks.
func (o *Options) Networks() (networks []netip.Prefix, err error) {
	for _, text := range o.CrashNetworks {
		network, err := netip.ParsePrefix(text)
		if err != nil {
			return nil, fmt.Errorf("--crash-detection-networks %q is not a network, such as 10.2.0.0/16", text)
		}
		networks = append(networks, network)
	}
	return networks, nil
}

// minUnreachableTimeout leaves the members time to try other routes to a machine, and to ask the master twice.
const minUnreachableTimeout = 5 * time.Second

func (o *Options) checkUnreachableTimeout() error {
	switch {
	case o.UnreachableTimeout == 0:
	case o.UnreachableTimeout < minUnreachableTimeout:
		return refuseValue(o.flags.Lookup("unreachable-timeout"),
			fmt.Sprintf("is too short: give at least %v, such as 10s, or 0 to turn it off", minUnreachableTimeout))
	case !o.CrashDetection || o.KeepDepartures == 0:
		return errors.New("--unreachable-timeout needs crash detection: " +
			"remove --crash-detection=false and --keep-departures 0")
	case runtime.GOOS != "linux":
		return errors.New("--unreachable-timeout works only on Linux")
	}
	return nil
}

// imageServer matches host:port:port in the lists of servers that ZooKeeper's container images take.
var imageServer = regexp.MustCompile(`(\[[^]]+]|[\w.-]+):\d+:\d+`)

// CheckImage looks for the variables with which ZooKeeper's images form an ensemble. If this server would run alone
// instead, it returns an error, or only a warning if the server already has data.
func (o *Options) CheckImage(getenv func(string) (string, bool)) (warnings []string, err error) {
	for _, variable := range []string{"ZOO_SERVERS", "ZOOKEEPER_SERVERS"} {
		value, _ := getenv(variable)
		var hosts []string
		for _, match := range imageServer.FindAllStringSubmatch(value, -1) {
			if net.ParseIP(hostOf(match[1])).IsUnspecified() {
				match[1] = "NAME-OF-THIS-CONTAINER"
			}
			hosts = append(hosts, match[1])
		}
		if len(hosts) < 2 || !o.Alone() {
			continue
		}
		problem := fmt.Errorf("%s names %d servers, but hquorum does not use it, "+
			"so each of them is a separate quorum: "+
			"set HQUORUM_MEMBERS=%s and HQUORUM_SECRET_FILE=/run/secrets/hquorum on all, and mount the same file "+
			"from `hquorum secret FILE` there; for a single server, remove %[1]s",
			variable, len(hosts), strings.Join(hosts, ","))
		if !(datadir.Dir{Path: o.DataDir}).HasEtcd() {
			return nil, problem
		}
		warnings = append(warnings, problem.Error())
	}
	return warnings, nil
}
