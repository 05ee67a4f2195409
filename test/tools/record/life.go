package main

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/test/harness/peer"
)

//go:embed java
var java embed.FS

const (
	// other is a second cluster, of which there is an id alone: peers replicate to it.
	other   = "/hbase2"
	otherID = "PBUF\x0a$11111111-2222-3333-4444-555555555555"
	// lifetime bounds a cluster's life, quiet is how long nothing has changed after it.
	lifetime = 4 * time.Minute
	quiet    = 6 * time.Second
)

// life is one cluster of which the znodes are written down.
type life struct {
	version peer.HBaseVersion
	kind    peer.QuorumKind
	say     peer.Progress
}

// live returns the znodes of a cluster after its life. Nothing of it is left.
func (l *life) live(ctx context.Context) (nodes []znode, err error) {
	dir, err := os.MkdirTemp("", "hquorum-record-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	quorum, err := peer.StartQuorum(ctx, l.kind, peer.QuorumOptions{Progress: l.say})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, quorum.Stop()) }()
	client, _, err := zk.Connect([]string{quorum.Addr()}, time.Minute, peer.Silent)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	if err := makeOther(client); err != nil {
		return nil, err
	}
	cluster, err := l.start(ctx, dir, quorum.Addr())
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, cluster.KillAll()) }()
	ctx, cancel := context.WithTimeout(ctx, lifetime)
	defer cancel()
	if err := l.run(ctx, cluster, quorum.Addr()); err != nil {
		for _, server := range cluster.Servers {
			err = fmt.Errorf("%w\n%s: %s", err, server.Name, server.Death())
		}
		return nil, err
	}
	return settled(ctx, client)
}

func makeOther(client *zk.Conn) error {
	acl := zk.WorldACL(zk.PermAll)
	_, err := client.Create(other, []byte{}, 0, acl)
	if err == nil {
		_, err = client.Create(other+"/hbaseid", []byte{}, 0, acl)
	}
	if err == nil {
		_, err = client.Set(other+"/hbaseid", []byte(otherID), -1)
	}
	return err
}

// start starts a master and a region server, with pages for people, whose ports the znodes tell.
func (l *life) start(ctx context.Context, dir, quorum string) (*peer.HBase, error) {
	properties := map[string]string{}
	for _, role := range []string{"master", "regionserver"} {
		port, err := peer.FreePort()
		if err != nil {
			return nil, err
		}
		properties["hbase."+role+".info.port"] = strconv.Itoa(port)
		properties["hbase."+role+".info.bindAddress"] = "127.0.0.1"
	}
	if l.version == peer.HBase24 {
		maps.Copy(properties, guarded)
	}
	l.say("starting a master and a region server")
	return peer.StartHBase(ctx, peer.HBaseOptions{
		Version: l.version, Quorum: quorum, Dir: dir, Properties: properties, Unawaited: true, Progress: l.say,
		SessionTimeout: 40 * time.Second,
	})
}

// guarded has a cluster keep access rights and visibility labels.
var guarded = map[string]string{
	"hbase.security.authorization":           "true",
	"hbase.coprocessor.master.classes":       accessController + "," + visibilityController,
	"hbase.coprocessor.region.classes":       accessController + "," + visibilityController,
	"hbase.coprocessor.regionserver.classes": accessController,
}

const (
	accessController     = "org.apache.hadoop.hbase.security.access.AccessController"
	visibilityController = "org.apache.hadoop.hbase.security.visibility.VisibilityController"
)

// run runs the life in a JVM of its own.
func (l *life) run(ctx context.Context, cluster *peer.HBase, quorum string) error {
	class, args := "Life", []string{quorum + ":" + other}
	switch {
	case strings.HasPrefix(string(l.version), "1."):
		class = "Life1"
	case strings.HasPrefix(string(l.version), "3."):
		args = nil
	}
	source, err := java.ReadFile("java/" + class + ".java")
	if err != nil {
		return err
	}
	classpath, err := peer.Classpath(ctx, "hbase-"+string(l.version), l.say)
	if err != nil {
		return err
	}
	classes, err := peer.CompileJava(ctx, class+".java", source, classpath)
	if err != nil {
		return err
	}
	command := cluster.Java(256, class, args...)
	for i, word := range command {
		if word == "-cp" {
			command[i+1] += ":" + classes
		}
	}
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Dir, cmd.WaitDelay = cluster.Dir, time.Second
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", class, err, out[max(0, len(out)-2000):])
	}
	l.say("it has lived")
	return nil
}

// settled returns what is there once nothing changes any more.
func settled(ctx context.Context, client *zk.Conn) ([]znode, error) {
	var before []znode
	since := time.Now()
	for {
		var nodes []znode
		for _, root := range []string{"/hbase", other} {
			var err error
			if nodes, err = walk(client, root, nodes); err != nil {
				return nil, err
			}
		}
		if !same(before, nodes) {
			before, since = nodes, time.Now()
		}
		if time.Since(since) > quiet {
			return nodes, nil
		}
		select {
		case <-ctx.Done():
			return nil, fmt.Errorf("znodes change still: %w", ctx.Err())
		case <-time.After(200 * time.Millisecond):
		}
	}
}
