package liveness_test

import (
	"context"
	"fmt"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbasemodel/shimsource"
	"github.com/hquorum/hquorum/liveness"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/shim"
	"github.com/hquorum/hquorum/shim/store/mem"
)

// A program is a region server, and learns when it is none any more.
func ExampleRegister() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	// A quorum in this process. With quorum.Options.Servers it is any other.
	server, err := shim.New(ctx, shim.Config{}, mem.New())
	if err != nil {
		fmt.Println(err)
		return
	}
	defer server.Close()
	session, err := quorum.Connect(ctx, quorum.Options{Dial: server.Dial, Timeout: 30 * time.Second})
	if err != nil {
		fmt.Println(err)
		return
	}
	defer session.Close()

	me, err := liveness.Register(ctx, session, liveness.Options{
		Server: payload.ServerName{Host: "rs1.example", Port: 16020, StartCode: 1772359200003},
		Info:   payload.RegionServerInfo{InfoPort: 16030, Version: &payload.VersionInfo{Version: "2.6.4"}},
	})
	if err != nil {
		fmt.Println(err)
		return
	}
	defer me.Close(ctx)
	fmt.Println(me.Path(), me.State().Phase, me.Left() > 20*time.Second)

	// Somebody deletes it. A region server stops then.
	if err := session.Delete(ctx, me.Path(), -1); err != nil {
		fmt.Println(err)
		return
	}
	<-me.Lost()
	fmt.Println(me.State().Phase, me.State().Reason, me.Left())
	// Output:
	// /hbase/rs/rs1.example,16020,1772359200003 connected true
	// lost deleted 0s
}

// A program watches how region servers come and go, and takes one out of service.
func ExampleWatchSource() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	server, err := shim.New(ctx, shim.Config{}, mem.New())
	if err != nil {
		fmt.Println(err)
		return
	}
	defer server.Close()
	source, err := shimsource.New(server, "/hbase") // or zksource.New, over any quorum
	if err != nil {
		fmt.Println(err)
		return
	}
	others := liveness.WatchSource(source, liveness.WatchOptions{Parent: "/hbase"})
	defer others.Close()

	session, err := quorum.Connect(ctx, quorum.Options{Dial: server.Dial})
	if err != nil {
		fmt.Println(err)
		return
	}
	defer session.Close()
	name := payload.ServerName{Host: "rs1.example", Port: 16020, StartCode: 1772359200003}
	me, err := liveness.Register(ctx, session, liveness.Options{Server: name})
	if err != nil {
		fmt.Println(err)
		return
	}
	draining := liveness.Draining{Client: session}
	for {
		e, err := others.Next(ctx)
		if err != nil {
			fmt.Println(err)
			return
		}
		switch e := e.(type) {
		case liveness.Online:
			fmt.Println("online:", e.Server)
			err = draining.Add(ctx, e.Server)
		case liveness.DrainStarted:
			fmt.Println("takes no more regions:", e.Server)
			err = me.Close(ctx)
		case liveness.Offline: // e.Cause says why, if the quorum is an hquorum
			fmt.Println("offline:", e.Server)
			return
		case liveness.ViewLost, liveness.ViewRestored:
			fmt.Println(e)
		case liveness.BackendStall:
			fmt.Println("many at once: look at the quorum first:", len(e.Servers))
		}
		if err != nil {
			fmt.Println(err)
			return
		}
	}
	// Output:
	// online: rs1.example,16020,1772359200003
	// takes no more regions: rs1.example,16020,1772359200003
	// offline: rs1.example,16020,1772359200003
}
