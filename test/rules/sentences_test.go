package rules

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	search = regexp.MustCompile(
		`^strings\.(Contains|Has(Pre|Suf)fix|Cut(Prefix|Suffix)?|(Last)?Index|Count|Replace(All)?)$|SaysAside$`)
	// sentence matches the source of a string with several words, or of an error or a field that holds such text.
	sentence = regexp.MustCompile(`"[^"]*[a-z:;] [^"]*"|\.Error\(\)|[Pp]roblem\b|` +
		`\.(Unready|Summary|Message|Explanation|Reason|Why|Note|Headline|Failure)\b`)
)

// readers are the files and folders that may search sentences, by reason.
var readers = map[string]group{
	"ZooKeeper wrote them": {
		"hbasemodel/zksource", "internal/cli/probe.go", "internal/cli/zkcli/ask.go", "internal/zkclient/ensemble",
	},
	"HBase wrote them": {"internal/monitor/probe", "internal/monitor/probe"},
	"etcd or a library wrote them": {
		"access/error.go", "internal/cli/apiclient.go", "internal/cli/zk.go",
		"internal/etcd/embedded/crashes.go", "internal/etcd/embedded/raft.go",
		"internal/storage/fault/crash.go", "internal/etcd/external/explain.go", "internal/etcd/zaplog",
		"shim/store/etcd",
		"internal/zkserver/conn/logins.go", "internal/zkserver/conn/refusal.go", "internal/zk/hosts/dial.go",
	},
	"they are stored": {
		"internal/cli/events.go", "internal/etcd/datadir/mark.go", "internal/monitor/incident",
		"internal/memberstatus/aside.go",
	},
	"a server that has stepped aside says so in a text": {"internal/memberstatus"},
	"it lays out a sentence, and decides nothing": {
		"internal/cli/zkcli/errors.go", "internal/monitor/doctor/storage.go", "internal/monitor/report",
	},
}

// A verdict that depends on a sentence changes when somebody improves the wording.
func TestNoLogicSearchesSentences(t *testing.T) {
	allowed, searching := slices.Concat(slices.Collect(maps.Values(readers))...), []string{}
	goFiles(t, func(path string, text []byte) {
		name := strings.TrimPrefix(filepath.ToSlash(path), root+"/")
		if strings.HasSuffix(name, "_test.go") || !product.has(filepath.Dir(name)) {
			return
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, text, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			call, is := node.(*ast.CallExpr)
			if !is || !search.MatchString(types.ExprString(call.Fun)) {
				continue
			}
			isSentence := func(e ast.Expr) bool { return sentence.MatchString(types.ExprString(e)) }
			if !slices.ContainsFunc(call.Args[:min(2, len(call.Args))], isSentence) {
				continue
			}
			if searching = append(searching, name); !allowed.has(name) {
				t.Errorf("%s has %s; want it to ask a type, a field or errors.Is", name, types.ExprString(call))
			}
		}
	})
	for _, name := range allowed {
		if !slices.ContainsFunc(searching, group{name}.has) {
			t.Errorf("%s searches no sentence; want it to leave the list of readers", name)
		}
	}
}
