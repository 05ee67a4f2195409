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

// layers has the folders of internal from the top down. A package there imports only its own folder and lower ones.
var layers = []string{
	"cli", "server", "web", "migrate", "config", "monitor", "instance", "hbaseclient", "hbase", "backend", "snapshot",
	"member", "zkclient", "zkserver", "etcd", "zk", "storage", "memberstatus", "base",
}

var (
	engine = group{
		"shim.", "internal/zkserver", "internal/storage/checksum", "internal/storage/journal",
		"internal/storage/memstore", "internal/storage/notes", "internal/storage/record",
	}
	hbase = group{
		"hbasemodel", "hbaserpc", "internal/hbase", "internal/hbaseclient", "internal/monitor",
		"internal/web/dashboard", "lookout", "locate", "catalog", "api.", "api/apitypes", "dashboard", "roster",
	}
	public = group{
		"access", "api", "backend", "catalog", "certs", "dashboard", "election", "hbasemodel", "hbaserpc", "kerberos",
		"liveness", "locate", "lookout", "quorum", "roster", "sasl", "schema", "shim",
	}
	program = group{"internal/cli", "internal/server", "internal/web.", "internal/migrate", "internal/config"}
	product = slices.Concat(public, group{".", "cmd"}, inInternal(layers))
	etcd    = group{"go.etcd.io/etcd"}
)

func inInternal(folders []string) (g group) {
	for _, folder := range folders {
		g = append(g, "internal/"+folder)
	}
	return g
}

// A rule forbids some packages to import others.
type rule struct {
	reason        string
	packages, but group // the packages that it binds
	never, except group // what they must not import
	indirectly    bool  // not through other packages either
}

var rules = append(layerRules(), []rule{{
	reason:   "the product behaves the same in its users' tests",
	packages: product, never: group{"testing"},
	but: group{"internal/zkserver/conn/conntest", "internal/zkserver/replica/replicatest"},
}, {
	reason:   "every layer uses these helpers, so they know nothing of hquorum",
	packages: group{"internal/base"}, never: public,
}, {
	reason:   "the model of the bootstrap runs these decisions without a network, a store or etcd",
	packages: group{"internal/etcd/bootstrap", "internal/memberstatus"}, never: slices.Concat(product, etcd),
	except: group{"internal/base", "internal/memberstatus", "api/membership"},
}, {
	reason:   "an upgrade of etcd touches only two packages: see docs/design/testing.md",
	packages: product, but: group{"internal/etcd/embedded", "internal/etcd/files"},
	never: group{"go.etcd.io/etcd/server", "go.etcd.io/raft/v3/raftpb", "go.etcd.io/bbolt"},
}, {
	reason:   "ZooKeeper's formats and its client also serve --zk, where no hquorum runs",
	packages: group{"internal/zk", "internal/zkclient."}, never: product,
	except: group{"internal/base", "internal/zk", "access", "shim/znode", "internal/storage/record"},
}, {
	reason:   "the engine is a ZooKeeper for any client; what it knows of HBase comes in through its Config",
	packages: slices.Concat(engine, group{"shim"}), but: group{"shim."}, never: hbase, indirectly: true,
}, {
	reason:   "the engine's front knows only which znodes are those of HBase's servers",
	packages: group{"shim."}, never: hbase, except: group{"internal/hbase/znodepaths"}, indirectly: true,
}, {
	reason:   "the engine also runs on a store in memory, which the simulation depends on",
	packages: engine, never: etcd, indirectly: true,
}, {
	reason:   "the tree's rules are pure functions of a request and a view",
	packages: group{"internal/zkserver/tree"}, never: engine,
	except: group{"internal/storage/record", "internal/zkserver/quota"},
}, {
	reason:   "data flows one way: a connection calls the writer and the replica, and they never call it",
	packages: group{"internal/zkserver/replica", "internal/zkserver/commit", "internal/zkserver/relay"},
	never:    group{"internal/zkserver/conn", "internal/zkserver/session", "internal/zkserver/watch"}, indirectly: true,
}, {
	reason:   "the views of HBase read a Source, so they work on a ZooKeeper, a snapshot and the past alike",
	packages: hbase, but: group{"hbasemodel/shimsource", "internal/hbase/shimsource", "internal/monitor/replay"},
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
	packages: group{"roster", "locate", "lookout"}, never: etcd, indirectly: true,
}, {
	reason:   "a Go program that imports a library gets no flags, signals or ports with it",
	packages: public, never: program, indirectly: true,
}, {
	reason:   "the package at the top puts the parts together; no part calls it",
	packages: product, but: group{"internal/cli"}, never: group{"."},
}, {
	reason:   "a released binary contains no test code",
	packages: product, never: group{"test", "hbasetest", "internal/testkit"},
}, {
	reason: "a judge that shares code with the product shares its mistakes",
	packages: group{
		"internal/testkit/wire", "test/compat/diff", "internal/testkit/sim/judge", "test/faults/election/judge",
	},
	never: product, indirectly: true,
}}...)

// layerRules forbids each layer to import those above it.
func layerRules() (all []rule) {
	for i := range layers {
		all = append(all, rule{
			reason:   "a layer imports only lower ones",
			packages: inInternal(layers[i : i+1]), never: inInternal(layers[:i]),
		})
	}
	return all
}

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
