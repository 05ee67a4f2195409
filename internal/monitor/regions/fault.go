package regions

import (
	"cmp"
	"context"
	"errors"
	"net"
	"syscall"

	"github.com/hquorum/hquorum/catalog"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/hbaseclient"
	"github.com/hquorum/hquorum/locate"
)

// Kind is what kind of error a look-up met.
type Kind string

// The kinds.
const (
	QuorumAway   Kind = "quorum-unreachable"
	NoCluster    Kind = "no-such-cluster"
	MetaUnknown  Kind = "meta-not-assigned"  // no znode says where hbase:meta is
	MetaGone     Kind = "meta-server-gone"   // the znode says a server that is not up
	MetaRefused  Kind = "meta-server-away"   // it is up, and cannot be reached
	MetaSilent   Kind = "meta-server-silent" // it can, and does not answer
	MetaFailed   Kind = "meta-server-failed" // it answers with an exception
	MasterAbsent Kind = "no-active-master"
	MasterAway   Kind = "master-away"
	MasterSilent Kind = "master-silent"
	MasterFailed Kind = "master-failed"
	NoTable      Kind = "no-such-table"
	NoRegion     Kind = "no-region"
	BadQuestion  Kind = "bad-question"
	Busy         Kind = "busy"
	OutOfTime    Kind = "out-of-time"
	Protected    Kind = "protected"
	Other        Kind = "failed"
)

// Fault is an error as a person needs it.
type Fault struct {
	Kind Kind
	// Problem says what went wrong, as a sentence without a capital and a period.
	Problem string
	// What is unreachable, empty if nothing is: such as "the active master"; and
	// Server which one.
	What   string
	Server payload.ServerName
	// Check says what to look at next, empty if the error says it all.
	Check string
}

// Explain says of an error of an Pool, a Locator or a Catalog what it means.
func Explain(err error) Fault {
	f := classify(err)
	f.Problem = cmp.Or(f.Problem, err.Error())
	return f
}

// classify is like Explain, but leaves Problem empty if the error's own text will do.
func classify(err error) Fault {
	var meta *locate.MetaError
	var master *catalog.MasterError
	switch {
	case errors.Is(err, errProtected):
		return Fault{Kind: Protected, Check: textfmt.VisitorAdvice()}
	case errors.Is(err, ErrBusy):
		return Fault{Kind: Busy, Check: "ask again in a moment; if it stays so, a program asks without a pause"}
	case errors.Is(err, hbasemodel.ErrNoCluster) && !errors.Is(err, locate.ErrMeta) && !errors.Is(err, catalog.ErrNoMaster):
		return Fault{Kind: NoCluster}
	case errors.Is(err, locate.ErrQuorum):
		return Fault{Kind: QuorumAway, What: "the quorum", Check: "do the quorum's servers run, with a majority " +
			"(echo srvr | nc HOST 2181)? is the address right? does an hquorum reach its etcd (GET /readyz on its " +
			textfmt.FlagOrField("--admin-listen", "admin port") + ", hquorum check-backend)?"}
	case errors.As(err, &meta) && meta.Gone:
		return Fault{Kind: MetaGone, What: metaServer.name, Server: meta.Server, Check: "hquorum rs --dead says why it went; a master moves hbase:meta within a minute: is one active (hquorum masters)?"}
	case errors.As(err, &meta):
		return metaServer.fault(meta.Server, meta.Err)
	case errors.Is(err, locate.ErrUnassigned):
		return Fault{Kind: MetaUnknown, What: "hbase:meta", Check: "is a master active (hquorum masters)? " +
			"is it ready (hquorum doctor)? is " + textfmt.FlagOrField("--cluster", "the parent") +
			" right (zookeeper.znode.parent)?"}
	case errors.Is(err, locate.ErrMeta):
		return Fault{Kind: MetaFailed, What: "hbase:meta", Check: "hquorum meta and hquorum doctor say what the quorum knows of it"}
	case errors.As(err, &master):
		return activeMaster.fault(master.Server, master.Err)
	case errors.Is(err, catalog.ErrNoMaster):
		return Fault{Kind: MasterAbsent, What: "the active master", Check: "start a master; if backups wait, hquorum doctor says what keeps them from being elected. Look-ups of rows need no master"}
	case errors.Is(err, locate.ErrNoTable):
		return Fault{Kind: NoTable, Check: "hquorum schema --all lists the tables; a namespace is named as NAMESPACE:TABLE"}
	case errors.Is(err, locate.ErrNoRegion):
		return Fault{Kind: NoRegion, Check: "a split or merge takes a second; if it stays so, hquorum locate TABLE --all shows the hole, and HBCK2 can fix it"}
	case errors.Is(err, locate.ErrTableName), errors.Is(err, locate.ErrRow):
		return Fault{Kind: BadQuestion}
	case errors.Is(err, context.DeadlineExceeded):
		return Fault{
			Kind: OutOfTime, Problem: "the look-up took too long",
			Check: "ask again; for many regions, ask for fewer at a time",
		}
	}
	return Fault{Kind: Other}
}

