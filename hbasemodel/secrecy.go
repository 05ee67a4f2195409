package hbasemodel

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// This file tracks which znodes, and which answers of HBase's servers, must be hidden from visitors.

// Public reports whether the ACL of a znode lets a client without a login read it. An unknown ACL does.
func (z *Znode) Public() bool {
	return len(z.ACL) == 0 || slices.ContainsFunc(z.ACL, func(e ACLEntry) bool {
		return e.Scheme == "world" && strings.Contains(e.Perms, "r")
	})
}

// Secrecy says what a cluster keeps from visitors. See Model.Public.
type Secrecy struct {
	// Generation is 0 if nothing was ever protected. It changes whenever something that was shown becomes protected.
	Generation int
	// Login means that HBase's servers are called with credentials.
	Login bool
	// Answers means that their answers are protected: because of Login, or because they name what ACLs hide.
	Answers bool
}

// secrets is the record of a cluster in which something has been protected. It outlives the cluster's znodes. Model.mu
// guards it.
type secrets struct {
	// changes starts at 1, and only grows. It is the source of Secrecy.Generation.
	changes int
	login   bool
	// tightened holds the znodes that were public before they were protected, by path below the parent.
	tightened map[string]bool
}

// maxSecrets is the number of records of deleted clusters above which they are forgotten.
const maxSecrets = 4096

// allClusters is the key of the secrets that apply to every cluster.
const allClusters = ""

// secretsOf returns the secrets of a cluster, and creates the record if there is none. m.mu is held.
func (m *Model) secretsOf(parent string) *secrets {
	if m.secrets[parent] == nil {
		if len(m.secrets) >= maxSecrets+len(m.clusters)+len(m.coming) {
			maps.DeleteFunc(m.secrets, func(p string, _ *secrets) bool {
				return p != allClusters && m.clusters[p] == nil && m.coming[p] == nil
			})
		}
		m.secrets[parent] = &secrets{changes: 1, tightened: map[string]bool{}}
	}
	return m.secrets[parent]
}

// NoteLogin records that the servers of the cluster under parent, or of all clusters if that is empty, are called with
// credentials. Their answers are protected from then on.
func (w Writer) NoteLogin(parent string) {
	m := w.model
	m.mu.Lock()
	defer m.mu.Unlock()
	if s := m.secretsOf(parent); !s.login {
		s.login = true
		s.changes++
	}
}

// noteACL updates the cluster's secrets for the ACL of a znode that is about to be stored. m.mu is held.
func (m *Model) noteACL(parent string, n *node) {
	if c := m.clusters[parent]; c != nil && n.origin.Hidden {
		// The source cannot read the ACL of a hidden znode. If it could read the znode before, the ACL was tightened.
		was := c.lookUp(n.rel)
		n.closed = n.closed || was != nil && (was.closed || !was.origin.Hidden)
	}
	if !n.closed {
		if s := m.secrets[parent]; s != nil {
			delete(s.tightened, n.rel)
		}
		return
	}
	s := m.secretsOf(parent)
	if c := m.clusters[parent]; c != nil {
		if was := c.lookUp(n.rel); was != nil && !was.closed {
			s.tightened[n.rel] = true
			s.changes++
		}
	}
}

// recallSecrets takes over the secrets of an earlier model.
func (m *Model) recallSecrets(earlier *Model) {
	all := earlier.tightenedZnodes()
	m.mu.Lock()
	defer m.mu.Unlock()
	for parent, tightened := range all {
		maps.Copy(m.secretsOf(parent).tightened, tightened)
	}
}

func (m *Model) tightenedZnodes() map[string]map[string]bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := map[string]map[string]bool{}
	for parent, s := range m.secrets {
		all[parent] = maps.Clone(s.tightened)
	}
	return all
}

// Secrecy says what the cluster under parent keeps from visitors.
func (m *Model) Secrecy(parent string) Secrecy {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.secrecy(parent)
}

// HasSecrets reports whether anything is, or was, protected in any cluster.
func (m *Model) HasSecrets() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.secrets) > 0 || m.visitor != nil && m.visitor.Present != nil && m.visitor.Present.HasSecrets()
}

// namesInAnswers are the znodes whose names or data also appear in the answers of HBase's servers.
var namesInAnswers = []string{"table", "namespace", "replication/peers", metaName}

// secrecy is Secrecy while m.mu is held.
func (m *Model) secrecy(parent string) (all Secrecy) {
	if m.visitor != nil && m.visitor.Present != nil {
		all = m.visitor.Present.Secrecy(parent)
	}
	for _, key := range []string{allClusters, parent} {
		if s := m.secrets[key]; s != nil {
			all.Generation, all.Login = all.Generation+s.changes, all.Login || s.login
		}
	}
	all.Answers = all.Answers || all.Login
	if c := m.clusters[parent]; c != nil && len(c.closed) > 0 {
		all.Answers = all.Answers || c.closed[znodes.KindTable]+c.closed[znodes.KindNamespace] > 0 ||
			c.closed[znodes.KindPeer] > 0 ||
			slices.ContainsFunc(namesInAnswers, func(rel string) bool { return anyOnPath(rel, c.isClosed) })
	}
	return all
}

// Protects reports whether the znode at path is known to be protected. Unlike the quorum, the Model also remembers this
// for a deleted znode that was public at first and protected later.
func (m *Model) Protects(path string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	for parent := path; parent != ""; parent = above(parent) {
		if m.secrets[parent] != nil {
			return m.isProtected(parent, strings.TrimPrefix(path[len(parent):], "/"))
		}
	}
	return false
}

// isProtected reports whether a visitor may not read a znode, which may be gone. m.mu is held.
func (m *Model) isProtected(parent, rel string) bool {
	c, s := m.clusters[parent], m.secrets[parent]
	switch {
	case m.visitor != nil && m.visitor.Present != nil && m.visitor.Present.Protects(path.Join(parent, rel)):
		return true
	case c != nil && c.lookUp(rel) != nil:
		return c.isClosed(rel)
	}
	return s != nil && s.tightened[rel]
}

func (c *cluster) isClosed(rel string) bool {
	n := c.nodes[rel]
	return n != nil && n.closed || c.backlog[rel].closed
}

// anyOnPath reports whether is holds for a znode or one of its ancestors, up to the cluster's parent.
func anyOnPath(rel string, is func(rel string) bool) bool {
	for ; !is(rel); rel = above(rel) {
		if rel == "" {
			return false
		}
	}
	return true
}

// isHBase reports whether the cluster is an HBase rather than a job. Only an HBase's servers are always shown to
// visitors.
func (c *cluster) isHBase() bool {
	return c.chosen || c.parent == znodepaths.Parent("") || c.stage() != noHBase || c.nodes["splitWAL"] != nil
}

// hidesServers reports whether the cluster is a job whose leader or workers are protected.
func (c *cluster) hidesServers(closed func(rel string) bool) bool {
	n := c.closed
	return !c.isHBase() && (slices.ContainsFunc([]string{"", "master", "rs", "backup-masters"}, closed) ||
		n[znodes.KindRegionServer]+n[znodes.KindBackupMaster] > 0)
}
