package transport

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"syscall"
)

// absent reports that nobody is there, as opposed to a network that has yet to let this member through.
func absent(err error) bool {
	var unknown *net.DNSError
	return errors.Is(err, syscall.ECONNREFUSED) || errors.As(err, &unknown) && unknown.IsNotFound
}

// Explain turns the error of a greeting into bootstrap.Reply's Failure.
func (p *Client) Explain(err error) string {
	var (
		name      x509.HostnameError
		invalid   x509.CertificateInvalidError
		status    StatusError
		operation *net.OpError
	)
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return "refuses connections (does hquorum run there, with this list?)"
	case errors.As(err, new(*net.DNSError)):
		return "does not resolve (is the name right?)"
	case errors.Is(err, errStalls):
		return "accepts connections, but does not answer (is its process paused, or does the network drop large " +
			"packets? Compare the MTU)"
	case errors.As(err, &name) && p.member.SecretFile != "" && p.member.TLS.Cert == "":
		return fmt.Sprintf("calls itself %s, so the lists differ or the name leads to another member (use the same "+
			"--members, with the same spelling, on all)", namesIn(name.Certificate))
	case errors.As(err, &name):
		return fmt.Sprintf("has a certificate for another address, %s (check the list, and its --name or --peer-cert)",
			namesIn(name.Certificate))
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return "has a certificate that has expired (renew its --peer-cert)"
	case errors.As(err, new(*tls.CertificateVerificationError)), errors.As(err, &operation) &&
		operation.Op == "remote error":
		if p.member.SecretFile != "" {
			return "has another secret (copy the same --secret-file to all members)"
		}
		return "does not share this server's TLS trust (check --peer-cacert and --peer-cert on both)"
	case errors.Is(err, http.ErrSchemeMismatch):
		return "does not use TLS (use the same --members and --secret-file on all)"
	case errors.As(err, &status) && status.code == http.StatusUpgradeRequired:
		return "requires TLS (use the same --members and --secret-file on all)"
	case errors.As(err, &status), errors.As(err, new(*json.SyntaxError)), errors.As(err, new(tls.RecordHeaderError)):
		return "is not the peer port of an hquorum (check the port)"
	case errors.Is(err, io.EOF), errors.Is(err, syscall.ECONNRESET):
		return "closes the connection (is it the peer port, and is --peer-cert for this server's address?)"
	}
	return "does not answer (is the machine up, and does its firewall allow the port?)"
}

// namesIn returns the hosts that a certificate names. They are quoted, because nobody has verified them.
func namesIn(cert *x509.Certificate) string {
	hosts := slices.Clone(cert.DNSNames)
	for _, ip := range cert.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	return fmt.Sprintf("%.200q", strings.Join(slices.Compact(hosts), ", "))
}
