package rules

import (
	"encoding/json"
	"errors"
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/hquorum/hquorum"

// A group names packages. "a" stands for the folder a and all folders below it, "a." for that package alone, and "."
// for the package at the top. Packages of other modules have their full paths.
type group []string

func (g group) has(name string) bool {
	return slices.ContainsFunc(g, func(pattern string) bool { return matches(pattern, name) })
}

func matches(pattern, name string) bool {
	return name == pattern || name+"." == pattern || strings.HasPrefix(name, pattern+"/")
}

var (
	engine = group{"shim.", "internal/shim"}
	hbase  = group{
		"hbasemodel", "hbaserpc", "internal/hbase", "lookout", "locate", "catalog", "api", "dashboard",
		"roster",
	}
	libraries = slices.Concat(hbase, group{
		"access", "backend", "certs", "election", "kerberos", "liveness", "quorum", "sasl", "schema", "shim",
		"internal/backend", "internal/base", "internal/etcd", "internal/history", "internal/member",
		"internal/shim", "internal/snapshot", "internal/zk",
	})
	program = group{"internal/server", "internal/migrate", "internal/cli"}
	product = slices.Concat(libraries, program, group{".", "cmd"})
	etcd    = group{"go.etcd.io/etcd"}

	decisions = group{
		"internal/member/fitness", "internal/member/founding", "internal/member/peerport", "internal/member/roster",
		"internal/member/secret",
	}
)

// A rule forbids some packages to import others.
type rule struct {
	reason        string
	packages, but group // the packages that it binds
	never, except group // what they must not import
	indirectly    bool  // not through other packages either
}

var rules = []rule{{
	reason:   "the product behaves the same in its users' tests",
	packages: product, never: group{"testing"},
	but: group{"internal/shim/conn/conntest", "internal/shim/replica/replicatest"},
}, {
	reason:   "every layer uses these helpers, so they know nothing of hquorum",
	packages: group{"internal/base"}, never: product, except: group{"internal/base"},
}, {
	reason:   "the model of founding runs these decisions without a network, a store or etcd",
	packages: decisions, never: slices.Concat(product, etcd), except: group{"internal/base", "internal/member/fitness"},
}, {
	reason:   "an upgrade of etcd touches only two packages: see docs/etcd-upgrade.md",
	packages: product, but: group{"internal/etcd/embedded", "internal/etcd/files", "internal/base/boltfile"},
	never: group{"go.etcd.io/etcd/server", "go.etcd.io/raft/v3/raftpb", "go.etcd.io/bbolt"},
}, {
	reason:   "these packages run one etcd or reach one; what members do with each other is built on them",
	packages: group{"internal/etcd"}, never: group{"internal/member"}, except: group{"internal/member/founding"},
}, {
	reason:   "backend is the front of these packages, and they never call it",
	packages: group{"internal/etcd", "internal/member"}, never: group{"backend", "internal/backend"},
}, {
	reason:   "life puts a member's parts together, and only backend starts it",
	packages: product, but: group{"internal/backend"}, never: group{"internal/member/life"},
}, {
	reason:   "ZooKeeper's formats and its client also serve --zk, where no hquorum runs",
	packages: group{"internal/zk"}, never: product,
	except: group{"internal/base", "internal/zk", "access", "shim/znode", "internal/shim/record"},
}, {
	reason:   "the engine is a ZooKeeper for any client; what it knows of HBase comes in through shim.Config",
	packages: group{"shim", "internal/shim"}, but: group{"shim."}, never: hbase, indirectly: true,
}, {
	reason:   "the engine's front knows only which znodes are those of HBase's servers",
	packages: group{"shim."}, never: hbase, except: group{"internal/hbase/root"}, indirectly: true,
}, {
	reason:   "the engine also runs on a store in memory, which the simulation depends on",
	packages: engine, never: etcd, indirectly: true,
}, {
	reason:   "the tree's rules are pure functions of a request and a view",
	packages: group{"internal/shim/tree"}, never: engine, except: group{"internal/shim/record", "internal/shim/quota"},
}, {
	reason:   "data flows one way: a connection calls the writer and the replica, and they never call it",
	packages: group{"internal/shim/replica", "internal/shim/commit", "internal/shim/journal", "internal/shim/relay"},
	never:    group{"internal/shim/conn", "internal/shim/session", "internal/shim/watch"}, indirectly: true,
}, {
	reason:   "the views of HBase read a Source, so they work on a ZooKeeper, a snapshot and the past alike",
	packages: hbase, but: group{"hbasemodel/shimsource", "internal/hbase/shimsource"},
	never:      slices.Concat(engine, group{"internal/backend"}),
	indirectly: true,
}, {
	reason:   "only the store, the backend, and the packages whose API takes an etcd client know etcd",
	packages: product, never: etcd,
	but: group{
		"shim/store/etcd", "backend", "internal/backend", "internal/etcd", "internal/member", ".", "election",
		"liveness", "schema",
	},
}, {
	reason:   "a program that only follows a cluster stays small",
	packages: group{"roster"}, never: etcd, indirectly: true,
}, {
	reason:   "a Go program that imports a library gets no flags, signals or ports with it",
	packages: libraries, never: slices.Concat(program, group{"."}),
}, {
	reason:   "the commands and the package at the top put the parts together; no part calls them",
	packages: program, but: group{"internal/cli"}, never: group{"internal/cli", "."},
}, {
	reason:   "a released binary contains no test code",
	packages: product, never: group{"test", "hbasetest", "internal/testkit"},
}, {
	reason: "a judge that shares code with the product shares its mistakes",
	packages: group{
		"internal/testkit/wire", "test/compat/diff", "internal/testkit/sim/judge", "test/faults/election/judge",
	},
	never: product, indirectly: true,
}}

// listed is what `go list -json` says about a package.
type listed struct {
	ImportPath    string
	Imports, Deps []string
}

// short returns the name by which a group knows an import path.
func short(path string) string {
	if path == module {
		return "."
	}
	return strings.TrimPrefix(path, module+"/")
}

// list returns the packages of the module and all that they depend on, by their short names.
func list(t *testing.T) map[string]listed {
	t.Helper()
	out, err := exec.Command("go", "list", "-deps", "-json=ImportPath,Imports,Deps", module+"/...").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	packages := map[string]listed{}
	for dec := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p listed
		switch err := dec.Decode(&p); {
		case errors.Is(err, io.EOF):
			return packages
		case err != nil:
			t.Fatal(err)
		}
		packages[short(p.ImportPath)] = p
	}
}

