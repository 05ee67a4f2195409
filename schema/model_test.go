package schema_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/schema"
)

// toy is the schema as a simple map would keep it.
type toy struct {
	namespaces map[string]bool
	tables     map[payload.TableName][]schema.Table // versions, the last one last
}

// TestModel does what comes to mind, right and wrong, in and out of office, and
// compares each answer with a map's.
func TestModel(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	db := startEtcd(t).Client
	s := open(t, db, func(o *schema.Options) { o.Versions = 3 })
	ctx := t.Context()
	for seed := range uint64(4) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 1))
			parent := fmt.Sprintf("/c%d", seed)
			s := open(t, db, func(o *schema.Options) { o.Versions, o.Parent = 3, parent })
			m := toy{namespaces: map[string]bool{"default": true, "hbase": true}, tables: map[payload.TableName][]schema.Table{}}
			in, out := takeOffice(t, db, parent), takeOffice(t, db, parent+"/out")
			out.leave(t)
			for step := range 300 {
				term := schema.Term(in)
				fenced := random.IntN(10) == 0
				if fenced {
					term = out
				}
				namespace := []string{"default", "n", "nn"}[random.IntN(3)]
				n := payload.TableName{Namespace: namespace, Qualifier: []string{"a", "aa", "b"}[random.IntN(3)]}
				all := m.tables[n]
				version := int64(random.IntN(3) + 1)
				if len(all) > 0 && random.IntN(4) > 0 {
					version = all[len(all)-1].Version
				}
				right := len(all) > 0 && all[len(all)-1].Version == version
				versioned := func() error {
					switch {
					case len(all) == 0:
						return schema.ErrNoTable
					case !right:
						return schema.ErrChanged
					}
					return nil
				}
				next := table(n, fmt.Sprint(step+1))
				next.Version = version
				var what string
				var got, want error
				var made schema.Table
				switch random.IntN(6) {
				case 0, 1:
					what = "create " + n.String()
					switch {
					case len(all) > 0:
						want = schema.ErrExists
					case !m.namespaces[namespace]:
						want = schema.ErrNoNamespace
					}
					made, got = s.Create(ctx, term, next)
				case 2:
					what, want = "modify "+n.String(), versioned()
					made, got = s.Modify(ctx, term, next)
				case 3:
					what, want = "set state "+n.String(), versioned()
					made, got = s.SetState(ctx, term, n, version, payload.TableState(random.IntN(4)))
				case 4:
					what, want = "delete "+n.String(), versioned()
					got = s.Delete(ctx, term, n, version)
					if got == nil {
						delete(m.tables, n)
					}
				case 5:
					if m.namespaces[namespace] && random.IntN(2) == 0 {
						what = "drop namespace " + namespace
						switch {
						case namespace == "default":
							want = schema.ErrInvalid
						case slices.ContainsFunc([]string{"a", "aa", "b"}, func(q string) bool { return len(m.tables[payload.TableName{Namespace: namespace, Qualifier: q}]) > 0 }):
							want = schema.ErrNotEmpty
						}
						if got = s.DeleteNamespace(ctx, term, namespace); got == nil {
							delete(m.namespaces, namespace)
						}
						break
					}
					what = "create namespace " + namespace
					if m.namespaces[namespace] {
						want = schema.ErrExists
					}
					if _, got = s.CreateNamespace(ctx, term, hbaserpc.Namespace{Name: namespace}); got == nil {
						m.namespaces[namespace] = true
					}
				}
				// What reads before it writes may see first that the version is wrong.
				if fenced && !(errors.Is(got, want) && want != nil) {
					want = schema.ErrFenced
				}
				if !errors.Is(got, want) || want == nil && got != nil {
					t.Fatalf("step %d, %s: %v, want %v", step, what, got, want)
				}
				if got == nil && made.Version > 0 {
					m.tables[n] = append(m.tables[n], made)
				}
				m.compare(t, s)
			}
		})
	}
	if all := must[[]schema.Table](t)(s.Tables(ctx)); len(all) != 0 {
		t.Errorf("a cluster that nobody touched has %+v", all)
	}
}

func (m *toy) compare(t *testing.T, s *schema.Store) {
	t.Helper()
	c := must[schema.Catalog](t)(s.Catalog(t.Context()))
	if len(c.Tables) != len(m.tables) || len(c.Namespaces) != len(m.namespaces) {
		t.Fatalf("%d tables, want %d; %d namespaces, want %d", len(c.Tables), len(m.tables), len(c.Namespaces), len(m.namespaces))
	}
	for n, all := range m.tables {
		got := must[[]schema.Table](t)(s.History(t.Context(), n))
		slices.Reverse(got)
		want := all[max(len(all)-4, 0):]
		if len(got) != len(want) {
			t.Fatalf("%s has %d versions, want %d", n, len(got), len(want))
		}
		for i := range got {
			if got[i].Version != want[i].Version || versions(got[i]) != versions(want[i]) || got[i].State != want[i].State {
				t.Fatalf("%s, version %d: %+v, want %+v", n, i, got[i], want[i])
			}
		}
		if one, ok := c.Table(n); !ok || one.Version != want[len(want)-1].Version {
			t.Fatalf("%s in the catalog: %+v", n, one)
		}
	}
}
