// Package apps decodes the znodes of applications other than HBase, such as Kafka, Solr, Hadoop and Flink. All its
// functions are pure. They return empty values for data that they do not recognize, or that belongs to another
// application.
package apps

import (
	"encoding/json"
	"net"
	"regexp"
	"strconv"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
)

// KafkaController returns the id of the broker that is the controller.
func KafkaController(data []byte) string {
	var c struct {
		Broker *int `json:"brokerid"`
	}
	if json.Unmarshal(data, &c) != nil || c.Broker == nil {
		return ""
	}
	return strconv.Itoa(*c.Broker)
}

// KafkaBroker returns a broker's address as host:port, or as NAME://host:port if it has no plaintext listener.
func KafkaBroker(data []byte) string {
	var b struct {
		Host      string
		Port      int
		Endpoints []string
	}
	switch {
	case json.Unmarshal(data, &b) != nil:
		return ""
	case b.Host != "":
		return net.JoinHostPort(b.Host, strconv.Itoa(b.Port))
	case len(b.Endpoints) > 0:
		return b.Endpoints[0]
	}
	return ""
}

// SolrOverseer returns the name of the node that is the overseer.
func SolrOverseer(data []byte) string {
	var leader struct{ ID string } // session-node-number
	if json.Unmarshal(data, &leader) != nil {
		return ""
	}
	_, rest, _ := strings.Cut(leader.ID, "-")
	return rest[:max(strings.LastIndex(rest, "-"), 0)]
}

// HadoopServer is the active server of a high-availability pair.
type HadoopServer struct {
	Name string
	// RPC and Failover are the addresses (host:port) of a NameNode and of its failover controller. A
	// ResourceManager does not publish them.
	RPC, Failover string
}

// ActiveHadoopServer decodes the znode that names the active NameNode or ResourceManager.
func ActiveHadoopServer(data []byte) HadoopServer {
	// Both messages begin with the names of the cluster and the server. A NameNode's host and ports follow.
	fields := protoFields(data)
	s := HadoopServer{Name: fields[2]}
	if host := fields[3]; host != "" {
		s.RPC, s.Failover = net.JoinHostPort(host, fields[4]), net.JoinHostPort(host, fields[5])
	}
	return s
}

// FlinkLeader returns the address in the znode of a leader.
func FlinkLeader(data []byte) string {
	if address := jobManager.FindSubmatch(data); address != nil {
		return string(address[1])
	}
	return ""
}

// jobManager matches an address in a serialized Java object.
var jobManager = regexp.MustCompile(`flink@([^/]+)/user/rpc/`)

// protoFields returns the strings and varints of a protobuf message, by field number.
func protoFields(b []byte) map[protowire.Number]string {
	fields := map[protowire.Number]string{}
	for len(b) > 0 {
		number, kind, n := protowire.ConsumeTag(b)
		if n < 0 {
			return fields
		}
		b = b[n:]
		switch kind {
		case protowire.BytesType:
			text, size := protowire.ConsumeString(b)
			fields[number], n = text, size
		case protowire.VarintType:
			value, size := protowire.ConsumeVarint(b)
			fields[number], n = strconv.FormatUint(value, 10), size
		default:
			n = protowire.ConsumeFieldValue(number, kind, b)
		}
		if n < 0 {
			return fields
		}
		b = b[n:]
	}
	return fields
}

// servers lists the ephemeral znodes of processes that accept connections, by the suffix of their paths. A *
// matches any name.
var servers = []struct {
	end  string
	port func(name string, data []byte) string
}{
	{"/brokers/ids/*", func(_ string, data []byte) string {
		broker := KafkaBroker(data)
		if _, address, named := strings.Cut(broker, "://"); named { // not a URL: the name may be SASL_SSL
			return address
		}
		return broker
	}},
	{"/live_nodes/*", func(name string, _ []byte) string { // 10.0.0.1:8983_solr
		colon := strings.LastIndexByte(name, ':') + 1 // the host may have an underscore, too
		port, _, _ := strings.Cut(name[colon:], "_")
		return name[:colon] + port
	}},
	{"/ledgers/available/*", func(name string, _ []byte) string { return name }},
	{"/ledgers/available/readonly/*", func(name string, _ []byte) string { return name }},
	// The session belongs to the failover controller, which is a separate process from the NameNode.
	{"/ActiveStandbyElectorLock", func(_ string, data []byte) string { return ActiveHadoopServer(data).Failover }},
}

// Server reports whether path is an ephemeral znode that a server of another program creates when it starts or
// is elected.
func Server(path string) bool {
	for _, s := range servers {
		if _, is := endsIn(path, s.end); is {
			return true
		}
	}
	return false
}

// Port returns the address (host:port) at which the process that owns a znode accepts connections, or "".
func Port(path string, data []byte) string {
	for _, s := range servers {
		name, is := endsIn(path, s.end)
		if !is {
			continue
		}
		if address := s.port(name, data); address != "" {
			if _, _, err := net.SplitHostPort(address); err == nil {
				return address
			}
		}
	}
	return ""
}

// endsIn reports whether path ends in the pattern end, and returns the name that matches the *. It does not allocate.
func endsIn(path, end string) (name string, is bool) {
	end, any := strings.CutSuffix(end, "*")
	if any {
		slash := strings.LastIndexByte(path, '/')
		path, name = path[:slash+1], path[slash+1:]
	}
	return name, strings.HasSuffix(path, end)
}