// asked is a server that look-ups ask, and what kind of error it is that it fails, is silent
// or cannot be reached.
type asked struct {
	name                 string
	failed, silent, away Kind
	slow                 string // what may keep it from answering
	lead                 string // begins a Problem, and is followed by its address
}

var (
	metaServer = asked{
		"the server of hbase:meta", MetaFailed, MetaSilent, MetaRefused,
		"a long GC, a full call queue, a stopped process", "hbase:meta cannot be read: its server ",
	}
	activeMaster = asked{
		"the active master", MasterFailed, MasterSilent, MasterAway,
		"a long GC, a stopped process", "the active master cannot be asked: ",
	}
)

func (a asked) fault(server payload.ServerName, err error) Fault {
	f := Fault{Kind: a.failed, What: a.name, Server: server, Check: unproved(err)}
	switch {
	case f.Check != "":
	case errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, hbaserpc.ErrUnreachable): // it took the connection
		f.Kind, f.Check = a.silent, "its process holds its session but does not answer: "+a.slow+" (its log, jstack)"
		f.Problem = a.lead + server.Address() + " does not answer"
	case errors.Is(err, hbaserpc.ErrUnreachable), errors.Is(err, hbaserpc.ErrLost):
		f.Kind, f.Check = a.away, unreached(err)
		f.Problem = a.lead + server.Address() + " " + describeUnreachable(err)
	case a == activeMaster && hbaserpc.HasClass(err, hbaserpc.PleaseHold, hbaserpc.ServerNotRunning, hbaserpc.MasterNotRunning, hbaserpc.NotActiveMaster):
		f.Check = "it is not ready; if that lasts, hquorum doctor says why"
	default:
		f.Check = "its log says more"
	}
	return f
}

// unproved says what to check where a server does not take who asks, or it is not who it
// should be; empty where that is not what is wrong.
func unproved(err error) string {
	switch {
	case errors.As(err, new(*hbaseclient.UntrustedError)):
		return hbaseclient.TrustAdvice()
	case hbaserpc.HasClass(err, hbaserpc.AccessDenied):
		return "HBase requires Kerberos: " + textfmt.FlagOrField(
			"run kinit, or pass --keytab FILE; add --hbase-principal if its servers are not "+
				hbaserpc.DefaultPrincipal+", and --krb5-conf if that file is not in /etc",
			"set Authentication and Credentials in lookout.Options.RPC")
	case errors.Is(err, hbaserpc.ErrAuthentication):
		return "check " + textfmt.FlagOrField(
			"your ticket (kinit, --keytab), the servers' principal (--hbase-principal) and --krb5-conf, or for "+
				"TLS --hbase-cacert and --hbase-cert",
			"the credentials, the servers' principal and TLS in lookout.Options.RPC",
		) + "; the server's log says why it refused"
	}
	return ""
}

// describeUnreachable says why a server cannot be reached, as a predicate.
func describeUnreachable(err error) string {
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return "refuses connections"
	case errors.As(err, new(*net.DNSError)):
		return "has a name that does not resolve"
	case errors.Is(err, hbaserpc.ErrLost):
		return "has closed the connection"
	}
	return "cannot be reached"
}

// unreached says what to check of a server that has its znode.
func unreached(err error) string {
	if errors.Is(err, syscall.ECONNREFUSED) {
		return "its znode is there but nothing listens: did its process die a moment ago (its session ends by itself), or is that address another machine seen from here?"
	}
	return "can this machine reach that host and port (its name, routes, firewalls)? its znode is there"
}
