package member

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/storage/record"
)

// A finding is what a member has found when it verified its checksums: the text of the damage, or "" for none. Members
// compare findings as text, so these texts must stay the same between releases.
const maxFindingBytes = 64 << 10

// findings returns the handler that answers askFinding.
func (c *integrityChecker) findings(s *embedded.Server) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("member") != s.ID() {
			http.Error(w, "another member has this address now", http.StatusConflict)
			return
		}
		rev, err := strconv.ParseInt(r.FormValue("revision"), 10, 64)
		if err != nil || rev < 0 {
			http.Error(w, "revision must be a number of 0 or more", http.StatusBadRequest)
			return
		}
		if rev == 0 && c.isCopy() { // the caller is counting the witnesses against its own data
			http.Error(w, "this member's data is an unconfirmed copy", http.StatusConflict)
			return
		}
		switch _, err := c.verifyAt(r.Context(), s, rev); {
		case errors.Is(err, record.ErrDamaged):
			_, _ = io.WriteString(w, err.Error()) // the caller may have gone
		case err != nil:
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	}
}

// askFinding returns a member's finding at rev, or at its own current revision if rev is 0.
func (c *integrityChecker) askFinding(
	ctx context.Context, m bootstrap.Member, rev int64, timeout time.Duration,
) (finding string, err error) {
	client := &http.Client{Transport: c.Peers.Transport, Timeout: timeout}
	question := fmt.Sprintf("%s?member=%s&revision=%d", embedded.CheckPath, m.ID, rev)
	err = errors.New("the member has no address")
	for _, url := range m.URLs {
		finding, err = getFinding(ctx, client, url+question)
		if err == nil {
			break
		}
	}
	return finding, err
}

func getFinding(ctx context.Context, client *http.Client, url string) (string, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return "", err
	}
	resp, err := client.Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return "", errors.New(resp.Status)
	}
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxFindingBytes))
	return string(text), err
}
