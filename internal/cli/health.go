package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/server/local"
)

// maxHealthBytes limits how much of the response is read.
const maxHealthBytes = 64 << 10

const defaultAdmin, defaultAdminPort = "http://127.0.0.1:8080", 8080

func healthCommand() *cobra.Command {
	var admin string
	var alive bool
	var timeout time.Duration
	cmd := &cobra.Command{
		Use:   "health",
		Short: "Check that this hquorum server accepts clients (for probes)",
		Long: `Asks a server whether it serves clients and accepts writes (/readyz), and prints the answer.
With --alive it only checks that the process answers (/healthz). If --admin lists several servers,
all must pass.

Exit code: 0 yes; 1 no, or no answer.`,
		Example: `  hquorum health
  hquorum health --admin http://10.0.0.1:8080 || echo "not ready"`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, cancel := context.WithTimeout(cmd.Context(), timeout)
			defer cancel()
			// Do not use a proxy: the server is usually on this machine.
			transport := &http.Transport{DisableKeepAlives: true}
			if admin = cmp.Or(admin, adminFromEnv(input.LookupEnv)); admin == "" {
				admin = defaultAdmin
				// If several quorums run on this machine, use the one that has the default admin port.
				found, _, err := thisMachine.find()
				if found == nil && err == nil {
					found = thisMachine.waitingServer()
				}
				if found != nil {
					admin, transport = local.URL, found.Transport()
				} else if errors.Is(err, local.ErrStranger) {
					return err
				} else if err := local.CheckPort(defaultAdminPort); err != nil {
					return fmt.Errorf("%w; to use it, name it with --admin", err)
				}
			}
			path := "/readyz"
			if alive {
				path = "/healthz"
			}
			response, err := healthOfAll(ctx, transport, splitAdmins(admin), path)
			if err != nil {
				return err
			}
			_, err = fmt.Fprintln(cmd.OutOrStdout(), response)
			return err
		},
	}
	cmd.Flags().StringVar(&admin, "admin", "", "URL of the server's --admin-listen (environment: HQUORUM_ADMIN or"+
		" HQUORUM_ADMIN_LISTEN; default: the server on this machine, or "+defaultAdmin+")")
	cmd.Flags().BoolVar(&alive, "alive", false, "only check that the process answers")
	cmd.Flags().DurationVar(&timeout, "timeout", 3*time.Second, "how long to wait for an answer")
	return cmd
}

// adminFromEnv returns the admin URL that the environment names, or "". In a server's own environment, such as its
// container, that is the server's admin port.
func adminFromEnv(lookup func(string) (string, bool)) string {
	if admin, _ := lookup("HQUORUM_ADMIN"); admin != "" {
		return admin
	}
	var o config.Options
	o.AdminListen, _ = lookup(input.EnvName("admin-listen"))
	host, port, err := net.SplitHostPort(strings.TrimSpace(o.AdminAddress()))
	if err != nil {
		return ""
	}
	switch host { // replace a wildcard address
	case "0.0.0.0":
		host = "127.0.0.1"
	case "::":
		host = "::1"
	}
	return "http://" + net.JoinHostPort(host, port)
}

// healthOfAll calls health for all servers concurrently. If there are several, each line and error names its server.
func healthOfAll(ctx context.Context, transport http.RoundTripper, admins []string, path string) (string, error) {
	if len(admins) == 1 {
		return health(ctx, transport, admins[0], path)
	}
	lines, failures := make([]string, len(admins)), make([]error, len(admins))
	var wg sync.WaitGroup
	for i, admin := range admins {
		where, err := AdminURL(admin)
		if err != nil {
			failures[i] = err
			continue
		}
		wg.Go(func() {
			response, err := health(ctx, transport, admin, path)
			lines[i] = where.Host + ": " + response
			if err != nil {
				failures[i] = fmt.Errorf("%s: %w", where.Host, err)
			}
		})
	}
	wg.Wait()
	return strings.Join(lines, "\n"), errors.Join(failures...)
}

// health returns the response body for path. It returns an error unless the status is 200.
func health(ctx context.Context, transport http.RoundTripper, admin, path string) (string, error) {
	where, err := AdminURL(admin)
	if err != nil {
		return "", err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, adminBase(where)+path, nil)
	if err != nil {
		return "", err
	}
	response, err := (&http.Client{Transport: transport}).Do(request)
	if err != nil {
		return "", fmt.Errorf("no answer: does hquorum run there (systemctl status hquorum), on this port? %w", err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxHealthBytes))
	if err != nil {
		return "", err
	}
	text := strings.TrimSpace(string(body))
	if !isHealthAnswer(response) {
		return "", fmt.Errorf("another program than hquorum answers at %s (%s): `ss -ltnp` names it. Stop it, or give "+
			"hquorum another --admin-listen", where.Host, response.Status)
	}
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s says %d: %s", path, response.StatusCode, text)
	}
	return text, nil
}

// isHealthAnswer reports whether a response may come from hquorum. hquorum answers in plain text.
func isHealthAnswer(response *http.Response) bool {
	plain := strings.HasPrefix(response.Header.Get("Content-Type"), "text/plain")
	switch response.StatusCode {
	case http.StatusOK:
		return plain && response.Header.Get("Cache-Control") == "no-store"
	case http.StatusForbidden, http.StatusServiceUnavailable:
		return plain
	}
	return false
}