func TestImports(t *testing.T) {
	for name, p := range list(t) {
		for _, r := range rules {
			if !strings.HasPrefix(p.ImportPath, module) || !r.packages.has(name) || r.but.has(name) {
				continue
			}
			imports := p.Imports
			if r.indirectly {
				imports = p.Deps
			}
			for _, path := range imports {
				if r.never.has(short(path)) && !r.except.has(short(path)) {
					t.Errorf("%s must not depend on %s: %s", name, short(path), r.reason)
				}
			}
		}
	}
}

// TestRulesAreCurrent finds a rule that a rename has emptied, and a package that no rule binds.
func TestRulesAreCurrent(t *testing.T) {
	var names []string
	for name, p := range list(t) {
		names = append(names, name)
		others := group{"test", "hbasetest", "internal/testkit", "deploy", "examples"}
		if strings.HasPrefix(p.ImportPath, module) && !product.has(name) && !others.has(name) {
			t.Errorf("%s is in no layer; want it in one of %q", name, product)
		}
	}
	for _, r := range rules {
		for _, pattern := range slices.Concat(r.packages, r.but, r.never, r.except) {
			if !slices.ContainsFunc(names, func(name string) bool { return matches(pattern, name) }) {
				t.Errorf("the rule %q names %s; want a package of that name", r.reason, pattern)
			}
		}
	}
}
