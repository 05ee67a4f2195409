package server

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/migrate"
	"github.com/hquorum/hquorum/internal/server/peerstatus"
	"github.com/hquorum/hquorum/sasl"
)

// trialPath is the endpoint at which a member asks another one to try its keytab.
const trialPath = "/trial"

// logins implements migrate.Logins, and serves trialPath.
type logins struct {
	name   string
	sasl   sasl.Options
	own    sourceapi.TrafficRecorder
	census *peerstatus.Collector
}

// ServeHTTP implements http.Handler.
func (l *logins) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	_ = json.NewEncoder(w).Encode(migrate.CheckKerberos(r.Context(), l.name, l.sasl)) // the caller may have gone
}

// Trials implements migrate.Logins.
func (l *logins) Trials(ctx context.Context) []migrate.KerberosCheck {
	if l.sasl.Keytab == "" {
		return nil
	}
	// After a start, the servers need up to two rounds of the census to learn each other's addresses.
	_ = timeouts.Sleep(ctx, timeouts.Answer) // if ctx has ended, the trials say so
	others := peerstatus.AskAll[migrate.KerberosCheck](ctx, l.census, trialPath, migrate.KerberosCheckTimeout)
	return append(slices.Collect(maps.Values(others)), migrate.CheckKerberos(ctx, l.name, l.sasl))
}

// Clients implements migrate.Logins. What it cannot find out now is missing, because the move asks again.
func (l *logins) Clients(ctx context.Context) ([]*hbasemodel.Session, []hbasemodel.RefusedLogin) {
	sessions, _ := l.own.Sessions(ctx)
	l.census.AddSessions(ctx, sessions)
	traffic, err := l.own.Traffic(ctx)
	if err != nil {
		return nil, nil
	}
	l.census.AddTraffic(traffic)
	return sessions, traffic.Logins
}
