package peer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"
)

const nginxConf = `daemon off;
master_process off;
pid nginx.pid;
events {}
http {
    access_log off;
    client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
    server {
        listen %s;
%s
    }
}
`

// StartNginx starts an nginx in dir, with one server at addr that has these directives. On Debian, as root, it installs
// nginx if that is missing.
func StartNginx(ctx context.Context, progress Progress, dir, addr, directives string) (*Process, error) {
	if err := EnsureProgram(ctx, progress, "nginx", "nginx"); err != nil {
		return nil, err
	}
	conf := filepath.Join(dir, "nginx.conf")
	if err := os.WriteFile(conf, fmt.Appendf(nil, nginxConf, addr, directives), 0o600); err != nil {
		return nil, err
	}
	p, err := startProcess("nginx", filepath.Join(dir, "log"), dir, nil, "nginx", "-p", dir, "-c", conf, "-e", "stderr")
	if err != nil {
		return nil, err
	}
	err = p.awaitReady(ctx, time.Minute, func() bool {
		c, err := net.Dial("tcp", addr)
		return err == nil && c.Close() == nil
	})
	if err != nil {
		return nil, errors.Join(err, p.Kill())
	}
	return p, nil
}
