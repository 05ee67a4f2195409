package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/instance"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/store/etcd"
)

// Verdict is the result of Verify.
type Verdict struct {
	Location string `json:"location"`
	// Running means that a running server has checked its own data.
	Running bool `json:"running"`
	Intact  bool `json:"intact"`
	// Problems lists what is damaged, and what to do about it.
	Problems []string `json:"problems"`
	// Tree is nil if the tree could not be read.
	Tree *zkserver.Checked `json:"tree"`
}

// Verify checks the data that o names. If a server is running in the data directory, Verify asks it to do the check.
// Otherwise it reads the files or the external etcd. Damage is reported in the Verdict. An error means that the check
// could not be done.
func Verify(ctx context.Context, o config.Options) (Verdict, error) {
	if !o.Embedded() {
		return verifyEtcd(ctx, o)
	}
	answer, err := backend.Manage(o.DataDir).Read(ctx, verifyPath)
	if errors.Is(err, backend.ErrNotRunning) {
		return verifyFiles(ctx, o)
	}
	if err != nil {
		return Verdict{}, err
	}
	defer answer.Close()
	var v Verdict
	if err := json.NewDecoder(answer).Decode(&v); err != nil {
		return v, fmt.Errorf("the server has stopped during the check; its log says why: %w", err)
	}
	return v, nil
}

func verifyFiles(ctx context.Context, o config.Options) (Verdict, error) {
	entries, err := os.ReadDir(o.DataDir)
	if errors.Is(err, os.ErrNotExist) || err == nil && !slices.ContainsFunc(entries, isOurs) {
		return verdictOf(o, zkserver.Checked{}, zkserver.ErrNoData)
	}
	if err == nil {
		err = backend.CheckData(o.DataDir)
	}
	switch {
	case errors.Is(err, backend.ErrInUse):
		return Verdict{}, fmt.Errorf("a server is starting on %s: try again when it is serving, or stop it", o.DataDir)
	case errors.Is(err, backend.ErrDir) && !errors.Is(err, os.ErrPermission):
		v := Verdict{Location: o.Location(), Problems: []string{err.Error()}}
		return v.withSteps(o, err), nil
	case err != nil:
		return Verdict{}, err
	}
	tree, err := zkserver.CheckStore(ctx, backend.Stored{Dir: o.DataDir, Prefix: o.External.Prefix})
	if errors.Is(err, zkserver.ErrDamaged) {
		err = fmt.Errorf("%w. If there are other members, move this one's data directory aside, and start it "+
			"again. Otherwise restore a snapshot to another directory (hquorum snapshot restore)", err)
	}
	return verdictOf(o, tree, err)
}

// isOurs reports whether e is a directory entry that a server creates.
func isOurs(e os.DirEntry) bool { return e.Name() == "etcd" || e.Name() == "ZXID" }

func verifyEtcd(ctx context.Context, o config.Options) (_ Verdict, err error) {
	place := o.Backend(zerolog.Nop())
	place.External.NoCompaction = true
	b, err := backend.Open(ctx, place)
	if err != nil {
		return Verdict{}, err
	}
	defer func() { err = errors.Join(err, b.Close()) }()
	if err := b.Verify(ctx); err != nil {
		return verdictOf(o, zkserver.Checked{}, err)
	}
	st, err := etcd.New(b.Conn, etcd.Options{Prefix: o.External.Prefix})
	if err != nil {
		return Verdict{}, err
	}
	defer st.Close()
	tree, err := zkserver.CheckStore(ctx, st)
	return verdictOf(o, tree, err, b.Warnings()...)
}

// verdictOf converts the results of a check to a Verdict. It ignores warnings that are not about damage.
func verdictOf(o config.Options, tree zkserver.Checked, err error, warnings ...error) (Verdict, error) {
	v := Verdict{Location: o.Location(), Problems: []string{}}
	switch {
	case err == nil:
		v.Tree = &tree
	case errors.Is(err, zkserver.ErrDamaged), errors.Is(err, zkserver.ErrDiverged):
		v.Problems = append(v.Problems, err.Error())
	case errors.Is(err, zkserver.ErrNoData):
		return v, fmt.Errorf("there is no hquorum data in %s: give its location with --data-dir or --prefix",
			v.Location)
	default:
		return v, err
	}
	for _, w := range warnings {
		if errors.Is(w, zkserver.ErrDamaged) {
			v.Problems = append(v.Problems, w.Error())
		}
	}
	v.Intact = len(v.Problems) == 0
	return v.withSteps(o, errors.Join(append(warnings, err)...)), nil
}

// withSteps adds the instructions for recovering from the history, if that would fix err.
func (v Verdict) withSteps(o config.Options, err error) Verdict {
	if steps := stepsFromHistory(o, err); steps != "" {
		v.Problems = append(v.Problems, steps)
	}
	return v
}

// verifyHandler returns a handler that answers with the Verdict of a running server.
func verifyHandler(s *instance.Instance, o config.Options) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		tree, err := s.Check(r.Context())
		v, err := verdictOf(o, tree, err, s.Backend.Warnings()...)
		if err != nil {
			w.WriteHeader(http.StatusConflict)
			_ = json.NewEncoder(w).Encode(orderResponse[string]{Error: err.Error()}) // the caller may be gone
			return
		}
		v.Running = true
		_ = json.NewEncoder(w).Encode(v)
	})
}
