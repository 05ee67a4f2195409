package textfmt

import "cmp"

// fields has the Go field for each flag that an error of a server can name.
var fields = map[string]string{
	"--data-dir": "Dir", "--etcd-quota": "Quota", "--journal-dir": "Journal", "--prefix": "Prefix",
	"--jute-maxbuffer": "MaxBuffer",

	"--etcd-endpoints": "Endpoints", "--etcd-user": "User", "--etcd-password": "Password",
	"--etcd-password-file": "PasswordFile", "--etcd-cert": "TLS.Cert", "--etcd-cacert": "TLS.CA",

	"--members": "Member.List", "--name": "Member.Name", "--secret-file": "Member.SecretFile",
	"--listen-peer": "Member.Listen", "--peer-cert": "Member.TLS.Cert", "--peer-key": "Member.TLS.Key",
	"--peer-cacert": "Member.TLS.CA",

	"--restored": "`hquorum serve --restored`", // no field does that
}

// FlagsAsFields returns the error of a server, which may be nil, for the Go program that runs that server. Its text names
// fields in place of hquorum's flags. Commands in backquotes, and etcd's own flags, stay as they are.
func FlagsAsFields(err error) error {
	if err == nil || command.Load() {
		return err
	}
	text := commandOrFlag.ReplaceAllStringFunc(err.Error(), func(found string) string {
		return cmp.Or(fields[found], found)
	})
	if text == err.Error() {
		return err
	}
	return &reworded{err, text}
}

type reworded struct {
	cause error
	text  string
}

func (e *reworded) Error() string { return e.text }
func (e *reworded) Unwrap() error { return e.cause }
