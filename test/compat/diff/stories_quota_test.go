package diff

import (
	"fmt"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/wire"
)

// kept servers keep to quotas.
var kept = settings{tick: 2 * time.Second, max: 40 * time.Second, reap: 24 * time.Hour, quotas: true}

// quota makes the znodes of one as zkCli does, and what is below /zookeeper/quota of it.
func quota(of, limits string) []wire.Op {
	at := "/zookeeper/quota"
	var ops []wire.Op
	for name := range strings.SplitSeq(of[1:], "/") {
		at += "/" + name
		ops = append(ops, create(at, ""))
	}
	return append(ops, create2(at+"/zookeeper_limits", limits), create2(at+"/zookeeper_stats", "count=-1,bytes=-1"))
}

func unquota(of string) []wire.Op {
	at := "/zookeeper/quota" + of
	return []wire.Op{del(at+"/zookeeper_limits", -1), del(at+"/zookeeper_stats", -1)}
}

func hard(count, bytes int) string {
	return fmt.Sprintf("count=-1,bytes=-1=;byteHardLimit=%d;countHardLimit=%d", bytes, count)
}

// quotaStories send one request at a time, where they tell of limits: ZooKeeper looks at what is applied and lets pass
// what follows too fast.
func quotaStories() []story {
	stats := func(of string) wire.Op { return get("/zookeeper/quota" + of + "/zookeeper_stats") }
	limits := func(of string) wire.Op { return get("/zookeeper/quota" + of + "/zookeeper_limits") }
	limit := func(of, text string) wire.Op { return set("/zookeeper/quota"+of+"/zookeeper_limits", text, -1) }
	counting := func(of string) []Step {
		p := func(below string) string { return of + below }
		return steps(
			superuser(),
			each("sue", create(p(""), "12345"), create(p("/a"), "1"), create(p("/a/b"), ""), create(p("/n"), "", ephemeral)),
			each("sue", quota(of, "count=5,bytes=-1")...), each("sue", stats(of), limits(of), exists("/zookeeper/quota"+of+"/zookeeper_stats")),
			each("sue", create(p("/c"), "xyz"), stats(of), set(p("/c"), "x", -1), stats(of), set(p("/c"), "", 0), set(p("/c"), "xxxx", 1), set(p("/c"), "no", 7), stats(of)),
			each("sue", del(p("/a"), -1), del(p("/a/b"), -1), stats(of), del(p("/n"), -1), stats(of), setACL(p("/c"), -1, open...), stats(of)),
			each("sue", wire.Op{Code: wire.SetData, Path: p("/c"), Version: -1}, stats(of), create2(p("/s-"), "1", sequential), stats(of), createContainer(p("/co")), createTTL(p("/t"), 1e6, withTTL), stats(of)),
			each("sue", multi(create(p("/m"), "mm"), set(p("/c"), "cc", -1), create(p("/m/m"), "mmm"), del(p("/a"), -1)), stats(of)),
			each("sue", multi(create(p("/m"), "mm"), set(p("/c"), "cc", -1), create(p("/m/m"), "mmm"), check(p("/m"), 0)), stats(of), children("/zookeeper/quota"+of)),
			each("sue", multi(del(p("/m/m"), -1), del(p("/m"), -1)), stats(of), create(of+"x", "is no child"), del(of+"x", -1), stats(of)),
			join("eve"), each("eve", create(p("/e1"), "1", ephemeral), create(p("/e2"), "22", ephemeral)), each("sue", stats(of)), leave("eve"), gone("sue", p("/e2")), each("sue", stats(of)),
			each("sue", unquota(of)...), each("sue", stats(of), create(p("/z"), "zz")), each("sue", quota(of, "count=5,bytes=-1")[1:]...), each("sue", stats(of)),
			each("sue", getACL("/zookeeper/quota"+of+"/zookeeper_stats"), children2("/zookeeper/quota"+of), exists("/zookeeper/quota"+of+"/zookeeper_limits")),
		)
	}
	return []story{
		{name: "quotas count", root: true, steps: counting("/q")},
		{name: "quotas count where they are kept to", root: true, with: kept, steps: counting("/q")},
		{name: "a quota of what is not there", root: true, steps: steps(
			superuser(), each("sue", quota("/later", "count=5,bytes=-1")...), each("sue", stats("/later"), create("/later", "xx"), stats("/later"), del("/later", -1), stats("/later")),
		)},
		{name: "a hard limit of znodes", root: true, with: kept, steps: steps(
			superuser(), each("sue", create("/q", ""), create("/q/a", "")), each("sue", quota("/q", hard(3, -1))...),
			each("sue", create("/q/b", ""), create("/q/c", ""), create2("/q/c", ""), create("/q/c-", "", sequential), create("/q/e", "", ephemeral), createContainer("/q/co"), createTTL("/q/t", 1e6, withTTL)),
			each("sue", create("/q/a", ""), create("/q/none/x", ""), create("/q/a/x", ""), createACL("/q/acl"), stats("/q"), set("/q/a", "any length", -1)),
			each("sue", multi(set("/q/a", "x", -1), create("/q/c", ""), del("/q/b", -1)), children2("/q"), del("/q/b", -1), create("/q/c", ""), create("/q/d", "")),
			each("sue", multi(del("/q/c", -1), set("/q/a", "y", -1)), create("/q/c", ""), stats("/q"), create("/p", "")),
			each("sue", limit("/q", hard(4, -1)), create("/q/d", ""), create("/q/f", ""), limit("/q", "count=1,bytes=-1"), create("/q/f", ""), stats("/q")),
			each("sue", limit("/q", hard(1, -1)), create("/q/g", ""), set("/q/f", "x", -1), del("/q/f", -1), stats("/q")),
			each("sue", unquota("/q")[0]), each("sue", create("/q/g", "")),
		)},
		{name: "a hard limit of bytes", root: true, with: kept, steps: steps(
			superuser(), each("sue", create("/q", "12345"), create("/q/a", "12345")), each("sue", quota("/q", hard(-1, 20))...),
			each("sue", create("/q/b", "1234567890"), create("/q/c", "1"), create("/q/c", ""), set("/q/c", "1", -1), set("/q/c", "1", 7), set("/q/b", "2345678901", -1), stats("/q")),
			each("sue", set("/q/b", "234567890", 1), set("/q/c", "1", 0), set("/q/c", "12", 1), set("/q/none", "1", -1), multi(set("/q/c", "", -1), check("/q", 0)), stats("/q")),
			each("sue", limit("/q", hard(-1, 5)), set("/q/b", "23456789", -1), set("/q/b", "234567890", -1), del("/q/b", -1), create("/q/d", ""), create("/q/e", "1"), stats("/q")),
			each("sue", limit("/q", hard(-1, 0)), set("/q", "", -1), create("/q/x", "x"), create("/q/x", ""), createNull("/q/n")),
		)},
		{name: "who may not write is not told of quotas", root: true, with: kept, steps: steps(
			superuser(), each("sue", createACL("/q", world(wire.PermRead))), each("sue", quota("/q", hard(1, 1))...),
			join("ann"), each("ann", create("/q/a", ""), set("/q", "xx", -1), del("/q/none", -1)), each("sue", create("/q/a", ""), set("/q", "xx", -1)),
		)},
		{name: "soft limits refuse nothing", root: true, with: kept, steps: steps(
			superuser(), each("sue", create("/q", "")), each("sue", quota("/q", "count=1,bytes=1")...),
			each("sue", create("/q/a", "xx"), create("/q/b", "xx"), set("/q/a", "xxxx", -1), stats("/q"), limit("/q", "count=1,bytes=1=;byteHardLimit=7;countHardLimit=-1"), create("/q/c", "x"), set("/q/a", "xxxxx", -1), create("/q/d", "x"), stats("/q")),
		)},
		{name: "hard limits that nobody keeps to", root: true, steps: steps(
			superuser(), each("sue", create("/q", "")), each("sue", quota("/q", hard(1, 1))...), each("sue", create("/q/a", "xx"), set("/q", "xx", -1), stats("/q")),
		)},
		{name: "half a quota", root: true, with: kept, steps: steps(
			superuser(), each("sue", create("/q", "")), each("sue", quota("/q", hard(1, -1))[:2]...), each("sue", create("/q/a", ""), create("/q/b", "")),
			each("sue", quota("/q", "")[2]), each("sue", stats("/q"), create("/q/c", "")),
		)},
		{name: "the nearest quota counts", root: true, with: kept, steps: steps(
			superuser(), each("sue", create("/q", ""), create("/q/in", "")), each("sue", quota("/q", hard(4, -1))...), each("sue", quota("/q/in", hard(3, -1))[1:]...),
			each("sue", create("/q/in/a", ""), create("/q/in/b", ""), create("/q/in/c", ""), stats("/q/in")),
			known("nested quotas", do("sue", create("/q/a", ""))),
			known("nested quotas", do("sue", stats("/q"))),
		)},
		{name: "a multi under a hard limit", root: true, with: kept, steps: steps(
			superuser(), each("sue", create("/q", "")), each("sue", quota("/q", hard(2, -1))...),
			known("pending writes", do("sue", multi(create("/q/a", ""), create("/q/b", ""), create("/q/c", "")))),
		)},
		{name: "what stands in zookeeper_stats", root: true, steps: steps(
			superuser(), each("sue", create("/q", "")), each("sue", quota("/q", "count=5,bytes=-1")...), each("sue", set("/zookeeper/quota/q/zookeeper_stats", "count=40,bytes=2", -1)),
			known("zookeeper_stats", do("sue", stats("/q"))),
		)},
		{name: "limits that cannot be read", root: true, with: kept, steps: steps(
			superuser(), each("sue", create("/q", "")), each("sue", quota("/q", "many")...),
			known("not a number", do("sue", create("/q/a", ""))),
		)},
	}
}

// createNull creates a znode without data.
func createNull(path string) wire.Op { return wire.Op{Code: wire.Create, Path: path, ACL: open} }
